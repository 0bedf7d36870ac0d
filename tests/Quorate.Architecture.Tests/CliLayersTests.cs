using System.Text.RegularExpressions;

namespace Quorate.Architecture.Tests;

/// <summary>The folders of the executable are layers, so dependencies between them point one way.</summary>
public sealed partial class CliLayersTests
{
    private const string Project = "src/Quorate.Cli";

    // A folder may use only folders of a lower layer, so there can be no cycle.
    private static readonly Dictionary<string, int> Layers = new()
    {
        ["Text"] = 0,
        ["Platform"] = 1,
        ["Errors"] = 2,
        ["Terminal"] = 3,
        ["Network"] = 3,
        ["Parsing"] = 4,
        ["S3"] = 5,
        ["Encryption"] = 5,
        ["Serve"] = 6,
        ["Ctl"] = 6,
        ["Certs"] = 6,
        ["Dev"] = 7,
        ["Learn"] = 7,
        ["Offline"] = 7,
        ["Shell"] = 7,
        ["Help"] = 8,
    };

    private static readonly string[] CompositionRoot = ["Program.cs", "QuorateCommand.cs"];

    [Fact]
    public void Every_source_file_is_in_a_layer_folder_except_the_composition_root() => Assert.Equal(
        CompositionRoot.Concat(Layers.Keys).Order(),
        Repository.FilesUnder(".cs", Project).Select(FolderOf).Distinct().Order());

    [Fact]
    public void Namespaces_match_folders() => Finding.AssertNone(
        from file in Repository.FilesUnder(".cs", Project)
        let expected = $"namespace {file["src/".Length..file.LastIndexOf('/')].Replace('/', '.')};"
        where !Repository.Lines(file).Contains(expected)
        select new Finding(file, 1, $"lacks \"{expected}\""));

    [Fact]
    public void A_folder_uses_only_lower_layers() => Finding.AssertNone(
        from file in Repository.FilesUnder(".cs", Project)
        let folder = FolderOf(file)
        where Layers.ContainsKey(folder)
        from line in Repository.Lines(file).Index()
        from use in Reference().Matches(line.Item)
        let used = use.Groups["name"].Value
        where used != folder && Layers.GetValueOrDefault(used, int.MaxValue) >= Layers[folder]
        select new Finding(file, line.Index + 1, $"{folder} must not use {used}"));

    // If a single file creates all connections, TLS and credentials have to be configured only there.
    [Fact]
    public void Only_one_file_of_the_client_creates_connections() => Finding.AssertNone(Finding.InLines(
        Repository.FilesUnder(".cs", Project, "src/Quorate.Client")
            .Where(file => file != "src/Quorate.Client/Calls/Connections.cs"),
        line => CreatesConnection().IsMatch(line) ? "creates a connection outside Calls/Connections.cs" : null));

    private static string FolderOf(string file) => file.Split('/')[2];

    // Matches a folder's namespace in a using directive or a qualified name. Also matches the class QuorateCommand by
    // name, because any folder can use it without a using directive.
    [GeneratedRegex(
        @"(\bCli\.|(?<![\w.]))(?<name>Text|Platform|Errors|Terminal|Network|Parsing|S3|Encryption"
        + @"|Serve|Ctl|Certs|Dev|Learn|Offline|Shell|Help|QuorateCommand)(\.[A-Z]|;$)")]
    private static partial Regex Reference();

    [GeneratedRegex(@"new (HttpClient|\w*Http\w*Handler|TcpClient)\b|Http(Client|Handler) .*new\(|\.ForAddress")]
    private static partial Regex CreatesConnection();
}

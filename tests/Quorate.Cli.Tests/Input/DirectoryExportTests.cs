using System.Runtime.Versioning;
using System.Text;
using Quorate.Cli.Ctl.Dumps.Directories;
using Quorate.Cli.Errors;
using Quorate.Cli.Tests.Fakes;
using Quorate.Client;

namespace Quorate.Cli.Tests.Input;

public sealed class DirectoryExportTests : InputFixture
{
    private readonly IKvClient _kv;

    public DirectoryExportTests(RealNode node)
        : base(node) => _kv = node.Client.Kv;

    private string Target => Path.Combine(Home, "out");

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Directory_with_odd_names_and_bytes_survives_a_round_trip(int seed)
    {
        var random = new Random(seed);
        string[] portable = [" a", "..a", "-rf", "$(x)", "%PATH%", "'", "日本", "ß", "😀", "a.json", "~", "#", "=", ";"];
        string[] unix = ["\\", "..\\", "C:", "\n", "\u001b[2J", "*", "\"", "\t", "|"];
        var pieces = OperatingSystem.IsWindows() ? portable : [.. portable, .. unix];
        var source = Path.Combine(Home, "source");
        for (var number = 0; number < 25; number++)
        {
            var folders = Enumerable.Range(0, random.Next(3)).Select(_ => $"{Odd()}d");
            var folder = Directory.CreateDirectory(Path.Join([source, .. folders])).FullName;
            var bytes = new byte[random.Next(3) == 0 ? 0 : random.Next(2000)];
            random.NextBytes(bytes);
            await File.WriteAllBytesAsync(Path.Join(folder, $"{Odd()}{number}"), bytes);
        }

        await File.WriteAllTextAsync(Path.Join(source, new string('n', 255)), "\uFEFFline\r\n");

        var imported = await RunAsync([], "import", source, "--prefix=app");
        var exported = await RunAsync([], "export", $"{Target}/", "--prefix=app");

        Assert.Equal("", imported.Error + exported.Error);
        Assert.Equal(Describe(source, Convert.ToHexString), Describe(Target, Convert.ToHexString));

        string Odd() => string.Concat(random.GetItems(pieces, random.Next(1, 3)));
    }

    [Theory]
    [InlineData("../escaped")]
    [InlineData("b/../../escaped")]
    [InlineData("/escaped")]
    [InlineData("b//c")]
    [InlineData("./b")]
    [InlineData("b/")]
    [InlineData("")]
    [InlineData("b\0c")]
    [InlineData(".git/hooks/post-checkout")]
    [InlineData("b/.GIT")]
    [InlineData("A")]
    [InlineData("a/b")]
    [InlineData("x/1", "X/2")]
    public async Task Key_that_cannot_be_a_file_is_an_error_before_anything_is_written(params string[] names)
    {
        await PutAsync(["a", .. names]);

        var run = await RunAsync([], "export", $"{Target}/", "--prefix=app/");

        Assert.Equal(1, run.ExitCode);
        Assert.StartsWith("error: nothing was written: the key", run.Error);
        Assert.Empty(Directory.GetFileSystemEntries(Home));
    }

    [Theory]
    [InlineData(@"..\escaped")]
    [InlineData(@"\\server\share")]
    [InlineData("C:/escaped")]
    [InlineData("a:stream")]
    [InlineData("a/nul")]
    [InlineData("COM1 .txt")]
    [InlineData("CONOUT$")]
    [InlineData(".. /escaped")]
    [InlineData(".git./config")]
    [InlineData("GIT~1/config")]
    public void Windows_has_further_names_that_are_rejected(string name)
    {
        var key = Encoding.UTF8.GetBytes(name);

        Assert.Throws<CommandException>(() => new FileNames(prefixLength: 0, isWindows: true).Add(key));
        Assert.Equal(name, new FileNames(prefixLength: 0, isWindows: false).Add(key));
    }

    [TheoryNeeding(Needs.Unix)]
    [InlineData("link", "../outside/file")]
    [InlineData("link", "../outside/new")]
    [InlineData("link/file", "../outside")]
    [InlineData("link/sub/new", "../outside")]
    public async Task Link_is_never_followed_and_only_pruning_replaces_it(string name, string target)
    {
        Write("../outside/file", "untouched");
        Directory.CreateDirectory(Target);
        File.CreateSymbolicLink(Path.Combine(Target, "link"), target);
        await PutAsync("a", name);

        var rejected = await ExportAsync();
        Assert.Single(Directory.GetFileSystemEntries(Target));
        await ExportAsync("--prune");

        Assert.Contains("the link \"link\" is in the way", rejected.Error);
        Assert.Equal($"out/a=new|out/{name}=new|outside/file=untouched", Describe(Home));
    }

    [TheoryNeeding(Needs.Unix)]
    [InlineData("--exclude-key=app/link")]
    [InlineData("--exclude=app/link/")]
    public async Task Excluded_link_to_a_folder_is_not_pruned(string exclusion)
    {
        Directory.CreateDirectory(Target);
        var link = Directory.CreateSymbolicLink(Path.Combine(Target, "link"), Home);
        await PutAsync("a");

        var run = await ExportAsync("--prune", exclusion);

        Assert.Equal((0, true), (run.ExitCode, Directory.Exists(link.FullName)));
    }

    [Fact]
    public async Task Files_are_deleted_only_on_request_and_unchanged_ones_are_not_touched()
    {
        string[] kept = [".git/config", "local/x"];
        Array.ForEach([.. kept, "changed", "old/deep/file"], name => Write(name, "old"));
        Write("same", "new");
        var longAgo = new DateTime(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc);
        File.SetLastWriteTimeUtc(Path.Combine(Target, "same"), longAgo);
        await PutAsync("changed", "same");
        await _kv.PutAsync("app/folder/", "");
        string[] prune = ["--prune", "--exclude=app/local/"];

        var preview = await ExportAsync([.. prune, "--dry-run", "--exit-code"]);
        var written = await ExportAsync();
        Assert.Contains("old/deep/file=old", Describe(Target));
        var pruned = await ExportAsync(prune);

        Assert.Equal(4, preview.ExitCode);
        Assert.StartsWith("- \"old/deep/file\"\nExported", pruned.Out);
        Assert.StartsWith("- \"old/deep/file\"\n~ \"changed\"\nDry run: 0 to add, 1 to change, 1 to", preview.Out);
        Assert.EndsWith("0 added, 1 changed, 0 deleted, 1 unchanged\n", written.Out);
        Assert.Equal(".git/config=old|changed=new|local/x=old|same=new", Describe(Target));
        Assert.Equal(2, Directory.GetDirectories(Target).Length);
        Assert.Equal(longAgo, File.GetLastWriteTimeUtc(Path.Combine(Target, "same")));
    }

    [Theory]
    [InlineData("a", "a/b")]
    [InlineData("a/b/c", "a")]
    [InlineData("README", "readme")]
    public async Task Pruning_replaces_what_is_in_the_way(string old, string name)
    {
        Write(old, "new");
        await PutAsync(name);

        await ExportAsync("--prune");

        Assert.Equal($"{name}=new", Describe(Target));
    }

    [Theory]
    [InlineData("there are no keys", "~/out", "--prefix=typo/")]
    [InlineData("a directory of its own", "~/", "--prefix=app/")]
    [InlineData("--prefix needs a value", "~/out", "--all", "--prefix", "--dry-run")]
    [InlineData("end its name with a slash", "~/new", "--prefix=app/")]
    public async Task Slip_with_prune_deletes_nothing(string error, params string[] words)
    {
        Write("mine", "old");
        await PutAsync("a");

        var run = await RunAsync([], ["export", "--prune", .. words]);

        Assert.Contains(error, run.Error);
        Assert.Equal("out/mine=old", Describe(Home));
    }

    [Fact]
    public async Task Terminal_asks_before_files_are_deleted()
    {
        Write("mine", "old");
        await PutAsync("a");

        var run = await TestRun.OfAsync(
            ["export", Target, "--prefix=app/", "--prune", "--endpoints", Endpoint], input: "n\n"u8.ToArray(),
            interactive: true, environment: TestRun.LongTimeouts);

        Assert.Equal("- \"mine\"\nDelete 1 file? [y/N] ", run.Out);
        Assert.Equal("mine=old", Describe(Target));
    }

    [FactNeeding(Needs.Unix)]
    [UnsupportedOSPlatform("windows")]
    public async Task New_files_are_private_and_replaced_ones_keep_their_mode()
    {
        const UnixFileMode owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        Write("shared", "old");
        File.SetUnixFileMode(Path.Combine(Target, "shared"), owner | UnixFileMode.OtherRead);
        await PutAsync("shared", "a/b/secret");

        await ExportAsync();

        Assert.Equal(
            [owner | UnixFileMode.OtherRead, owner | UnixFileMode.UserExecute, owner],
            ((string[])["shared", "a", "a/b/secret"]).Select(name => File.GetUnixFileMode(Path.Combine(Target, name))));
    }

    [Fact]
    public async Task Export_reads_an_earlier_revision()
    {
        var at = $"--at={(await _kv.PutAsync("app/a", "first")).Header.Revision}";
        await PutAsync("a", "b");

        await ExportAsync(at);
        var printed = await RunAsync([], "export", "--prefix=app/", "--format=properties", at);

        Assert.Equal(("a=first", "a=first\n"), (Describe(Target), printed.Out));
    }

    private static string Describe(string root, Func<byte[], string>? show = null) => string.Join(
        '|',
        Directory.GetFiles(root, "*", SearchOption.AllDirectories)
            .Select(path => $"{Path.GetRelativePath(root, path).Replace(Path.DirectorySeparatorChar, '/')}="
                + (show ?? Encoding.UTF8.GetString)(File.ReadAllBytes(path)))
            .Order(StringComparer.Ordinal));

    private Task<TestRun> ExportAsync(params string[] options) =>
        RunAsync([], ["export", $"{Target}/", "--prefix=app/", .. options]);

    private Task PutAsync(params string[] names) =>
        Task.WhenAll(names.Select(name => _kv.PutAsync($"app/{name}", "new")));

    private void Write(string name, string text)
    {
        var path = Path.GetFullPath(Path.Combine(Target, name));
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}

using System.Text.RegularExpressions;

namespace Quorate.Architecture.Tests;

/// <summary>
/// A node opens outgoing connections only through the classes that keep libraries off its I/O threads; see
/// docs/adr/0006-socket-completions-inline.md.
/// </summary>
public sealed class IoThreadRulesTests
{
    // Serve, and the folders that it may use.
    private static readonly string[] CliFolders =
        ["Serve", "S3", "Encryption", "Parsing", "Terminal", "Network", "Errors", "Platform", "Text"];

    private static IEnumerable<string> NodeFiles => Repository.FilesUnder(
        ".cs",
        ["src/Quorate.Node", "src/Quorate.Server", .. CliFolders.Select(static name => $"src/Quorate.Cli/{name}")]);

    [Theory]
    [InlineData(@"new (HttpClient|HttpMessageInvoker|\w*Http\w*Handler)\b|HttpClient\?? \w+ = new\(", "OutgoingHttp")]
    [InlineData(@"\.ForAddress\(", "NodeConnection")]
    [InlineData(@"(?i:socket|dialer)\.Connect\w*\(|\b(Tcp|Udp)Client\b", "OutgoingHttp TcpPeerTransport")]
    [InlineData(@"\bLookupClient\b", "NameLookups")]
    [InlineData(@"\bDns\.GetHost(Addresses|Entry)", "CliContext ListenUrl NameLookups")]
    [InlineData(@"new Amazon\w+Client\b", "CredentialServices S3Connection")]
    [InlineData(@"Otlp\w*Exporter", "TraceExport")]
    public void Network_apis_are_used_only_in_their_designated_files(string pattern, string allowed) => Assert.Equal(
        allowed.Split(' '),
        NodeFiles.Where(file => Regex.IsMatch(Repository.Read(file), pattern))
            .Select(static file => Path.GetFileNameWithoutExtension(file)).Order(StringComparer.Ordinal));

    [Theory]
    [InlineData("src/Quorate.Cli/S3/AwsHttp.cs", ": HttpClientFactory")]
    [InlineData("src/Quorate.Cli/Serve/TraceExport.cs", "HttpClientFactory = ")]
    [InlineData("src/Quorate.Server/Transport/Outgoing/NodeConnection.cs", "HttpClient = ")]
    public void Libraries_are_given_our_http_client(string file, string setting)
    {
        Assert.Contains("new OutgoingHttp", Repository.Read(file));
        Assert.Contains(setting, Repository.Read(file));
    }

    [Fact]
    public void Every_aws_client_is_given_our_http_client() => Assert.All(
        NodeFiles.Select(Repository.Read),
        text => Assert.Equal(
            Regex.Count(text, @"new Amazon\w+Client\b"), Regex.Count(text, "HttpClientFactory = _?http")));
}

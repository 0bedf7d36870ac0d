using System.Text.RegularExpressions;

namespace Quorate.Architecture.Tests;

/// <summary>
/// Sockets, HTTP handlers and URL schemes are handled in one place in the server and one in the client, so that no
/// connection can bypass TLS and no code can forget a scheme.
/// </summary>
public sealed partial class ConnectionRulesTests
{
    private static readonly string[] Homes =
    [
        "src/Quorate.Server/Transport/", "src/Quorate.Node/Cluster/NodeUrl.cs",
        "src/Quorate.Client/Calls/Connections.cs", "src/Quorate.Client/Calls/EndpointAddress.cs",
        "src/Quorate.Client/Calls/Tls/",
    ];

    private static IEnumerable<string> OtherFiles =>
        Repository.FilesUnder(".cs", "src/Quorate.Node", "src/Quorate.Server", "src/Quorate.Client")
            .Where(file => !Homes.Any(home => file.StartsWith(home, StringComparison.Ordinal)));

    [Fact]
    public void Only_the_transport_creates_sockets_and_http_handlers() => Finding.AssertNone(Finding.InLines(
        OtherFiles, line => Connection().IsMatch(line) ? "creates a connection outside the transport" : null));

    [Fact]
    public void Url_schemes_appear_only_in_the_transport_and_the_url_types() => Finding.AssertNone(Finding.InLines(
        OtherFiles, line => Scheme().IsMatch(line) ? "names a URL scheme; use the URL type" : null));

    [Theory]
    [InlineData("using var socket = new Socket(family, type, protocol);")]
    [InlineData("private readonly HttpClient _client = new(new SocketsHttpHandler")]
    [InlineData("var channel = GrpcChannel.ForAddress(url);")]
    [InlineData("if (uri.Scheme == Uri.UriSchemeHttps)")]
    [InlineData("if (url.StartsWith(\"https://\"))")]
    [InlineData("return $\"http://{host}:{port}\";")]
    public void Rule_patterns_match_code_that_creates_a_connection_or_checks_a_url_scheme(string line) =>
        Assert.True(Connection().IsMatch(line) || Scheme().IsMatch(line));

    [GeneratedRegex(
        @"new (Socket|NetworkStream|SslStream|Tcp(Client|Listener)|HttpClient|\w*Http\w*Handler)\b"
        + @"|\b(Socket|Http(Client|Handler)) \w+ = new\(|\.ForAddress")]
    private static partial Regex Connection();

    // Matches a string literal that is exactly a URL scheme, or that builds a URL from one. Example URLs in messages do
    // not match.
    [GeneratedRegex("""UriScheme|(?<!name=)"(https?|unixs?)(:|://)?"(?!u8)|\$"(https?|unixs?)://\{""")]
    private static partial Regex Scheme();
}

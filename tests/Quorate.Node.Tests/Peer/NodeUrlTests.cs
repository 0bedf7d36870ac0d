using System.Text;

namespace Quorate.Node.Tests.Peer;

/// <summary>The parser alone: nothing here is resolved or dialed.</summary>
public sealed class NodeUrlTests
{
    private static readonly string[] Pieces =
    [
        "a", "b.", ".", "-", "_", "0", "127.0.0.1", "[", "]", "::", "%", "%41", "#", "@", "/", "\\", ":", ":1", "?",
        " ", "\n", "\0", "ש", "ü", "。", "０", "\u200d", "\u202e", "\ud800", "🌳", "xn--", new('a', 64),
    ];

    [Theory]
    [InlineData("http://127.0.0.1:2380", "127.0.0.1", 2380)]
    [InlineData("http://[::1]:2380/", "::1", 2380)]
    [InlineData("http://node-1.example:80", "node-1.example", 80)]
    [InlineData("http://bücher.example:2380", "xn--bcher-kva.example", 2380)]
    [InlineData(" http://127.0.0.1:2380/#:2380", "127.0.0.1", 2380)]
    public void Url_gives_host_and_port(string text, string host, int port)
    {
        Assert.True(NodeUrl.TryParse(text, out var url));

        Assert.Equal(new NodeUrl(host, port), url);
    }

    [Theory]
    [InlineData("https://[::1]:2380", "https", "::1", null)]
    [InlineData("https://n1:443", "https", "n1", null)]
    [InlineData("unix://localhost:2379", "unix", "localhost", "localhost:2379")]
    [InlineData("unixs://127.0.0.1:2100112345", "unixs", "127.0.0.1", "127.0.0.1:2100112345")]
    [InlineData("unixs:///run/n1:2380", "unixs", "n1", "/run/n1:2380")]
    [InlineData("unix:///run/Peer.sock", "unix", "localhost", "/run/Peer.sock")]
    [InlineData("unix://run/peer.sock", "unix", "localhost", "run/peer.sock")]
    public void Every_scheme_survives_parsing_and_printing(string text, string scheme, string host, string? path)
    {
        Assert.True(NodeUrl.TryParse(text, out var url));

        Assert.Equal((scheme, scheme[^1] == 's', host, path), (url.Scheme, url.IsTls, url.Host, url.SocketPath));
        Assert.Equal(text, url.ToString());
        Assert.Equal(text, NodeUrl.FromAddress(NodeUrl.ToAddress(text)));
        Assert.Null(MemberRules.FindUrlFault(text));
    }

    [Theory]
    [InlineData(":2380", "http://10.0.0.1:2380")]
    [InlineData("https://:2380", "https://10.0.0.1:2380")]
    [InlineData("n1:2380", "http://n1:2380")]
    [InlineData("unix://:2380", "unix://:2380")]
    public void An_address_without_a_host_gets_the_default_host(string address, string url) =>
        Assert.Equal(url, NodeUrl.FromAddress(address, "10.0.0.1"));

    [Fact]
    public void A_socket_path_must_fit_a_socket_address() =>
        Assert.Equal(
            "has a socket path longer than 107 bytes", NodeUrl.Parse($"unix:///{new string('a', 107)}", out _));

    [Theory]
    [InlineData("")]
    [InlineData("127.0.0.1:2380")]
    [InlineData("http://127.0.0.1")]
    [InlineData("http://127.0.0.1:")]
    [InlineData("http://[::1]")]
    [InlineData("https://127.0.0.1")]
    [InlineData("ftp://127.0.0.1:2380")]
    [InlineData("unix://")]
    [InlineData("unixs:///")]
    [InlineData("unix:///run/a\0b")]
    [InlineData("unix:///run/a?b")]
    [InlineData("http://127.0.0.1:2380/path")]
    [InlineData("http://user@127.0.0.1:2380")]
    [InlineData("http://שרת1.invalid:2380")]
    public void Url_without_a_port_or_with_extra_parts_is_rejected(string text) =>
        Assert.False(NodeUrl.TryParse(text, out _));

    [Fact]
    public void Any_text_parses_without_an_exception_and_a_valid_peer_url_has_an_ascii_host()
    {
        var (random, valid) = (new Random(27), 0);
        for (var i = 0; i < 20_000; i++)
        {
            var text = $"http://{string.Concat(random.GetItems(Pieces, random.Next(1, 6)))}:2380";

            Assert.False(NodeUrl.ToRequestUrl(text).AsSpan().ContainsAnyExceptInRange('!', '~'), text);
            if (MemberRules.FindUrlFault(text) is null)
            {
                valid++;
                Assert.True(NodeUrl.TryParse(text, out var url) && Ascii.IsValid(url.Host), text);
                Assert.True(MemberRules.FitsFrame(text, PeerHello.UrlBytesMax), text);
            }
        }

        Assert.InRange(valid, 100, 19_000);
    }
}

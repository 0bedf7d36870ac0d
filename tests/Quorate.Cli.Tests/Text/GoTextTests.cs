using System.Text;
using Quorate.Cli.Text;

namespace Quorate.Cli.Tests.Text;

public sealed class GoTextTests
{
    // What Go prints with %q.
    [Theory]
    [InlineData("plain é 世", "\"plain é 世\"")]
    [InlineData("\"\\\a\b\f\n\r\t\v", """
        "\"\\\a\b\f\n\r\t\v"
        """)]
    [InlineData("\0\u007f\u0085\u00a0\u200b", """
        "\x00\x7f\u0085\u00a0\u200b"
        """)]
    public void Text_is_quoted_as_go_does(string text, string quoted) =>
        Assert.Equal(quoted, GoText.Quote(Encoding.UTF8.GetBytes(text)));

    [Fact]
    public void Non_utf8_bytes_are_preserved() =>
        Assert.Equal("\"a\\xff\\xc3b\"", GoText.Quote([(byte)'a', 0xff, 0xc3, (byte)'b']));

    [Theory]
    [InlineData("\"a b\" rest", "a b", 5)]
    [InlineData("\"\\\"\\\\\\n\\x41\\u00e9\\U0001F600\"", "\"\\\nAé😀", 28)]
    [InlineData("`a\\n\"b`", "a\\n\"b", 7)]
    [InlineData("\"\"", "", 2)]
    public void Quoted_text_is_read_as_go_does(string text, string read, int length)
    {
        Assert.Equal(length, GoText.Read(text, out var bytes));

        Assert.Equal(read, Encoding.UTF8.GetString(bytes));
    }

    [Theory]
    [InlineData("")]
    [InlineData("plain")]
    [InlineData("\"no end")]
    [InlineData("`no end\"")]
    [InlineData("\"no escape \\q\"")]
    [InlineData("\"half an escape \\x4\"")]
    [InlineData("\"half a pair \\ud83d\"")]
    [InlineData("\"nothing behind \\")]
    public void Invalid_quoted_text_is_rejected(string text) => Assert.Equal(0, GoText.Read(text, out _));

    [Fact]
    public void Arbitrary_bytes_round_trip()
    {
        byte[] all = [.. Enumerable.Range(0, 256).Select(one => (byte)one), 0xe2, 0x82, 0xac];
        var quoted = GoText.Quote(all);

        Assert.Equal(quoted.Length, GoText.Read(quoted, out var read));

        Assert.Equal(all, read);
    }
}

using System.Text;
using Quorate.Cli.Parsing;

namespace Quorate.Cli.Tests.Repl;

public sealed class ByteNotationTests
{
    [Theory]
    [InlineData("01aF", "01af")]
    [InlineData("\"ab\"", "6162")]
    [InlineData("\"\"", "")]
    [InlineData("\"\\\\\\\"\\b\\f\\t\\n\\r\\x00\\xfF\"", "5c22080c090a0d00ff")]
    [InlineData("\"é\"", "c3a9")]
    public void Permazen_mode_accepts_hexadecimal_or_quoted_text(string word, string hexadecimal)
    {
        Assert.Null(ByteNotation.Hexadecimal.Read(word, out var bytes));

        Assert.Equal(hexadecimal, ByteNotation.Hexadecimal.Write(bytes, asText: false));
    }

    [Fact]
    public void Error_for_an_odd_number_of_digits_suggests_a_leading_zero() => Assert.Contains(
        "odd number of hexadecimal digits; write 0123", ByteNotation.Hexadecimal.Read("123", out _));

    [Theory]
    [InlineData("xy")]
    [InlineData("0102x")]
    public void Error_for_invalid_hexadecimal_suggests_quoting_the_word_as_text(string word) => Assert.Equal(
        $"'{word}' is not hexadecimal (such as 01af); to use it as text, quote it: \"{word}\"",
        ByteNotation.Hexadecimal.Read(word, out _));

    [Theory]
    [InlineData("color", "color")]
    [InlineData("1234", "1234")]
    [InlineData("\"a b\"", "a b")]
    public void Text_mode_takes_a_word_literally(string word, string text)
    {
        Assert.Null(ByteNotation.Text.Read(word, out var bytes));

        Assert.Equal(text, Encoding.UTF8.GetString(bytes));
    }

    [Theory]
    [InlineData("61c3a9", "\"a\\xc3\\xa9\"", "\"aé\"")]
    [InlineData("00ff7f1b", "\"\\x00\\xff\\x7f\\x1b\"", "\"\\x00\\xff\\x7f\\x1b\"")]
    [InlineData("e280ae61", "\"\\xe2\\x80\\xaea\"", "\"\\xe2\\x80\\xaea\"")]
    [InlineData("5c220a", "\"\\\\\\\"\\n\"", "\"\\\\\\\"\\n\"")]
    public void Text_output_escapes_only_unprintable_bytes(string hexadecimal, string permazen, string ours)
    {
        var bytes = Convert.FromHexString(hexadecimal);

        Assert.Equal(permazen, ByteNotation.Hexadecimal.Write(bytes, asText: true));
        Assert.Equal(ours, ByteNotation.Text.Write(bytes, asText: false));
    }

    [Fact]
    public void Formatted_bytes_round_trip()
    {
        byte[] all = [.. Enumerable.Range(0, 256).Select(i => (byte)i), .. "é日👍"u8];

        foreach (var notation in new[] { ByteNotation.Hexadecimal, ByteNotation.Text })
        {
            Assert.Null(notation.Read(notation.Write(all, asText: true), out var read));
            Assert.Equal(all, read);
        }
    }
}

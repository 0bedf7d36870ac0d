using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;

namespace Quorate.Cli.Tests.Keys;

/// <summary>
/// Tests how input lines of <c>txn</c> and <c>watch -i</c> are split into words and converted to bytes.
/// </summary>
public sealed class LineWordsTests
{
    [Theory]
    [InlineData("put key1 \"new value\"", "put", "key1", "new value")]
    [InlineData("  put\tkey1   '\"as it is\\n\"' ", "put", "key1", "\"as it is\\n\"")]
    [InlineData("put \"\" ''", "put", "", "")]
    [InlineData("get --prefix=\"a\" b'c", "get", "--prefix=\"a\"", "b'c")]
    [InlineData("put grün \"\\u00e9\\\"\"", "put", "grün", "é\"")]
    [InlineData("")]
    public void Line_is_split_as_in_etcdctl(string line, params string[] words) =>
        Assert.Equal(words, LineWords.Split(line));

    [Theory]
    [InlineData("put \"no end")]
    [InlineData("put 'no end")]
    [InlineData("put \"\\q\"")]
    public void Unclosed_quote_fails_with_an_error_that_shows_the_text(string line)
    {
        var fault = Assert.Throws<CommandException>(() => LineWords.Split(line));

        Assert.Contains(line[4..], fault.Message);
    }

    [Fact]
    public void Word_may_hold_any_bytes()
    {
        byte[] bytes = [.. Enumerable.Range(0, 256).Select(one => (byte)one), .. "é世😀"u8];

        Assert.Equal(bytes, ArgumentBytes.Of(ArgumentBytes.ToWord(bytes)));
        Assert.Equal([0xff, (byte)'a'], ArgumentBytes.Of(LineWords.Split("\"\\xffa\"")[0]));
    }
}

using System.Text;

namespace Quorate.Mvcc.Tests;

public sealed class KeyRangeTests
{
    [Theory]
    [InlineData("", "\0")]
    [InlineData("a", "b")]
    [InlineData("a\u00ff", "b")]
    [InlineData("\u00ff\u00ff", "\0")]
    public void Prefix_end_drops_trailing_ff_bytes_before_incrementing(string prefix, string expected) =>
        Assert.Equal(expected, Encoding.Latin1.GetString(KeyRange.PrefixEnd(Encoding.Latin1.GetBytes(prefix))));

    [Theory]
    [InlineData("b", "", "b", true)]
    [InlineData("b", "", "ba", false)]
    [InlineData("b", "\0", "z", true)]
    [InlineData("b", "\0", "a", false)]
    [InlineData("b", "d", "c", true)]
    [InlineData("b", "d", "d", false)]
    [InlineData("d", "b", "c", false)]
    public void A_range_contains_the_expected_keys(string key, string rangeEnd, string candidate, bool expected) =>
        Assert.Equal(expected, KeyRange.Contains(
            Encoding.Latin1.GetBytes(key), Encoding.Latin1.GetBytes(rangeEnd), Encoding.Latin1.GetBytes(candidate)));
}

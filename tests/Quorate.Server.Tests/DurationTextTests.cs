using Shared;

namespace Quorate.Server.Tests;

public sealed class DurationTextTests
{
    [Theory]
    [InlineData("500ms", 500)]
    [InlineData("5s", 5_000)]
    [InlineData("1.5s", 1_500)]
    [InlineData("1m", 60_000)]
    [InlineData("1m30s", 90_000)]
    [InlineData("2h", 7_200_000)]
    [InlineData("0s", 0)]
    [InlineData("250us", 0.25)]
    [InlineData("24h", 86_400_000)]
    [InlineData("7d", 604_800_000)]
    [InlineData("1w", 604_800_000)]
    [InlineData("0", 0)]
    [InlineData(" 5 S\r", 5_000)]
    [InlineData("1H30M", 5_400_000)]
    [InlineData("1 hour 30 min", 5_400_000)]
    public void Duration_is_parsed_from_numbers_with_units(string text, double milliseconds)
    {
        Assert.True(DurationText.TryParse(text, out var duration));
        Assert.Equal(milliseconds, duration.TotalMilliseconds, precision: 3);
    }

    [Theory]
    [InlineData("")]
    [InlineData("5")]
    [InlineData("s")]
    [InlineData("-5s")]
    [InlineData("6M")]
    [InlineData("1,5s")]
    [InlineData("1 5s")]
    [InlineData("5y")]
    [InlineData("1.2.3s")]
    [InlineData(".s")]
    [InlineData("1e9s")]
    [InlineData("5s5")]
    [InlineData("9999999w")]
    [InlineData("99999999999999999999999999999999999999999999h")]
    [InlineData("infinitys")]
    [InlineData("nans")]
    public void Invalid_duration_is_rejected(string text) => Assert.False(DurationText.TryParse(text, out _));
}

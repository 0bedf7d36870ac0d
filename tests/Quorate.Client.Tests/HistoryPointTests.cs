using System.Text.Json;

namespace Quorate.Client.Tests;

/// <summary>Tests parsing and formatting of <c>HistoryPoint</c>.</summary>
public sealed class HistoryPointTests
{
    [Theory]
    [InlineData(" 42 ", "42")]
    [InlineData("Now", "now")]
    [InlineData("10m ago", "10m ago")]
    [InlineData("2 hours ago", "2h ago")]
    [InlineData("30d", "720h ago")]
    [InlineData("0s", "0h ago")]
    [InlineData("2026-03-01", "2026-03-01T00:00:00.000Z")]
    [InlineData("2026-03-01 14:30", "2026-03-01T14:30:00.000Z")]
    [InlineData("2026-03-01T14:30Z", "2026-03-01T14:30:00.000Z")]
    [InlineData("2026-03-01t14:30:07.5z", "2026-03-01T14:30:07.500Z")]
    [InlineData("2026-03-01 14:30:07 UTC", "2026-03-01T14:30:07.000Z")]
    [InlineData("2026-03-01 14:30:07 +05:30", "2026-03-01T09:00:07.000Z")]
    [InlineData("2026-03-01T23:59:59.999999999-01:00", "2026-03-02T00:59:59.999Z")]
    [InlineData("20260301T143007Z", "2026-03-01T14:30:07.000Z")]
    public void Valid_text_is_parsed_as_a_HistoryPoint(string text, string expected) =>
        Assert.Equal(expected, $"{HistoryPoint.Parse(text)}");

    [Theory]
    [InlineData("")]
    [InlineData("0")]
    [InlineData("-1")]
    [InlineData("99999999999999999999")]
    [InlineData("10 ago")]
    [InlineData("6M ago")]
    [InlineData("14:30")]
    [InlineData("03/01/2026")]
    [InlineData("2026-02-30")]
    [InlineData("1969-12-31")]
    [InlineData("9999-12-31T23:59:59-14:00")]
    public void Invalid_or_ambiguous_text_is_rejected(string text) =>
        Assert.StartsWith($"'{text}' is not", Assert.Throws<FormatException>(() => HistoryPoint.Parse(text)).Message);

    [Fact]
    public void HistoryPoint_survives_a_round_trip_through_text_and_json()
    {
        var random = new Random(1);
        for (var i = 0; i < 1_000; i++)
        {
            var ticks = 1 + random.NextInt64(1L << random.Next(61));
            HistoryPoint[] points =
            [
                HistoryPoint.Now, HistoryPoint.AtRevision(ticks), HistoryPoint.Ago(new TimeSpan(ticks)),
                HistoryPoint.AtTime(DateTimeOffset.UnixEpoch.AddTicks(ticks).ToOffset(TimeSpan.FromHours(i % 12))),
            ];

            Assert.Equal(points, points.Select(static point => HistoryPoint.Parse($"{point}")));
            Assert.Equal(points, JsonSerializer.Deserialize<HistoryPoint[]>(JsonSerializer.Serialize(points)));
        }
    }
}

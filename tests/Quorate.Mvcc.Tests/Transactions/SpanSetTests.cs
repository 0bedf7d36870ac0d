namespace Quorate.Mvcc.Tests;

public sealed class SpanSetTests
{
    [Fact]
    public void SpanSet_overlaps_a_range_if_and_only_if_one_of_its_spans_overlaps_that_range()
    {
        // The spans include single keys, ranges, empty ranges and open-ended ranges.
        KeySpan[] all =
        [
            .. from key in (byte[])[1, 2, 3, 4]
                from end in (byte[][])[[], [0], [2], [3], [4]]
                select new KeySpan((byte[])[key], end),
        ];

        foreach (var spans in all.SelectMany(_ => all, (one, other) => new[] { one, other }))
        {
            Assert.All(all, asked => Assert.Equal(
                spans.Any(span => span.Overlaps(asked.Key.Span, asked.RangeEnd.Span)),
                new SpanSet(spans).Overlaps(asked)));
        }
    }
}

namespace Quorate.Mvcc.Tests;

/// <summary>The cache may forget a value, but never returns a wrong one.</summary>
public sealed class ValueCacheTests
{
    [Fact]
    public void The_oldest_values_are_overwritten_first()
    {
        using var cache = new ValueCache(1 << 16);
        for (var row = 1; row <= 500; row++)
        {
            cache.Add(row, new byte[248]);
        }

        var kept = Enumerable.Range(1, 500).Where(row => TryRead(cache, row, new byte[248]));

        Assert.Equal(Enumerable.Range(245, 256), kept);
    }

    [Theory]
    [InlineData(1 << 16, 0, 0)]
    [InlineData(1 << 16, 10, 2560)]
    [InlineData(1 << 16, 500, 1 << 16)]
    [InlineData(0, 10, 0)]
    public void Filled_bytes_grow_with_the_values_up_to_the_capacity(int capacity, int values, int expected)
    {
        using var cache = new ValueCache(capacity);
        for (var row = 1; row <= values; row++)
        {
            cache.Add(row, new byte[248]);
        }

        Assert.Equal(expected, cache.FilledBytes);
    }

    [Fact]
    public void Concurrent_readers_and_writers_see_only_whole_values()
    {
        using var cache = new ValueCache(1 << 14);
        var values = Enumerable.Range(0, 100).Select(row => Enumerable.Repeat((byte)row, 7 * row).ToArray()).ToArray();
        var hits = 0;

        Parallel.For(0, 4, seed =>
        {
            var random = new Random(seed);
            for (var i = 0; i < 20_000; i++)
            {
                var row = random.Next(1, values.Length);
                if (TryRead(cache, row, values[row]))
                {
                    Interlocked.Increment(ref hits);
                }
                else
                {
                    cache.Add(row, values[row]);
                }
            }
        });

        Assert.InRange(hits, 1_000, 79_000);
    }

    private static bool TryRead(ValueCache cache, long row, byte[] expected)
    {
        var copy = new byte[expected.Length];
        var isHit = cache.TryRead(row, StateFormat.Checksum(0, expected), copy);
        Assert.True(!isHit || copy.AsSpan().SequenceEqual(expected));
        return isHit;
    }
}

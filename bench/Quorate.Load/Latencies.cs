using HdrHistogram;

namespace Quorate.Load;

/// <summary>
/// A latency histogram in nanoseconds, with 1 % precision and an exact maximum. It allows one writer; a concurrent
/// reader may see stale counts.
/// </summary>
internal sealed class Latencies
{
    private const int Digits = 2;

    // Latencies are capped at four minutes, because the histogram library miscalculates bucket widths from 2^38
    // nanoseconds (about 4.6 minutes) upward.
    private const long CountedMax = 240_000_000_000;

    private readonly LongHistogram _histogram = new(CountedMax, Digits);

    public long Count => _histogram.TotalCount;

    /// <summary>The exact maximum.</summary>
    public long Max { get; private set; }

    /// <summary>Records a latency, capped at four minutes.</summary>
    public void Record(long nanoseconds)
    {
        _histogram.RecordValue(Math.Clamp(nanoseconds, 0, CountedMax));
        Max = Math.Max(Max, nanoseconds);
    }

    /// <summary>Merges another histogram into this one.</summary>
    public void Add(Latencies other)
    {
        _histogram.Add(other._histogram);
        Max = Math.Max(Max, other.Max);
    }

    /// <summary>Subtracts an earlier snapshot of this histogram. The maximum is unchanged.</summary>
    public void Subtract(Latencies earlier)
    {
        foreach (var bucket in earlier._histogram.RecordedValues())
        {
            _histogram.RecordValueWithCount(bucket.ValueIteratedTo, -bucket.CountAtValueIteratedTo);
        }
    }

    /// <summary>The latency at a quantile, rounded up by at most 1 %; 0 if the histogram is empty.</summary>
    public long Percentile(double share)
    {
        var value = Count == 0 ? 0 : _histogram.GetValueAtPercentile(share * 100);
        return Math.Min(Max, _histogram.HighestEquivalentValue(value));
    }
}

using System.Numerics;

namespace Quorate.Node;

/// <summary>
/// A latency histogram for hot paths. Recording a sample takes two atomic additions, with no lock or allocation. The
/// bucket bounds double from 125 µs to 8.192 s, so that they include the bounds of etcd's histograms.
/// </summary>
public sealed class Durations
{
    private const int BoundCount = 17;
    private const long FirstBoundTicks = 125 * TimeSpan.TicksPerMicrosecond;

    private readonly (long Count, long Ticks)[] _buckets = new (long, long)[BoundCount + 1];

    /// <summary>The upper bound of each bucket except the last, which is unbounded.</summary>
    public static IEnumerable<TimeSpan> Bounds =>
        Enumerable.Range(0, BoundCount).Select(static at => TimeSpan.FromTicks(FirstBoundTicks << at));

    /// <summary>The number of samples.</summary>
    public long Count => _buckets.Sum(static bucket => bucket.Count);

    /// <summary>Records a duration. Thread-safe.</summary>
    public void Add(TimeSpan time)
    {
        var multiple = (ulong)(Math.Max(0, time.Ticks - 1) / FirstBoundTicks);
        ref var bucket = ref _buckets[Math.Min(64 - BitOperations.LeadingZeroCount(multiple), BoundCount)];
        Interlocked.Add(ref bucket.Ticks, time.Ticks);
        Interlocked.Increment(ref bucket.Count);
    }

    /// <summary>
    /// Adds each bucket's count to the matching element of <c>totals</c>, which needs one element per bound and one for
    /// the unbounded last bucket.
    /// </summary>
    internal void AddCountsTo(Span<long> totals)
    {
        for (var at = 0; at <= BoundCount; at++)
        {
            totals[at] += Volatile.Read(ref _buckets[at].Count);
        }
    }

    /// <summary>Returns the sample count and mean of each non-empty bucket.</summary>
    public IEnumerable<(long Count, double MeanSeconds)> Read()
    {
        for (var at = 0; at <= BoundCount; at++)
        {
            var count = Volatile.Read(ref _buckets[at].Count);
            if (count > 0)
            {
                // A concurrent Add may have updated the sum but not yet the count, which makes the mean too high. Cap
                // the mean at the bucket's upper bound.
                var mean = Volatile.Read(ref _buckets[at].Ticks) / (double)count;
                var bound = at < BoundCount ? FirstBoundTicks << at : long.MaxValue;
                yield return (count, Math.Min(mean, bound) / TimeSpan.TicksPerSecond);
            }
        }
    }
}

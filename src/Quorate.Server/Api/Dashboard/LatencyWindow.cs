using Quorate.Node;

namespace Quorate.Server.Api.Dashboard;

/// <summary>The number of operations in an interval, and their percentiles if there were any.</summary>
internal readonly record struct Latency(long Count, double? P50Ms, double? P99Ms);

/// <summary>Computes the percentiles of an interval from cumulative histograms, as Prometheus does.</summary>
internal sealed class LatencyWindow
{
    private static readonly double[] BoundsMs = [.. Durations.Bounds.Select(static bound => bound.TotalMilliseconds)];

    private long[] _previous = new long[BoundsMs.Length + 1];

    /// <summary>Returns what the histograms have counted since the previous call.</summary>
    public Latency Advance(IEnumerable<Durations> histograms)
    {
        var totals = new long[_previous.Length];
        foreach (var histogram in histograms)
        {
            histogram.AddCountsTo(totals);
        }

        long[] counts = [.. totals.Zip(_previous, static (now, before) => Math.Max(0, now - before))];
        _previous = totals;
        var count = counts.Sum();
        return count == 0 ? default : new Latency(count, TimeAt(counts, 0.5 * count), TimeAt(counts, 0.99 * count));
    }

    // Interpolates the latency at a rank within its bucket. The last bucket has no upper bound, so its lower bound is
    // returned.
    private static double TimeAt(long[] counts, double rank)
    {
        for (var at = 0; at < BoundsMs.Length; rank -= counts[at++])
        {
            if (rank <= counts[at])
            {
                var lower = at == 0 ? 0 : BoundsMs[at - 1];
                return lower + ((BoundsMs[at] - lower) * rank / counts[at]);
            }
        }

        return BoundsMs[^1];
    }
}

using Quorate.TestKit;

namespace Quorate.Compare;

/// <summary>What one contender did at one rate. Each figure is the median of its runs.</summary>
internal sealed record RateResult(string Contender, int PerSecond, List<RateRun> Runs)
{
    public const string AllRequests = "all requests";
    public const string WatchDelay = "watch delay";
    public const string SendDelay = "send delay";

    /// <summary>The reported percentiles.</summary>
    public static readonly double[] Percentiles = [50, 99, 99.9];

    public double MillisecondsAt(string row, double percentile) =>
        Runs.Median(run => run.MillisecondsAt(row, percentile));
}

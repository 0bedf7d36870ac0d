using System.Collections.Concurrent;
using System.Diagnostics;

namespace Quorate.Compare;

/// <summary>What one contender did at one rate.</summary>
internal sealed class RateResult(string contender, int perSecond)
{
    public const string AllRequests = "all requests";
    public const string WatchDelay = "watch delay";
    public const string SendDelay = "send delay";

    /// <summary>The reported percentiles.</summary>
    public static readonly double[] Percentiles = [50, 99, 99.9];

    private readonly ConcurrentDictionary<string, ConcurrentQueue<double>> _milliseconds = [];

    public string Contender => contender;

    public int PerSecond => perSecond;

    public IEnumerable<string> Rows => _milliseconds.Keys.Order(StringComparer.Ordinal);

    /// <summary>The CPU time of all members, per second of the run.</summary>
    public double Cores { get; set; }

    public double PeakResidentBytes { get; set; }

    public double PeakAnonymousBytes { get; set; }

    public void Record(string row, long dueAt) =>
        _milliseconds.GetOrAdd(row, static _ => []).Enqueue(Stopwatch.GetElapsedTime(dueAt).TotalMilliseconds);

    public int CountOf(string row) => _milliseconds.GetValueOrDefault(row)?.Count ?? 0;

    public double MillisecondsAt(string row, double percentile) =>
        _milliseconds[row].Order().ElementAt((int)(CountOf(row) * percentile / 100));
}

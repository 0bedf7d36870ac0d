using System.Collections.Concurrent;
using System.Diagnostics;

namespace Quorate.Compare;

/// <summary>The samples of one run.</summary>
internal sealed class RateRun
{
    private readonly ConcurrentDictionary<string, ConcurrentQueue<double>> _milliseconds = [];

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

using System.Diagnostics;

namespace Quorate.Load;

/// <summary>
/// The latencies and error counts of one connection. Rejected requests, which had no effect, are counted separately
/// from unknown outcomes.
/// </summary>
internal sealed class Tally
{
    private readonly Latencies[] _times = [.. Enum.GetValues<OperationKind>().Select(_ => new Latencies())];

    /// <summary>The number of completed operations of all kinds.</summary>
    public long Done => _times.Sum(times => times.Count);

    /// <summary>Requests whose target did not exist. They also count as done.</summary>
    public long Missing { get; private set; }

    /// <summary>Transactions whose comparison failed. They also count as done.</summary>
    public long Conflicts { get; private set; }

    /// <summary>The number of events that watchers received.</summary>
    public long Told { get; set; }

    public SortedDictionary<string, long> Refused { get; } = [];

    public SortedDictionary<string, long> Unknown { get; } = [];

    public long RefusedCount { get; private set; }

    public long UnknownCount { get; private set; }

    /// <summary>The latencies of one kind of operation.</summary>
    public Latencies TimesOf(OperationKind kind) => _times[(int)kind];

    /// <summary>Records a response that arrived at the given Stopwatch timestamp. Returns false for an error.</summary>
    public bool Take(in Answer answer, long now)
    {
        switch (answer.Kind)
        {
            case AnswerKind.Refused:
                CertainlyRefused(answer.Code);
                return false;
            case AnswerKind.Unknown:
                OutcomeUnknown(answer.Code);
                return false;
            default:
                TimesOf(answer.Of).Record((long)Stopwatch.GetElapsedTime(answer.SentAt, now).TotalNanoseconds);
                Missing += answer.Kind == AnswerKind.Missing ? 1 : 0;
                Conflicts += answer.Kind == AnswerKind.Conflict ? 1 : 0;
                return true;
        }
    }

    public void CertainlyRefused(string why)
    {
        Count(Refused, why, 1);
        RefusedCount++;
    }

    public void OutcomeUnknown(string why, int times = 1)
    {
        Count(Unknown, why, times);
        UnknownCount += times;
    }

    public void Add(Tally other)
    {
        for (var kind = 0; kind < _times.Length; kind++)
        {
            _times[kind].Add(other._times[kind]);
        }

        Missing += other.Missing;
        Conflicts += other.Conflicts;
        Told += other.Told;
        RefusedCount += other.RefusedCount;
        UnknownCount += other.UnknownCount;
        Merge(Refused, other.Refused);
        Merge(Unknown, other.Unknown);
    }

    /// <summary>The latencies of all operations since an earlier snapshot.</summary>
    public Latencies Since(Tally earlier)
    {
        var window = new Latencies();
        for (var kind = 0; kind < _times.Length; kind++)
        {
            window.Add(_times[kind]);
            window.Subtract(earlier._times[kind]);
        }

        return window;
    }

    private static void Merge(SortedDictionary<string, long> into, SortedDictionary<string, long> from)
    {
        lock (from)
        {
            foreach (var (code, times) in from)
            {
                Count(into, code, times);
            }
        }
    }

    private static void Count(SortedDictionary<string, long> counts, string code, long times)
    {
        lock (counts)
        {
            counts[code] = counts.GetValueOrDefault(code) + times;
        }
    }
}

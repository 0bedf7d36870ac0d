using System.Diagnostics;

namespace Quorate.Client;

/// <summary>
/// A dedicated thread that sets cancellation signals at their deadlines. .NET timers are unsuitable: a starved thread
/// pool makes lease renewals fail, and would also delay the timers that detect this. The process has one such thread,
/// and it never runs application code.
/// </summary>
internal static class DeadlineThread
{
    private const int WaitMsMax = 60_000;

    private static readonly SortedSet<Entry> Entries = new(Comparer<Entry>.Create(
        static (left, right) => (left.Timestamp, left.Id).CompareTo((right.Timestamp, right.Id))));

    private static bool _isStarted;
    private static long _lastId;

    /// <summary>Schedules a signal for a <see cref="Stopwatch"/> timestamp.</summary>
    public static Entry Add(CancellationSignal signal, long timestamp)
    {
        lock (Entries)
        {
            if (!_isStarted)
            {
                new Thread(Run) { IsBackground = true, Name = "quorate-expiry" }.UnsafeStart();
                _isStarted = true;
            }

            var entry = new Entry(timestamp, ++_lastId, signal);
            Entries.Add(entry);
            if (Entries.Min == entry)
            {
                Monitor.Pulse(Entries);
            }

            return entry;
        }
    }

    /// <summary>Removes a deadline, if there is one.</summary>
    public static void Remove(Entry? entry)
    {
        if (entry is not null)
        {
            lock (Entries)
            {
                Entries.Remove(entry);
            }
        }
    }

    private static void Run()
    {
        while (true)
        {
            WaitForNext().Set();
        }
    }

    private static CancellationSignal WaitForNext()
    {
        lock (Entries)
        {
            while (true)
            {
                var next = Entries.Min;
                var leftMs = next is null ? WaitMsMax : -Stopwatch.GetElapsedTime(next.Timestamp).TotalMilliseconds;
                if (next is not null && leftMs <= 0)
                {
                    Entries.Remove(next);
                    return next.Signal;
                }

                Monitor.Wait(Entries, (int)Math.Min(leftMs + 1, WaitMsMax));
            }
        }
    }

    /// <summary>A scheduled deadline. The ID orders those with the same timestamp.</summary>
    public sealed record Entry(long Timestamp, long Id, CancellationSignal Signal);
}

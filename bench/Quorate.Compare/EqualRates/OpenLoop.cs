using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Quorate.Compare;

/// <summary>Starts requests on a fixed schedule, whether or not the earlier ones have completed.</summary>
internal static partial class OpenLoop
{
    /// <summary>Completes when all requests have completed.</summary>
    /// <param name="perSecond">The rate.</param>
    /// <param name="count">The number of requests.</param>
    /// <param name="send">Receives a request's number, and the timestamp at which it was due.</param>
    public static Task RunAsync(int perSecond, long count, Func<long, long, Task> send) => Task.Factory.StartNew(
        () => StartAll(perSecond, count, send), default, TaskCreationOptions.LongRunning, TaskScheduler.Default)
        .Unwrap();

    private static Task StartAll(int perSecond, long count, Func<long, long, Task> send)
    {
        var pending = new Queue<Task>();
        var startedAt = Stopwatch.GetTimestamp();
        for (var number = 0L; number < count; number++)
        {
            var dueAt = startedAt + (number * Stopwatch.Frequency / perSecond);
            WaitUntil(dueAt);
            pending.Enqueue(send(number, dueAt));
            while (pending.TryPeek(out var oldest) && oldest.IsCompletedSuccessfully)
            {
                _ = pending.Dequeue();
            }
        }

        return Task.WhenAll(pending);
    }

    // .NET's timers count whole milliseconds, which is more than a get takes.
    private static void WaitUntil(long timestamp)
    {
        for (var now = Stopwatch.GetTimestamp(); now < timestamp; now = Stopwatch.GetTimestamp())
        {
            _ = Pause((uint)Stopwatch.GetElapsedTime(now, timestamp).TotalMicroseconds);
        }
    }

    [LibraryImport("libc", EntryPoint = "usleep")]
    private static partial int Pause(uint microseconds);
}

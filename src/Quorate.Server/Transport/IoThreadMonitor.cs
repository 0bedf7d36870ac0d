using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Quorate.Server;

/// <summary>Detects a blocked I/O thread, by sending each one a probe and checking that it has run.</summary>
/// <param name="threads">For each I/O thread, a function that queues work for it.</param>
/// <param name="logger">Where stalls are logged.</param>
/// <param name="time">Measures the time between checks.</param>
internal sealed class IoThreadMonitor(
    IEnumerable<Action<IThreadPoolWorkItem>> threads, ILogger logger, TimeProvider time)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private const int MissedChecksMin = 2;

    // The runtime assigns sockets to its I/O threads round-robin, so consecutive queues cover all of them.
    private static readonly Lazy<SocketThreadQueue[]> Queues =
        new(static () => [.. Enumerable.Range(0, CountThreads()).Select(static _ => new SocketThreadQueue())]);

    private readonly Probe[] _probes = [.. threads.Select(static queue => new Probe(queue))];
    private long _checkedAt = time.GetTimestamp();
    private long _stalls;

    public long Stalls => Interlocked.Read(ref _stalls);

    /// <summary>Creates the monitor for this process's I/O threads. Call it before opening any socket.</summary>
    public static IoThreadMonitor OfProcess(ILogger logger) => new(
        Queues.Value.Select(static queue => (Action<IThreadPoolWorkItem>)queue.Enqueue), logger, TimeProvider.System);

    public async Task RunAsync(CancellationToken stopping)
    {
        while (_probes.Length > 0)
        {
            // A periodic timer would fire twice in quick succession after a pause.
            await Task.Delay(Interval, time, stopping);
            Check();
        }
    }

    public void Check()
    {
        // If this check is late, the whole process was paused, so the I/O threads could not run either.
        var wasPaused = time.GetElapsedTime(_checkedAt) > 2 * Interval;
        _checkedAt = time.GetTimestamp();
        foreach (var probe in _probes)
        {
            var waitedMs = (long)time.GetElapsedTime(probe.SentAt).TotalMilliseconds;
            if (!probe.IsPending)
            {
                if (probe.MissedChecks >= MissedChecksMin)
                {
                    logger.IoThreadResumed(waitedMs);
                }

                probe.Send(_checkedAt);
            }
            else if (!wasPaused && ++probe.MissedChecks == MissedChecksMin)
            {
                Interlocked.Increment(ref _stalls);
                logger.IoThreadBlocked(waitedMs);
            }
        }
    }

    // Without inline completions, the I/O threads run only the runtime's own code.
    private static int CountThreads() => !SocketThreadQueue.IsInline ? 0
        : int.TryParse(
            Environment.GetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT"), CultureInfo.InvariantCulture,
            out var count) && count > 0 ? count
        : Environment.ProcessorCount;

    private sealed class Probe(Action<IThreadPoolWorkItem> queue) : IThreadPoolWorkItem
    {
        private volatile bool _isPending;

        public bool IsPending => _isPending;

        public long SentAt { get; private set; }

        public int MissedChecks { get; set; }

        public void Send(long now)
        {
            (SentAt, MissedChecks, _isPending) = (now, 0, true);
            queue(this);
        }

        public void Execute() => _isPending = false;
    }
}

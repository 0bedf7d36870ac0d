using Microsoft.Extensions.Logging;

namespace Quorate.Server;

/// <summary>
/// Supervises a node's background work. An unexpected exception is logged, counted and reported in the node's health,
/// and the work continues. A violated invariant stops the node instead. Thread-safe.
/// </summary>
internal sealed class Supervisor(ILogger logger, TimeProvider time) : IDisposable
{
    /// <summary>How long a failure shows in health, and how long its repetitions stay out of the log.</summary>
    public static readonly TimeSpan ReportTime = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Dictionary<string, long> _loggedAt = [];
    private readonly Lock _gate = new();
    private volatile Incident? _latest;
    private long _failures;

    private static event Action<string, Exception>? SharedWorkFailed;

    /// <summary>Faults when background work violates an invariant. It never completes otherwise.</summary>
    public Task Failed => _failed.Task;

    public long Failures => Interlocked.Read(ref _failures);

    /// <summary>Names the work that failed recently, if any. It has no details, because health is public.</summary>
    public string? Problem => _latest is { } latest && time.GetElapsedTime(latest.At) < ReportTime
        ? $"background task \"{latest.Name}\" failed; see the log"
        : null;

    /// <summary>Reports a failure of work that all nodes of this process share.</summary>
    public static void ReportShared(string name, Exception fault) => SharedWorkFailed?.Invoke(name, fault);

    /// <summary>Also receives the failures of shared work, until this object is disposed.</summary>
    public void IncludeSharedWork() => SharedWorkFailed += Report;

    /// <summary>Returns the system clock, with timers that report their exceptions and keep firing.</summary>
    public TimeProvider TimersFor(string name) => new SupervisedTimers(this, name);

    /// <summary>Runs a loop until it returns or the node stops, and restarts it if it throws.</summary>
    public async Task RunAsync(string name, Func<CancellationToken, Task> loop, CancellationToken stopping)
    {
        while (!await TryRunAsync(name, () => loop(stopping), stopping) && !Failed.IsCompleted)
        {
            await Task.Delay(RestartDelay, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stopping.IsCancellationRequested)
            {
                return;
            }
        }
    }

    /// <summary>Runs work once. If it throws, reports the exception and returns false.</summary>
    public async Task<bool> TryRunAsync(string name, Func<Task> work, CancellationToken stopping)
    {
        try
        {
            await work();
            return true;
        }
        catch (Exception fault)
        {
            if (!(stopping.IsCancellationRequested && fault is OperationCanceledException or ObjectDisposedException))
            {
                Report(name, fault);
            }

            return false;
        }
    }

    /// <summary>Reports an unexpected exception that the caller has caught.</summary>
    public void Report(string name, Exception fault)
    {
        Interlocked.Increment(ref _failures);
        _latest = new Incident(name, time.GetTimestamp());
        if (InvariantFaults.Find(fault) is { } violation)
        {
            logger.MustStop(violation);
            _failed.TrySetException(violation);
        }
        else if (TryClaimLogLine(name))
        {
            logger.BackgroundTaskFailed(fault, name, fault.GetType().Name, fault.Message);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => SharedWorkFailed -= Report;

    private bool TryClaimLogLine(string name)
    {
        lock (_gate)
        {
            var isDue = !_loggedAt.TryGetValue(name, out var at) || time.GetElapsedTime(at) >= ReportTime;
            _loggedAt[name] = isDue ? time.GetTimestamp() : at;
            return isDue;
        }
    }

    private sealed record Incident(string Name, long At);

    private sealed class SupervisedTimers(Supervisor supervisor, string name) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            return base.CreateTimer(Fire, state, dueTime, period);

            void Fire(object? argument)
            {
                try
                {
                    callback(argument);
                }
                catch (Exception fault)
                {
                    supervisor.Report(name, fault);
                }
            }
        }
    }
}

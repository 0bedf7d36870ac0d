using System.Runtime.ExceptionServices;
using Quorate.Server;

namespace Quorate.Simulator;

/// <summary>
/// The threads and timers of one process's service layer. Every continuation, timer and piece of scheduled work becomes
/// an event of the simulator, with a delay that the seed chooses.
/// </summary>
internal sealed class SimExecutor(SimNode node, SimRandom random) : SynchronizationContext
{
    private readonly SimProcess _process = node.Process!;
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private volatile ExceptionDispatchInfo? _fault;

    public TimeProvider Time => field ??= new Clock(this, node.Time);

    public WorkScheduler Scheduler => field ??= new Threads(this);

    /// <summary>Runs an asynchronous call in the process. An exception that it throws ends the process.</summary>
    public void Start(Func<Task> call) => Queue(() => _ = ObserveAsync(call));

    public override void Post(SendOrPostCallback d, object? state) => Queue(() => d(state));

    private async Task ObserveAsync(Func<Task> call)
    {
        try
        {
            await call();
        }
        catch (Exception fault)
        {
            _fault ??= ExceptionDispatchInfo.Capture(fault);
        }
    }

    private void Queue(Action work) => After(random.Exponential(random.Chance(0.02) ? 100_000 : 20), work);

    private void After(long delayUs, Action work)
    {
        if (Environment.CurrentManagedThreadId != _thread)
        {
            _fault = ExceptionDispatchInfo.Capture(
                new SimulatorException($"the service layer used a real thread: {Environment.StackTrace}"));
        }
        else if (_process.IsAlive)
        {
            node.Later(delayUs, () => Run(work));
        }
    }

    private void Run(Action work)
    {
        var outer = Current;
        SetSynchronizationContext(this);
        try
        {
            work();
        }
        finally
        {
            SetSynchronizationContext(outer);
        }

        // Rethrow any exception from an asynchronous call, such as a simulated crash during a disk read. It would
        // otherwise be lost in a task that is never awaited.
        _fault?.Throw();
        if (!_process.IsAlive)
        {
            throw new SimulatedCrashException();
        }
    }

    private sealed class Threads(SimExecutor executor) : WorkScheduler
    {
        public override void Queue(WorkKind kind, Action work) => executor.Queue(work);
    }

    private sealed class Clock(SimExecutor executor, SimTime time) : TimeProvider
    {
        public override long TimestampFrequency => time.TimestampFrequency;

        public override long GetTimestamp() => time.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => time.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = new Timer(executor, time, () => callback(state));
            timer.Change(dueTime, period);
            return timer;
        }
    }

    private sealed class Timer(SimExecutor executor, SimTime time, Action fire) : ITimer
    {
        private int _version;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var version = ++_version;
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                executor.After(time.ToVirtual((long)dueTime.TotalMicroseconds), () =>
                {
                    if (version == _version)
                    {
                        Change(period > TimeSpan.Zero ? period : Timeout.InfiniteTimeSpan, period);
                        fire();
                    }
                });
            }

            return true;
        }

        public void Dispose() => _version++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}

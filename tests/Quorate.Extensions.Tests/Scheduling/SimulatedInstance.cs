using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Client;

namespace Quorate.Extensions.Tests.Scheduling;

/// <summary>What a scheduler is waiting for. The simulation decides when and how each wait ends.</summary>
internal abstract record Pending
{
    private Pending()
    {
    }

    public sealed record Request(Txn Txn, TaskCompletionSource<TxnAnswer> Call) : Pending;

    public sealed record Response(TxnAnswer Answer, TaskCompletionSource<TxnAnswer> Call) : Pending;

    public sealed record Timer(DateTimeOffset DueAt, Action Fire) : Pending;

    public sealed record Run(TaskCompletionSource Job) : Pending;
}

/// <summary>One process of a <see cref="JobSimulation"/>, with its own clock and its connection to the store.</summary>
internal sealed class SimulatedInstance : TimeProvider, IKvClient
{
    private readonly JobSimulation _world;
    private readonly ScheduledJob _job;
    private volatile Pending? _pending;

    public SimulatedInstance(JobSimulation world, TimeSpan skew)
    {
        (_world, Skew) = (world, skew);
        StartedAt = GetUtcNow();
        var schedule = JobSchedule.Parse(world.Model.Schedule.Cron) with { Zone = ScheduleModel.Zone };
        _job = new ScheduledJob(world.Name, schedule, world.Model.Options, new JobStore(this, world.Name), this)
        {
            RunAsync = RunJobAsync,
            Logger = NullLogger.Instance,
            Metrics = new JobMetrics(world.Name, meters: null),
        };
    }

    public TimeSpan Skew { get; set; }

    public DateTimeOffset StartedAt { get; }

    public bool IsPaused { get; set; }

    public SimulatedTerm? Term { get; set; }

    public Pending? Pending { get => _pending; set => _pending = value; }

    public override DateTimeOffset GetUtcNow() => _world.Now + Skew;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Pending = new Pending.Timer(_world.Now + dueTime, () => callback(state));
        return System.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void Lead(SimulatedTerm term)
    {
        Term = term;
        term.Running = new JobScheduler(_job, new LeaderContext(term)).RunAsync(term.Stopping.Token);
    }

    public Task<TxnAnswer> TxnAsync(Txn txn, CancellationToken cancellationToken)
    {
        var call = new TaskCompletionSource<TxnAnswer>();
        _world.Model.OnSent(this, txn);
        Pending = new Pending.Request(txn, call);
        return call.Task;
    }

    Task<GetAnswer> IKvClient.GetAsync(KeyRange keys, GetOptions? options, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    IAsyncEnumerable<KeyValue> IKvClient.ScanAsync(
        KeyRange keys, GetOptions? options, CancellationToken cancellationToken) => throw new NotSupportedException();

    Task<PutAnswer> IKvClient.PutAsync(
        Bytes key, Bytes value, PutOptions? options, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    Task<DeleteAnswer> IKvClient.DeleteAsync(
        KeyRange keys, DeleteOptions? options, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    Task<Answer> IKvClient.CompactAsync(long revision, bool waitForSpace, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    private async Task RunJobAsync(ScheduledJobContext context, CancellationToken cancellationToken)
    {
        var job = new TaskCompletionSource();
        _world.Model.OnStarted(context);
        Pending = new Pending.Run(job);
        try
        {
            await job.Task.ConfigureAwait(false);
        }
        finally
        {
            _world.Model.OnEnded(context, isCanceled: cancellationToken.IsCancellationRequested);
        }
    }
}

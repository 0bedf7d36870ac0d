using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// The only path from a client's request to a view of the store: confirm freshness, check that the member may serve,
/// open a view, authorize against it, restrict it to the caller's keys, schedule, read.
/// See docs/adr/0037-one-read-pipeline.md.
/// </summary>
/// <param name="member">The local member.</param>
/// <param name="auth">Authorizes reads.</param>
/// <param name="attempts">Waits for a leader and retries.</param>
/// <param name="causes">Explains timeouts.</param>
/// <param name="monitor">Records the outcomes of read index requests.</param>
/// <param name="freshness">Records that a read index request has proved the local state current.</param>
/// <param name="values">Reads stored values.</param>
internal sealed class ReadPipeline(
    IHostedMember member, Authorizer auth, Attempts attempts, TimeoutCauses causes, RequestMonitor monitor,
    Freshness freshness, ValueReads values)
{
    private static readonly ReadOutcome Confirmed = new(Confirmed: true, Refused: null, LogIndex.Zero);
    private static readonly ReadOutcome Skipped = new(Confirmed: false, RefusalReason.NoLeader, LogIndex.Zero);

    /// <summary>
    /// The component for the last step of a read: it reserves memory, and reads values inline or on a disk thread.
    /// </summary>
    public ValueReads Values => values;

    /// <summary>The error that ends a long read because the node is stopping; null while it is not.</summary>
    public Failure? StopError =>
        attempts.Stopping.IsCancellationRequested ? Failures.Of(RefusalReason.ShuttingDown) : null;

    /// <summary>Runs a read through all steps.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Outcome<T>> ReadAsync<TRead, T>(TRead read, CallOptions options)
        where TRead : struct, IRead<T>
    {
        var readIndex = await RequestReadIndexAsync(options);
        var error = await ConfirmAsync(readIndex, read.Needed.FirstKeys, options);
        error ??= await attempts.WaitUntilServingAsync(options);

        // The read may have to wait for this member to catch up, or in the queue of expensive reads. No view stays open
        // during a wait. Opening a new view afterwards is safe, because it is at least as fresh.
        var hasCaughtUp = false;
        var hasWaitedInQueue = false;
        while (error is null)
        {
            var age = TRead.ReportsAge ? ReadPoint.AgeOf(member, options.Level) : null;
            if (!Open(read.Needed, options.Caller).TryGet(out var view, out error))
            {
                // A lagging follower may have denied the read because of outdated permissions. Catch up with the leader
                // and authorize again, but only once.
                if (hasCaughtUp)
                {
                    return error;
                }

                error = await auth.AuthorizeAsync(options.Caller, read.Needed);
                hasCaughtUp = true;
            }
            else if (!hasWaitedInQueue && CloseViewIfMustQueue<TRead, T>(read, view, ref options))
            {
                error = await WaitInQueueAsync(options);
                hasWaitedInQueue = true;
                options = options with { MayBuildLargeResponse = true };
            }
            else
            {
                using var owned = TRead.OwnsView ? null : view;
                if (options.IsExpensive)
                {
                    view.UseForScan();
                }

                return await read.RunAsync(new ReadContext(this, view, options, age));
            }
        }

        return error;
    }

    /// <summary>Opens an authorized view at the requested consistency level. The caller must dispose it.</summary>
    public ValueTask<Outcome<ReadView>> OpenAsync(Privilege needed, CallOptions options) =>
        ReadAsync<ViewRead, ReadView>(new(needed), options);

    /// <summary>
    /// Requests a read index, unless the read needs none. This is the first step of <see cref="ReadAsync"/>, and
    /// usually the only one that waits.
    /// </summary>
    public ValueTask<ReadOutcome> RequestReadIndexAsync(CallOptions options)
    {
        if (options.Level == ReadLevel.Stale || options.IsConfirmed)
        {
            return new(Confirmed);
        }

        // A stalled member would wait for the read index in vain.
        if (member.CheckStall() is not null)
        {
            return new(Skipped);
        }

        return attempts.FirstAsync<ReadIndexRequest, ReadOutcome>(default, options);
    }

    /// <summary>
    /// The second step: repeats a rejected read index request, and counts the read. Returns null if this member's state
    /// is now recent enough, and otherwise the error.
    /// </summary>
    public ValueTask<Failure?> ConfirmAsync(in ReadOutcome readIndex, in KeySpan keys, CallOptions options)
    {
        // An earlier read of the same call has already confirmed that the state is recent enough.
        if (options.IsConfirmed)
        {
            return default;
        }

        if (readIndex.Confirmed)
        {
            return new(RecordConfirmation(readIndex, keys, options));
        }

        return RetryReadIndexAsync(readIndex, keys, options);
    }

    /// <summary>
    /// The remaining steps for a confirmed get of one value that is in memory. Returns null if the get would wait or
    /// fail; <see cref="ReadAsync"/> must then run it with <see cref="CallOptions.IsConfirmed"/>.
    /// </summary>
    public RangeResult? TryGet(in RangeQuery query, IRangeSink sink, CallOptions options)
    {
        if (options.CallerGone.IsCancellationRequested
            || !Open(Privilege.Read(query), options.Caller).TryGet(out var view, out _))
        {
            return null;
        }

        using (view)
        {
            return ResidentGet.TryRead(view, query, sink, out _);
        }
    }

    /// <summary>
    /// Opens a view of the local state, checks the caller's permissions in it, and restricts the view to the keys that
    /// the caller may read.
    /// </summary>
    public Outcome<ReadView> Open(in Privilege needed, Caller caller)
    {
        ReadView view;
        try
        {
            view = member.OpenView();
        }
        catch (MemberRestartingException restarting)
        {
            return Failures.Of(restarting);
        }

        // The member may have been removed or replaced since the read began.
        if ((member.CheckServing() ?? Authorizer.Check(caller, needed, view)) is { } denial)
        {
            view.Dispose();
            return denial;
        }

        view.RestrictTo(Authorizer.PermissionsIn(view, caller));
        return view;
    }

    // Returns whether the read must be queued, and disposes the view if so. A read is queued if it is expensive, or if
    // it is large and many responses are still unsent.
    private static bool CloseViewIfMustQueue<TRead, T>(TRead read, ReadView view, ref CallOptions options)
        where TRead : struct, IRead<T>
    {
        // This starts as true so that the view is also disposed if the estimate throws.
        var mustQueue = true;
        try
        {
            var cost = read.EstimateCost(view, options);
            if (cost == ReadCost.Expensive)
            {
                options = options with { IsExpensive = true };
            }

            mustQueue = options.IsExpensive || (cost == ReadCost.Large && options.Unsent is { AreMany: true });
            return mustQueue;
        }
        finally
        {
            if (mustQueue)
            {
                view.Dispose();
            }
        }
    }

    private async ValueTask<Failure?> RetryReadIndexAsync(ReadOutcome first, KeySpan keys, CallOptions options)
    {
        if (member.CheckStall() is { } stall)
        {
            return stall;
        }

        var outcome = await attempts.RetryRejectedAsync(default(ReadIndexRequest), first, options);
        return RecordConfirmation(outcome, keys, options);
    }

    private Failure? RecordConfirmation(in ReadOutcome outcome, in KeySpan keys, CallOptions options)
    {
        if (outcome.Confirmed && options.Level != ReadLevel.Stale)
        {
            freshness.OnProvedCurrent(options.Deadline);
        }

        monitor.RecordRead(outcome, keys, options);
        return Failures.Of(outcome) is { } error ? causes.AddCause(error, options.Deadline.Elapsed) : null;
    }

    private async ValueTask<Failure?> WaitInQueueAsync(CallOptions options)
    {
        if (options.Unsent is { } unsent)
        {
            await attempts.UnlessStoppedAsync(unsent.TurnAsync, options.CallerGone);
        }

        if (options.IsExpensive)
        {
            await values.Scheduler.SwitchToAsync(WorkKind.Read);
        }

        return StopError;
    }

    private readonly struct ViewRead(Privilege needed) : IRead<ReadView>
    {
        public static bool OwnsView => true;

        public Privilege Needed => needed;

        public ReadCost EstimateCost(ReadView view, CallOptions options) => ReadCost.Large;

        public ValueTask<Outcome<ReadView>> RunAsync(ReadContext context) => new(context.View);
    }

    private readonly struct ReadIndexRequest : IAttempt<ReadOutcome>
    {
        public ValueTask<ReadOutcome> OnceAsync(IHostedMember member, TimeSpan timeout) =>
            member.ReadIndexAsync(timeout);

        public bool WasRejected(in ReadOutcome outcome, out RefusalReason? why)
        {
            why = outcome.Refused;
            return why is not null;
        }
    }
}

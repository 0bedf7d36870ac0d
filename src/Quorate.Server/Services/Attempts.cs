using System.Runtime.CompilerServices;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// One request to the member. It may be repeated after a refusal, since then certainly nothing was done.
/// </summary>
/// <typeparam name="TOutcome">What the member says.</typeparam>
internal interface IAttempt<TOutcome>
{
    /// <summary>Asks once.</summary>
    ValueTask<TOutcome> OnceAsync(IHostedMember member, TimeSpan timeout);

    /// <summary>Whether the outcome says that nothing was done, and why; null when a new leader dropped it.</summary>
    bool WasRefused(in TOutcome outcome, out RefusalReason? why);
}

/// <summary>
/// Waits for a leader if the caller wants that, and repeats a request that certainly did nothing. No other place does
/// either.
/// </summary>
internal sealed class Attempts(IHostedMember member, TimeProvider time, CancellationToken stopping)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LookPause = TimeSpan.FromMilliseconds(5);

    /// <summary>Says that the node stops, and whatever takes long is to end.</summary>
    public CancellationToken Stopping => stopping;

    /// <summary>Asks until it is settled, or the caller's wait is over; once for a caller that does not wait.</summary>
    public ValueTask<TOutcome> AskAsync<TAttempt, TOutcome>(TAttempt attempt, CallOptions options)
        where TAttempt : struct, IAttempt<TOutcome> => options.Wait <= TimeSpan.Zero
            ? attempt.OnceAsync(member, options.Deadline.Left)
            : AskUntilSettledAsync<TAttempt, TOutcome>(attempt, options);

    /// <summary>
    /// The same in two steps, for the most frequent calls: as a rule they await the member with nothing in between.
    /// </summary>
    public ValueTask<TOutcome> FirstAsync<TAttempt, TOutcome>(TAttempt attempt, CallOptions options)
        where TAttempt : struct, IAttempt<TOutcome> => member.Raft.Leader != NodeId.None
            ? attempt.OnceAsync(member, options.Deadline.Left)
            : AskAsync<TAttempt, TOutcome>(attempt, options);

    /// <summary>The second step, behind <see cref="FirstAsync"/>.</summary>
    public async ValueTask<TOutcome> SettleAsync<TAttempt, TOutcome>(
        TAttempt attempt, TOutcome outcome, CallOptions options)
        where TAttempt : struct, IAttempt<TOutcome>
    {
        while (attempt.WasRefused(outcome, out var why) && await MayAskAgainAsync(why, options))
        {
            outcome = await attempt.OnceAsync(member, options.Deadline.Left);
        }

        return outcome;
    }

    /// <inheritdoc cref="ServingGate.WaitUntilServingAsync"/>
    public ValueTask<Failure?> WaitUntilServingAsync(CallOptions options) =>
        member.WaitUntilServingAsync(options, stopping);

    /// <summary>Waits until a leader is known, for as long as the caller wants to.</summary>
    public async ValueTask WaitForLeaderAsync(CallOptions options)
    {
        if (options.Wait <= TimeSpan.Zero || member.NeedsNoElection())
        {
            return;
        }

        var wait = options.Wait - options.Deadline.Elapsed;
        if (wait > TimeSpan.Zero && !stopping.IsCancellationRequested)
        {
            var left = options.Deadline.Left;
            var limit = wait < left ? wait : left;
            await UnlessStoppedAsync(either => member.SeesLeaderAsync(limit, either), options.CallerGone);
        }
    }

    /// <summary>Pauses before another look at the store; false when the caller's time, or the node's, is up.</summary>
    public async ValueTask<bool> PauseAsync(CallOptions options)
    {
        await Task.Delay(LookPause, time, options.CallerGone);
        return !options.Deadline.IsOver && !stopping.IsCancellationRequested;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<TOutcome> AskUntilSettledAsync<TAttempt, TOutcome>(TAttempt attempt, CallOptions options)
        where TAttempt : struct, IAttempt<TOutcome>
    {
        await WaitForLeaderAsync(options);
        return await SettleAsync(attempt, await attempt.OnceAsync(member, options.Deadline.Left), options);
    }

    // The leader that is known here may be dead, or handing over. The pause gives the others time to elect the next
    // one.
    private async ValueTask<bool> MayAskAgainAsync(RefusalReason? refused, CallOptions options)
    {
        if (options.Wait - options.Deadline.Elapsed <= TimeSpan.Zero
            || !(MayPass(refused) || (options.WaitsForRoom && refused == RefusalReason.Overloaded)))
        {
            return false;
        }

        await UnlessStoppedAsync(either => Task.Delay(RetryPause, time, either), options.CallerGone);
        await WaitForLeaderAsync(options);
        return !stopping.IsCancellationRequested;
    }

    private static bool MayPass(RefusalReason? refused) => refused is null
        or RefusalReason.NoLeader or RefusalReason.NotLeader
        or RefusalReason.Transferring or RefusalReason.Joining

        // It rises within a few heartbeats of the first start.
        or RefusalReason.FeatureLevel;

    /// <summary>Waits for something, but not when the node stops: then the member refuses in its own words.</summary>
    public async Task UnlessStoppedAsync(Func<CancellationToken, Task> wait, CancellationToken callerGone)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(callerGone, stopping);
        try
        {
            await wait(either.Token);
        }
        catch (OperationCanceledException) when (!callerGone.IsCancellationRequested)
        {
        }
    }
}

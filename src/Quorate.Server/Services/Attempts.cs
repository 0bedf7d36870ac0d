using System.Runtime.CompilerServices;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>One request to the member. It can be retried after a rejection, which guarantees no effect.</summary>
/// <typeparam name="TOutcome">The type of the member's result.</typeparam>
internal interface IAttempt<TOutcome>
{
    /// <summary>Makes one attempt.</summary>
    ValueTask<TOutcome> OnceAsync(IHostedMember member, TimeSpan timeout);

    /// <summary>
    /// Whether the attempt definitely had no effect. The reason is null if a new leader discarded the entry.
    /// </summary>
    bool WasRejected(in TOutcome outcome, out RefusalReason? why);
}

/// <summary>
/// The only place that waits for a leader on a caller's behalf, and retries requests that definitely had no effect.
/// </summary>
internal sealed class Attempts(IHostedMember member, TimeProvider time, CancellationToken stopping)
{
    // Retries for a missing feature stop when the time left is a quarter of the time spent.
    private const int DeadlineMarginDivisor = 4;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>Cancelled when the node begins to shut down.</summary>
    public CancellationToken Stopping => stopping;

    /// <summary>
    /// Retries until there is a final outcome or the caller's wait time expires. Makes a single attempt if the wait
    /// time is zero.
    /// </summary>
    public ValueTask<TOutcome> AskAsync<TAttempt, TOutcome>(TAttempt attempt, CallOptions options)
        where TAttempt : struct, IAttempt<TOutcome> => options.Wait <= TimeSpan.Zero
            ? attempt.OnceAsync(member, options.Deadline.Left)
            : AskWithRetriesAsync<TAttempt, TOutcome>(attempt, options);

    /// <summary>
    /// Makes the first attempt. Hot paths use this and then <c>RetryRejectedAsync</c>, so that they usually await the
    /// member directly, without another async frame.
    /// </summary>
    public ValueTask<TOutcome> FirstAsync<TAttempt, TOutcome>(TAttempt attempt, CallOptions options)
        where TAttempt : struct, IAttempt<TOutcome> => member.Raft.Leader != NodeId.None
            ? attempt.OnceAsync(member, options.Deadline.Left)
            : AskAsync<TAttempt, TOutcome>(attempt, options);

    /// <summary>
    /// Takes the outcome of <see cref="FirstAsync"/>, and retries while the request had no effect and may still
    /// succeed. Returns the last outcome.
    /// </summary>
    public async ValueTask<TOutcome> RetryRejectedAsync<TAttempt, TOutcome>(
        TAttempt attempt, TOutcome outcome, CallOptions options)
        where TAttempt : struct, IAttempt<TOutcome>
    {
        while (attempt.WasRejected(outcome, out var why))
        {
            var shouldRetry = await WaitToRetryAsync(why, options);
            if (!shouldRetry)
            {
                break;
            }

            outcome = await attempt.OnceAsync(member, options.Deadline.Left);
        }

        return outcome;
    }

    /// <inheritdoc cref="ServingGate.WaitUntilServingAsync"/>
    public ValueTask<Failure?> WaitUntilServingAsync(CallOptions options) =>
        member.WaitUntilServingAsync(options, stopping);

    /// <summary>Waits until a leader is known, up to the caller's wait time.</summary>
    public async ValueTask WaitForLeaderAsync(CallOptions options)
    {
        // No election is needed if a leader is known. A sole voter with a full disk also responds without one.
        if (options.Wait <= TimeSpan.Zero || member.NeedsNoElection())
        {
            return;
        }

        // Wait limits only the time spent on finding a leader and retrying. The deadline limits the whole call.
        var wait = options.Wait - options.Deadline.Elapsed;
        if (wait > TimeSpan.Zero && !stopping.IsCancellationRequested)
        {
            var left = options.Deadline.Left;
            var limit = wait < left ? wait : left;
            await UnlessStoppedAsync(either => member.TryWaitForLeaderAsync(limit, either), options.CallerGone);
        }
    }

    /// <summary>
    /// A short delay for callers that poll the store. Returns false after the call's deadline or during shutdown.
    /// </summary>
    public async ValueTask<bool> WaitToPollAsync(CallOptions options)
    {
        await Task.Delay(PollInterval, time, options.CallerGone);
        return !options.Deadline.IsOver && !stopping.IsCancellationRequested;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<TOutcome> AskWithRetriesAsync<TAttempt, TOutcome>(TAttempt attempt, CallOptions options)
        where TAttempt : struct, IAttempt<TOutcome>
    {
        await WaitForLeaderAsync(options);
        return await RetryRejectedAsync(attempt, await attempt.OnceAsync(member, options.Deadline.Left), options);
    }

    // Returns whether to retry. It pauses before a retry to leave time for an election, because the known leader may be
    // down or transferring leadership.
    private async ValueTask<bool> WaitToRetryAsync(RefusalReason? rejected, CallOptions options)
    {
        var isRetryable = rejected == RefusalReason.Overloaded
            ? options.RetriesWhenOverloaded && options.Deadline.Left > RetryPause
            : IsTransient(rejected) && options.Wait > options.Deadline.Elapsed;
        if (!isRetryable)
        {
            return false;
        }

        // The request needs a feature that the cluster has not enabled, which can last for a whole rolling upgrade.
        // Stop retrying shortly before the deadline, so that the caller gets that error rather than a timeout with an
        // unknown outcome.
        if (rejected == RefusalReason.FeatureLevel
            && options.Deadline.Left <= options.Deadline.Elapsed / DeadlineMarginDivisor)
        {
            return false;
        }

        await UnlessStoppedAsync(either => Task.Delay(RetryPause, time, either), options.CallerGone);
        await WaitForLeaderAsync(options);
        return !stopping.IsCancellationRequested;
    }

    // A null reason means that a new leader discarded the entry.
    private static bool IsTransient(RefusalReason? rejected) => rejected is null
        or RefusalReason.NoLeader or RefusalReason.NotLeader
        or RefusalReason.Transferring or RefusalReason.Joining

        // The request uses a feature that the cluster has not enabled yet. Retry, because a new cluster enables its
        // features within a few heartbeats.
        or RefusalReason.FeatureLevel;

    /// <summary>
    /// Awaits <paramref name="wait"/>, but returns early if the node starts to shut down. Shutdown does not throw here,
    /// because the member itself rejects the request that the caller submits next.
    /// </summary>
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

using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>The outcome of a request, together with the callback (waiter) that must receive it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ICompletion
{
    /// <inheritdoc cref="IWaiter.IsBrief"/>
    bool IsBrief { get; }

    /// <summary>Delivers the outcome to the waiter.</summary>
    void Tell();
}

/// <summary>A proposal's waiter and its outcome.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ProposalCompletion(IProposalWaiter Waiter, ProposeOutcome Outcome) : ICompletion
{
    /// <inheritdoc/>
    public bool IsBrief => Waiter.IsBrief && (Outcome.Result.Pending is null || Waiter.OwnsPendingResult);

    /// <inheritdoc/>
    public void Tell()
    {
        if (Outcome.Result.Pending is not { } pending || Waiter.OwnsPendingResult)
        {
            Waiter.Completed(Outcome);
            return;
        }

        Waiter.Completed(Complete(pending));
    }

    // Reads the key-values that the write returns, such as prev_kv. If the disk read fails, the outcome is "unknown"
    // although the write was applied: a "done" outcome must carry its result, and "unknown" is always safe to report.
    private ProposeOutcome Complete(PendingResult pending)
    {
        using (pending)
        {
            try
            {
                return ProposeOutcome.Done(pending.Complete(Outcome.Result), Outcome.At);
            }
            catch (StorageException)
            {
                return ProposeOutcome.Unknown();
            }
        }
    }
}

/// <summary>A read's waiter and its outcome.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ReadCompletion(IReadWaiter Waiter, ReadOutcome Outcome) : ICompletion
{
    /// <inheritdoc/>
    public bool IsBrief => Waiter.IsBrief;

    /// <inheritdoc/>
    public void Tell() => Waiter.Completed(Outcome);
}

/// <summary>
/// Completes an infrequent request that has its own outcome type: a membership change, leadership transfer, election or
/// identity change.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct AnswerCompletion(Action Answer) : ICompletion
{
    /// <inheritdoc/>
    public bool IsBrief => false;

    /// <inheritdoc/>
    public void Tell() => Answer();
}

/// <summary>
/// Decides which thread runs the callbacks (waiters) of completed requests. The simulator runs them inline, and
/// production batches them into a few thread pool work items.
/// </summary>
public interface ICompletionDispatcher
{
    /// <summary>
    /// Delivers each outcome to its waiter. The dispatcher may keep the given list, so the caller must use the returned
    /// empty list for the next batch.
    /// </summary>
    List<T> Tell<T>(List<T> completions)
        where T : struct, ICompletion;

    /// <summary>Dispatches an action in the same way as completions, after those that are already queued.</summary>
    void Defer(Action work) => work();
}

/// <summary>Completes waiters on the calling thread, in order.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class InlineCompletions : ICompletionDispatcher
{
    /// <inheritdoc/>
    public List<T> Tell<T>(List<T> completions)
        where T : struct, ICompletion
    {
        foreach (var completion in completions)
        {
            completion.Tell();
        }

        completions.Clear();
        return completions;
    }
}

using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>Somebody who waits, and what is to be told.</summary>
public interface ICompletion
{
    /// <inheritdoc cref="IWaiter.IsBrief"/>
    bool IsBrief { get; }

    /// <summary>Tells it.</summary>
    void Tell();
}

/// <summary>A proposal's waiter and what it is to be told.</summary>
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

    // The write is done. But no outcome says so without a result, and "unknown" is never wrong.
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

/// <summary>A read's waiter and what it is to be told.</summary>
public readonly record struct ReadCompletion(IReadWaiter Waiter, ReadOutcome Outcome) : ICompletion
{
    /// <inheritdoc/>
    public bool IsBrief => Waiter.IsBrief;

    /// <inheritdoc/>
    public void Tell() => Waiter.Completed(Outcome);
}

/// <summary>
/// What is rarely asked for: a change of the members, a transfer, an election, a leave. Each has its own words for what
/// became of it.
/// </summary>
public readonly record struct AnswerCompletion(Action Answer) : ICompletion
{
    /// <inheritdoc/>
    public bool IsBrief => false;

    /// <inheritdoc/>
    public void Tell() => Answer();
}

/// <summary>Where waiters are told: at once in the simulator, in a few pool items in production.</summary>
public interface ICompletionDispatcher
{
    /// <summary>Tells all of them and returns an empty list to gather into; the one given may be kept.</summary>
    List<T> Tell<T>(List<T> completions)
        where T : struct, ICompletion;

    /// <summary>Does something where waiters are told, behind all that is to be done there already.</summary>
    void Defer(Action work) => work();
}

/// <summary>Tells waiters on the calling thread, in order.</summary>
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

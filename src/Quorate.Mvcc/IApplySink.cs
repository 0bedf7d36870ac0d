namespace Quorate.Mvcc;

/// <summary>Receives the results of applied entries.</summary>
public interface IApplySink
{
    /// <summary>
    /// Receives the result of an entry that requested it. It is called in entry order, inside
    /// <see cref="StateMachine.ApplyBatch"/> and before readers can see the changes, so wake waiters only after that
    /// method has returned.
    /// </summary>
    /// <param name="ordinal">The entry's place in the batch, from 0.</param>
    /// <param name="result">The result, which the sink may keep.</param>
    void Completed(int ordinal, ApplyResult result);

    /// <summary>
    /// Called for every transaction commit, successful or not and with or without a waiter, for statistics.
    /// </summary>
    /// <param name="label">The transaction's label.</param>
    /// <param name="result">The commit's result.</param>
    /// <param name="hasWritten">Whether the commit created the result's revision.</param>
    void CommitJudged(string label, in ApplyResult result, bool hasWritten)
    {
    }
}

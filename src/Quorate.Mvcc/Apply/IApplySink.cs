namespace Quorate.Mvcc;

/// <summary>Receives the results of applied entries.</summary>
public interface IApplySink
{
    /// <summary>
    /// Receives an entry's result, if one was requested. It is called in log order from inside
    /// <see cref="StateMachine.ApplyBatch"/>, before readers can see the changes. Do not wake waiting callers until
    /// <c>ApplyBatch</c> has returned.
    /// </summary>
    /// <param name="ordinal">The entry's place in the batch, from 0.</param>
    /// <param name="result">The result, which the sink may keep.</param>
    void Completed(int ordinal, ApplyResult result);

    /// <summary>
    /// Reports a transaction commit for statistics, even if it failed or no caller is waiting for its result.
    /// </summary>
    /// <param name="label">The transaction's label.</param>
    /// <param name="result">The commit's result.</param>
    /// <param name="hasWritten">Whether the commit created the result's revision.</param>
    void CommitJudged(string label, in ApplyResult result, bool hasWritten)
    {
    }
}

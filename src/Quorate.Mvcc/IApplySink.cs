namespace Quorate.Mvcc;

/// <summary>Takes the results of applied entries.</summary>
public interface IApplySink
{
    /// <summary>
    /// Tells the result of one entry that wanted it. Called in the order of the entries, inside
    /// <see cref="StateMachine.ApplyBatch"/> and before its root is published: wake waiters only when the batch has
    /// returned.
    /// </summary>
    /// <param name="ordinal">The entry's place in the batch, from 0.</param>
    /// <param name="result">What came of it; everything in it may be kept.</param>
    void Completed(int ordinal, ApplyResult result);

    /// <summary>Tells of every commit that was judged, whoever waits for it; for statistics.</summary>
    /// <param name="label">The transaction's label.</param>
    /// <param name="result">What came of it.</param>
    /// <param name="hasWritten">Whether the result's revision is its own.</param>
    void CommitJudged(string label, in ApplyResult result, bool hasWritten)
    {
    }
}

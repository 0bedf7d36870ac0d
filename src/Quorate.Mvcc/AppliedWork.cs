namespace Quorate.Mvcc;

/// <summary>
/// Counts the operations that a state machine has applied since it was created or loaded, for metrics. It is not
/// replicated. The writer counts, and any thread may read.
/// </summary>
public sealed class AppliedWork
{
    /// <summary>Keys written, within transactions too.</summary>
    public long Puts { get; internal set; }

    /// <summary>Deletes of a key or a range, whether or not they found one.</summary>
    public long Deletes { get; internal set; }

    /// <summary>The etcd-style transactions that went through the log.</summary>
    public long Txns { get; internal set; }
}

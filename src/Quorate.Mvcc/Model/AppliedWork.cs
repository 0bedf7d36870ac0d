namespace Quorate.Mvcc;

/// <summary>
/// Counts the operations that a state machine has applied since it was created or loaded, for metrics. It is not
/// replicated. Only the thread that applies commands updates the counters; any thread may read them.
/// </summary>
public sealed class AppliedWork
{
    /// <summary>The number of keys written, including those written in transactions.</summary>
    public long Puts { get; internal set; }

    /// <summary>The number of delete operations, including those that matched no key.</summary>
    public long Deletes { get; internal set; }

    /// <summary>The etcd-style transactions that went through the log.</summary>
    public long Txns { get; internal set; }

    /// <summary>The pins and reservations that members have released before their time limit.</summary>
    internal long RevokedClaims { get; set; }
}

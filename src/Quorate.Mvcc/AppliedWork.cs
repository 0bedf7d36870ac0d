namespace Quorate.Mvcc;

/// <summary>
/// What one state machine has done since it was made or loaded, for metrics. It is no part of the state: members differ
/// in it. The writer counts, and any thread may read.
/// </summary>
public sealed class AppliedWork
{
    /// <summary>Keys written, within transactions too.</summary>
    public long Puts { get; internal set; }

    /// <summary>Deletes of a key or a range, whether or not they found one.</summary>
    public long Deletes { get; internal set; }

    /// <summary>Transactions of etcd's kind that went through the log.</summary>
    public long Txns { get; internal set; }
}

namespace Quorate.Client;

/// <summary>
/// How fresh the reads of a transaction are. At every level it reads one immutable state. All levels but
/// <see cref="Linearizable"/> are read-only, and begin without a majority.
/// </summary>
public enum Isolation
{
    /// <summary>Sees everything that was acknowledged before it began. Also called serializable.</summary>
    Linearizable = 0,

    /// <summary>
    /// Sees the member's whole log, committed or not; its commit waits until that is committed, and fails if it never
    /// will be. Also called repeatable read.
    /// </summary>
    Eventual = 1,

    /// <summary>Sees what the member has applied. Also called read committed.</summary>
    EventualCommitted = 2,

    /// <summary>Sees the member's whole log, which may never be committed. Also called read uncommitted.</summary>
    Uncommitted = 3,

    /// <summary>
    /// Sees what the member has applied if that is within <see cref="TransactionOptions.MaxAge"/>; otherwise it is
    /// served as <see cref="Linearizable"/>.
    /// </summary>
    BoundedStaleness = 4,
}

namespace Quorate.Server.Services;

/// <summary>How fresh the reads of a transaction are. The numbers are those of the gRPC service.</summary>
internal enum IsolationLevel
{
    /// <summary>Reads everything that was acknowledged before the transaction began.</summary>
    Linearizable = 0,

    /// <summary>
    /// Sees every entry in this member's log, committed or not. The transaction completes only after those entries are
    /// committed.
    /// </summary>
    Eventual = 1,

    /// <summary>Reads what this member has applied.</summary>
    EventualCommitted = 2,

    /// <summary>Sees every entry in this member's log, including entries that may never be committed.</summary>
    Uncommitted = 3,

    /// <summary>Reads what this member has applied, if that is known to be recent enough.</summary>
    BoundedStaleness = 4,
}

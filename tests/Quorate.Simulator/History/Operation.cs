using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>What a client asked.</summary>
internal enum OperationKind
{
    Put,
    MultiPut,
    Txn,
    Delete,
    Read,
    StaleRead,
    Compact,
    Add,
    LeaseGrant,
    LeaseRenew,
    LeaseRevoke,
    Keyless,
}

/// <summary>One key with its value, as a client wrote or saw it.</summary>
internal readonly record struct Pair(string Key, string Value, long CreateRevision, long ModRevision, long Version)
{
    public Pair(string key, string value)
        : this(key, value, 0, 0, 0)
    {
    }

    /// <summary>The lease that it hangs on; 0 for none.</summary>
    public long Lease { get; init; }

    public override string ToString() =>
        $"{Key}={Value}({CreateRevision},{ModRevision},{Version}{(Lease == 0 ? "" : $",lease {Lease}")})";
}

/// <summary>One condition of a transaction: what a key must be like.</summary>
internal readonly record struct Guard(
    string Key, CompareTarget Target, CompareRelation Relation, long Number, string Value)
{
    public override string ToString() =>
        $"{Key}.{Target} {Relation} {(Target == CompareTarget.Value ? Value : Number)}";
}

/// <summary>One request of one client, from its call to its answer.</summary>
internal sealed record Operation
{
    public required int Id { get; init; }

    public required int Client { get; init; }

    /// <summary>The node that was asked.</summary>
    public required int Node { get; init; }

    public required OperationKind Kind { get; init; }

    public required long InvokedUs { get; init; }

    /// <summary>Put and MultiPut: what is written. Txn: what is written if all guards hold.</summary>
    public IReadOnlyList<Pair> Writes { get; init; } = [];

    /// <summary>Txn: what must hold.</summary>
    public IReadOnlyList<Guard> Guards { get; init; } = [];

    /// <summary>Txn: what is written otherwise.</summary>
    public IReadOnlyList<Pair> Otherwise { get; init; } = [];

    /// <summary>Delete and reads, also in a transaction: from this key, included.</summary>
    public string Low { get; init; } = "";

    /// <summary>Delete and reads, also in a transaction: up to this key, not included.</summary>
    public string High { get; init; } = "";

    /// <summary>
    /// Compact: the revision. Reads: the revision asked for, 0 for the newest. Txn: the revision of a read in it, 0 for
    /// no read.
    /// </summary>
    public long AtRevision { get; init; }

    /// <summary>
    /// Put and MultiPut: the lease that the keys hang on, 0 for none. What is asked of a lease: its id.
    /// </summary>
    public long Lease { get; init; }

    /// <summary>LeaseRenew, as read from the log: the entry, if it is a batch.</summary>
    public LeaseRenewBatchCommand? Batch { get; init; }

    /// <summary>LeaseGrant: how many seconds it lives without being renewed.</summary>
    public long TimeToLive { get; init; }

    /// <summary>LeaseRevoke: only if it was last renewed at this place in the log; 0 in any case.</summary>
    public ulong RenewedAt { get; init; }

    /// <summary>Keyless: a command that changes no key and no lease, whatever its result.</summary>
    public byte[]? Command { get; init; }

    public OperationOutcome Outcome { get; set; }

    public long ReturnedUs { get; set; }

    /// <summary>Writes that are done: the place in the log.</summary>
    public ulong Index { get; set; }

    /// <summary>The revision that the answer speaks of.</summary>
    public long Revision { get; set; }

    /// <summary>Delete: how many keys went.</summary>
    public long Deleted { get; set; }

    /// <summary>Txn: whether the client was told that the guards hold.</summary>
    public bool Succeeded { get; set; }

    /// <summary>Reads, also in a transaction: what was seen.</summary>
    public IReadOnlyList<Pair> Seen { get; set; } = [];

    /// <summary>Reads: why nothing was seen.</summary>
    public ReadError ReadError { get; set; }

    /// <summary>The state machine said no (compaction of the future, or of what is gone already).</summary>
    public bool IsRejected { get; set; }

    /// <summary>The highest place in the log that any client had been told of when this was called.</summary>
    public ulong IndexFloor { get; set; }

    /// <summary>
    /// The highest revision that any client had been told of when this was called; for a read, by answers that are
    /// never stale.
    /// </summary>
    public long RevisionFloor { get; set; }

    public bool IsWrite => Kind is not (OperationKind.Read or OperationKind.StaleRead);

    public override string ToString()
    {
        var what = Kind switch
        {
            OperationKind.Put or OperationKind.MultiPut => string.Join(' ', Writes.Select(w => $"{w.Key}={w.Value}")),
            OperationKind.Txn =>
                $"{string.Join(" and ", Guards)} ? {string.Join(' ', Writes)} : {string.Join(' ', Otherwise)}",
            OperationKind.Compact => $"{AtRevision}",
            OperationKind.Add => "",
            OperationKind.Keyless => Convert.ToHexString(Command!),
            OperationKind.LeaseGrant => $"lease {Lease} of {TimeToLive} s",
            OperationKind.LeaseRenew or OperationKind.LeaseRevoke => $"lease {Lease}",
            _ => $"[{Low}, {High.Replace('\0', '~')})",
        };
        return $"#{Id} c{Client + 1} n{Node + 1} {Kind} {what} {Outcome} index={Index} revision={Revision} "
            + $"[{InvokedUs}..{ReturnedUs}us]";
    }
}

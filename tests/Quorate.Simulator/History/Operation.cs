using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>The type of a client request.</summary>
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

    /// <summary>The attached lease; 0 for none.</summary>
    public long Lease { get; init; }

    public override string ToString() =>
        $"{Key}={Value}({CreateRevision},{ModRevision},{Version}{(Lease == 0 ? "" : $",lease {Lease}")})";
}

/// <summary>One comparison in a transaction.</summary>
internal readonly record struct Guard(
    string Key, CompareTarget Target, CompareRelation Relation, long Number, string Value)
{
    public override string ToString() =>
        $"{Key}.{Target} {Relation} {(Target == CompareTarget.Value ? Value : Number)}";
}

/// <summary>One client request and its response.</summary>
internal sealed record Operation
{
    public required int Id { get; init; }

    public required int Client { get; init; }

    /// <summary>The node that was asked.</summary>
    public required int Node { get; init; }

    public required OperationKind Kind { get; init; }

    public required long InvokedUs { get; init; }

    /// <summary>
    /// The pairs that a <c>Put</c> or <c>MultiPut</c> writes. For a transaction, the pairs to write if all comparisons
    /// are true.
    /// </summary>
    public IReadOnlyList<Pair> Writes { get; init; } = [];

    /// <summary>For a transaction, the comparisons that must all be true for it to succeed.</summary>
    public IReadOnlyList<Guard> Guards { get; init; } = [];

    /// <summary>For a transaction, the pairs to write if any comparison fails.</summary>
    public IReadOnlyList<Pair> Otherwise { get; init; } = [];

    /// <summary>The inclusive start of the key range to read or delete, alone or within a transaction.</summary>
    public string Low { get; init; } = "";

    /// <summary>The exclusive end of the key range to read or delete, alone or within a transaction.</summary>
    public string High { get; init; } = "";

    /// <summary>
    /// For a compaction, the revision to compact to. For a read, the revision to read at, or 0 for the newest. For a
    /// transaction, the revision at which it reads, or 0 if it contains no read.
    /// </summary>
    public long AtRevision { get; init; }

    /// <summary>Put and MultiPut: the lease to attach, or 0. Lease operations: the lease ID.</summary>
    public long Lease { get; init; }

    /// <summary>The batch command in the log that this lease renewal was decoded from; otherwise null.</summary>
    public LeaseRenewBatchCommand? Batch { get; init; }

    /// <summary>LeaseGrant: the TTL in seconds.</summary>
    public long TimeToLive { get; init; }

    /// <summary>
    /// For a lease revocation: revoke only if the lease was last renewed at this log index. 0 revokes unconditionally.
    /// </summary>
    public ulong RenewedAt { get; init; }

    /// <summary>
    /// For a <c>Keyless</c> operation, the encoded command. It changes no key or lease, whatever its result.
    /// </summary>
    public byte[]? Command { get; init; }

    public OperationOutcome Outcome { get; set; }

    public long ReturnedUs { get; set; }

    /// <summary>Successful writes: the log index.</summary>
    public ulong Index { get; set; }

    /// <summary>The revision in the response.</summary>
    public long Revision { get; set; }

    /// <summary>Delete: the number of deleted keys.</summary>
    public long Deleted { get; set; }

    /// <summary>For a transaction, whether the response reported that all comparisons were true.</summary>
    public bool Succeeded { get; set; }

    /// <summary>The pairs that a read returned, alone or within a transaction.</summary>
    public IReadOnlyList<Pair> Seen { get; set; } = [];

    /// <summary>Reads: the error, if any.</summary>
    public ReadError ReadError { get; set; }

    /// <summary>
    /// Whether the state machine rejected the request, such as a compaction at a future or compacted revision.
    /// </summary>
    public bool IsRejected { get; set; }

    /// <summary>The highest log index returned to any client before this operation began.</summary>
    public ulong IndexFloor { get; set; }

    /// <summary>
    /// The highest revision returned to any client before this operation began. If this operation is a read, earlier
    /// responses that were allowed to be stale do not count toward this maximum.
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

namespace Quorate.Mvcc;

/// <summary>The result of applying one committed entry. For a plain put it allocates nothing.</summary>
public readonly struct ApplyResult
{
    // A result is copied many times on its way to the client. The fields that a plain put does not need are in a
    // separate object, to keep the struct small.
    private readonly Details? _details;

    /// <summary>Why the command failed, or <see cref="ApplyError.None"/>.</summary>
    public ApplyError Error { get; init; }

    /// <summary>The store's revision right after the entry.</summary>
    public Revision Revision { get; init; }

    /// <summary>How many keys a delete range deleted.</summary>
    public long Deleted { get; init; }

    /// <summary>The key-values before the change, if the command requested them. A put has at most one.</summary>
    public IReadOnlyList<KeyValue> PrevKvs { get => Rest.PrevKvs; init => _details = Rest with { PrevKvs = value }; }

    /// <summary>The lease that was granted or renewed.</summary>
    public Lease Lease { get => Rest.Lease; init => _details = Rest with { Lease = value }; }

    /// <summary>The outcome of a transaction; null for any other command.</summary>
    public TxnResult? Txn { get => Rest.Txn; init => _details = value == Txn ? _details : Rest with { Txn = value }; }

    /// <summary>For <see cref="ApplyError.Conflict"/>, the change that invalidated the reads.</summary>
    public Conflict? Conflict { get => Rest.Conflict; init => _details = Rest with { Conflict = value }; }

    /// <summary>The active compaction pins and key reservations, if one of them blocked the command.</summary>
    public ClaimTable? Claims
    {
        get => Rest.Claims;
        init => _details = value == Claims ? _details : Rest with { Claims = value };
    }

    /// <summary>
    /// Whether the command was a duplicate and was not applied again. Only the error, the revision and the number of
    /// deleted keys are set, with their original values.
    /// </summary>
    public bool IsReplayed { get; init; }

    /// <summary>The log index of an <see cref="AuthCommand"/>; 0 for other commands.</summary>
    internal ulong Index { get => Rest.Index; init => _details = Rest with { Index = value }; }

    /// <summary>For a batch of renewals, the lease for each requested id. A missing lease has id 0.</summary>
    internal Lease[]? Renewed { get => Rest.Renewed; init => _details = Rest with { Renewed = value }; }

    /// <summary>
    /// The reads that must still run to fill in <see cref="Txn"/> or <see cref="PrevKvs"/>. Until then, those
    /// properties are not set.
    /// </summary>
    internal PendingResult? Pending
    {
        get => Rest.Pending;
        init => _details = value == Pending ? _details : Rest with { Pending = value };
    }

    /// <summary>
    /// For <see cref="ApplyError.LimitExceeded"/>, the policy limit that the write would have exceeded. It is set even
    /// if the write was a duplicate (see <c>IsReplayed</c>).
    /// </summary>
    internal ExceededLimit? Exceeded
    {
        get => Rest.Exceeded;
        init => _details = value == Exceeded ? _details : Rest with { Exceeded = value };
    }

    private Details Rest => _details ?? Details.None;

    /// <inheritdoc/>
    public override string ToString() =>
        Error == ApplyError.None ? $"revision {Revision}" : $"{Error} at revision {Revision}";

    internal static ApplyResult Of(ExceededLimit limit) => new() { Error = ApplyError.LimitExceeded, Exceeded = limit };

    private sealed record Details
    {
        public static readonly Details None = new();

        public IReadOnlyList<KeyValue> PrevKvs { get; init; } = [];

        public Lease Lease { get; init; }

        public TxnResult? Txn { get; init; }

        public Conflict? Conflict { get; init; }

        public ClaimTable? Claims { get; init; }

        public ulong Index { get; init; }

        public Lease[]? Renewed { get; init; }

        public PendingResult? Pending { get; init; }

        public ExceededLimit? Exceeded { get; init; }
    }
}

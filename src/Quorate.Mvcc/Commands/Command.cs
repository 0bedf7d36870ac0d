namespace Quorate.Mvcc;

/// <summary>
/// One change of the replicated state, as proposed and as applied. All subtypes are defined in this assembly. The
/// encoding is described in docs/format/commands.md.
/// </summary>
public abstract record Command
{
    private protected Command()
    {
    }
}

/// <summary>Writes one key.</summary>
/// <param name="Key">The key; never empty.</param>
/// <param name="Value">The value.</param>
/// <param name="Lease">The lease to attach the key to; 0 for none.</param>
/// <param name="IgnoreValue">Keep the value; the key must exist.</param>
/// <param name="IgnoreLease">Keep the lease; the key must exist.</param>
/// <param name="PrevKv">Return the previous key-value.</param>
public sealed record PutCommand(
    ReadOnlyMemory<byte> Key,
    ReadOnlyMemory<byte> Value,
    long Lease = 0,
    bool IgnoreValue = false,
    bool IgnoreLease = false,
    bool PrevKv = false) : Command;

/// <summary>Deletes one key or a range of keys; deleting nothing is no change.</summary>
/// <param name="Key">The key, or the first key of the range; never empty.</param>
/// <param name="RangeEnd">The end of the range; see <see cref="KeyRange"/>.</param>
/// <param name="PrevKv">Return the deleted key-values.</param>
public sealed record DeleteRangeCommand(
    ReadOnlyMemory<byte> Key,
    ReadOnlyMemory<byte> RangeEnd = default,
    bool PrevKv = false) : Command;

/// <summary>Runs one of two lists of operations in one revision, depending on whether all compares hold.</summary>
/// <param name="Compares">The conditions, all evaluated against the state before the transaction.</param>
/// <param name="Success">What to do when all hold.</param>
/// <param name="Failure">What to do otherwise.</param>
public sealed record TxnCommand(
    IReadOnlyList<TxnCompare> Compares,
    IReadOnlyList<TxnOperation> Success,
    IReadOnlyList<TxnOperation> Failure) : Command
{
    /// <summary>Whether both branches only read, so that a read view can serve the transaction.</summary>
    public bool OnlyReads() => Success.All(IsRange) && Failure.All(IsRange);

    // As in etcd, a nested transaction never counts as read-only, whatever it contains.
    private static bool IsRange(TxnOperation operation) => operation is TxnOperation.Range;
}

/// <summary>
/// Commits an optimistic transaction. If nothing that it read has changed and its conditions hold, its removes, puts
/// and adjustments are applied in that order, in one revision.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CommitCommand : Command
{
    /// <summary>
    /// Set only when a commit is retried: a revision that the store had reached before the first attempt. The store
    /// deduplicates retries by request id, but evicts old ids when its table is full. This revision tells it whether
    /// the first attempt's id may have been evicted. If so, it rejects the retry.
    /// </summary>
    public Revision FirstTriedAfter { get; init; }

    /// <summary>The revision at which the transaction read. Ignored if it has no reads.</summary>
    public Revision Base { get; init; }

    /// <summary>
    /// The id of the committing transaction; 0 for none. The commit may write the keys that this transaction has
    /// reserved, and releases its reservation and compaction pin.
    /// </summary>
    public ulong TransactionId { get; init; }

    /// <summary>The transaction's name in conflict reports.</summary>
    public string Label { get; init; } = "";

    /// <summary>The keys and ranges that the transaction read, including absent keys and gaps.</summary>
    public IReadOnlyList<KeySpan> Reads { get; init; } = [];

    /// <summary>The conditions that the state must meet before the commit.</summary>
    public IReadOnlyList<TxnCompare> Conditions { get; init; } = [];

    /// <summary>The keys and ranges to delete.</summary>
    public IReadOnlyList<KeySpan> Removes { get; init; } = [];

    /// <summary>
    /// The puts to apply. Each has only a key, a value and a lease. If a key is put twice, the later put wins.
    /// </summary>
    public IReadOnlyList<PutCommand> Puts { get; init; } = [];

    /// <summary>The amounts to add to counters.</summary>
    public IReadOnlyList<Adjustment> Adjusts { get; init; } = [];

    internal IEnumerable<KeySpan> WrittenSpans() => Removes
        .Concat(Puts.Select(static put => new KeySpan(put.Key)))
        .Concat(Adjusts.Select(static adjust => new KeySpan(adjust.Key)));

    internal IEnumerable<KeySpan> TouchedSpans() => WrittenSpans()
        .Concat(Reads)
        .Concat(Conditions.Select(static condition => new KeySpan(condition.Key, condition.RangeEnd)));
}

/// <summary>
/// For a limited time, reserves key ranges against other writers, or keeps a revision from being compacted (a pin).
/// </summary>
/// <param name="TransactionId">The claiming transaction; not 0.</param>
/// <param name="Revision">
/// The revision that the transaction reads, or 0 for the store's revision when this command is applied.
/// </param>
/// <param name="TimeToLiveMs">The time after which the leader releases the claim.</param>
/// <param name="Label">The transaction's name.</param>
/// <param name="Spans">The key ranges to reserve; empty to pin the revision instead.</param>
public sealed record ClaimCommand(
    ulong TransactionId, Revision Revision, long TimeToLiveMs, string Label, IReadOnlyList<KeySpan> Spans) : Command
{
    /// <summary>Whether this command protects a revision from compaction, rather than reserving keys.</summary>
    public bool IsPin => Spans.Count == 0;
}

/// <summary>
/// Releases a transaction's claims: the keys that it has reserved, and the revision that it protects from compaction.
/// </summary>
/// <param name="TransactionId">The transaction.</param>
/// <param name="GrantedAt">Releases only the claim granted at this log index; 0 releases all.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReleaseCommand(ulong TransactionId, ulong GrantedAt = 0) : Command;

/// <summary>Removes old request ids from the table that deduplicates retries.</summary>
/// <param name="UpTo">The log index of the last request to forget.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ForgetCommand(ulong UpTo) : Command;

/// <summary>Discards the history below a revision; the revision itself stays readable.</summary>
/// <param name="Revision">
/// The revision, or null for the current one at apply. 0 discards nothing, and is accepted only as the first
/// compaction.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CompactCommand(long? Revision = null) : Command;

/// <summary>Publishes a member's name and client URLs.</summary>
/// <param name="MemberId">The member.</param>
/// <param name="Name">Its name.</param>
/// <param name="ClientUrls">Where clients reach it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MemberPublishCommand(
    ulong MemberId,
    string Name,
    IReadOnlyList<string> ClientUrls) : Command;

/// <summary>Raises the cluster's feature level, which every member must already support.</summary>
/// <param name="Level">The new level. It is ignored unless it is higher than the current one.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FeatureLevelCommand(uint Level) : Command;

/// <summary>Enables or cancels a downgrade, which members then show in their status.</summary>
/// <param name="IsEnabled">Whether a downgrade is enabled from now on.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DowngradeCommand(bool IsEnabled) : Command;

/// <summary>Grants a lease. An existing lease with that id is left unchanged.</summary>
/// <param name="Id">Its id; not 0.</param>
/// <param name="TimeToLive">How long it lives without being renewed, in seconds; at least 1.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LeaseGrantCommand(long Id, long TimeToLive) : Command;

/// <summary>Restarts a lease's time to live.</summary>
/// <param name="Id">The lease.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LeaseRenewCommand(long Id) : Command;

/// <summary>Revokes a lease and deletes all keys attached to it, in one revision.</summary>
/// <param name="Id">The lease.</param>
/// <param name="RenewedAt">
/// Revokes only if the lease was last renewed at this log index; 0 revokes unconditionally.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LeaseRevokeCommand(long Id, ulong RenewedAt = 0) : Command;

/// <summary>Raises or disarms an alarm. Puts are rejected while a NOSPACE alarm is active.</summary>
/// <param name="Alarm">The alarm.</param>
/// <param name="IsRaised">True to raise the alarm, false to disarm it.</param>
/// <param name="ClearsItself">
/// True if the cluster issued this command itself, because a condition that it monitors began or ended. Such a command
/// affects only alarms that were also raised automatically.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AlarmCommand(Alarm Alarm, bool IsRaised, bool ClearsItself = false) : Command;

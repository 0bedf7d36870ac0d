using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// The log of one Raft group: its entries, term and vote, in the segments that all groups of the process share. Made
/// by <see cref="Wal.OpenGroup"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GroupLog
{
    private readonly PartPlan _plan;
    private WriteId _upTo;

    internal GroupLog(GroupId id, WalRecovered recovered, LogStore store)
    {
        _plan = new PartPlan(this);
        Id = id;
        Recovered = recovered;
        Store = store;
        HardState = recovered.HardState;
    }

    /// <summary>The group.</summary>
    public GroupId Id { get; }

    /// <summary>The group's state as recovered at startup.</summary>
    public WalRecovered Recovered { get; }

    /// <summary>Reads the group's durable entries.</summary>
    public LogStore Store { get; }

    /// <summary>
    /// The commit index to record in a WAL frame that has no <see cref="WalBatch"/> to supply one. An example is the
    /// empty frame that is written when the log becomes idle.
    /// </summary>
    public LogIndex CommitHint { get; set; }

    /// <summary>Term and vote in the newest frame.</summary>
    internal HardState HardState { get; private set; }

    /// <summary>
    /// Marks the entries up to this index as covered by a durable snapshot. Segments that no group needs can then be
    /// removed.
    /// </summary>
    public void TrimPrefix(LogIndex upTo) => Store.Trim(upTo);

    /// <summary>For example, <c>g0 t3 vote=n1</c>.</summary>
    public override string ToString() => $"{Id} {HardState}";

    /// <summary>
    /// Adds this Raft group's records to the WAL frame being built. A frame has one part per group; the result
    /// describes this group's part.
    /// </summary>
    internal PartPlan Plan(WalBatch? batch, FrameBuilder builder)
    {
        Invariant.Holds(
            batch is null || batch.UpTo > _upTo, $"write {batch!.UpTo} reaches the WAL after write {_upTo}");
        var marker = batch?.Install is { } snapshot ? new InstallMarker(snapshot, batch.KeepSuffix) : null;
        var before = builder.RecordBytes;
        builder.Add(Id, marker, batch);

        var mark = Store.Last;
        var partBase = BaseOf(batch, marker, mark);
        var last = batch is { Count: > 0 } ? batch.Headers[^1].Id : partBase;
        _plan.Part = new FramePart
        {
            Group = Id,
            RecordBytes = builder.RecordBytes - before,
            Mark = mark,
            HardState = batch?.HardState ?? HardState,
            CommitHint = LogIndex.Min(batch?.CommitHint ?? CommitHint, last.Index),
            Base = partBase,
        };
        _plan.Marker = marker;
        _plan.UpTo = batch?.UpTo ?? WriteId.None;
        _plan.Last = last;
        _plan.ChangesHardState = _plan.Part.HardState != HardState;
        return _plan;
    }

    /// <summary>
    /// Called once the WAL frame prepared by <c>Plan</c> has been built. Remembers the frame's term, vote and write id.
    /// </summary>
    internal void OnFrameBuilt()
    {
        HardState = _plan.Part.HardState;
        _upTo = _plan.UpTo > _upTo ? _plan.UpTo : _upTo;
    }

    /// <summary>
    /// Returns the id of the log entry that precedes the batch's first entry. If there are no entries to write, returns
    /// the id at which the log ends, after any snapshot in <c>marker</c> is installed.
    /// </summary>
    private EntryId BaseOf(WalBatch? batch, InstallMarker? marker, EntryId mark)
    {
        var snapshot = marker?.Metadata.Last;
        if (batch is not { Count: > 0 })
        {
            if (marker is null)
            {
                // `mark` is the last entry that was durable before this frame.
                return mark;
            }

            // The entries after a snapshot survive only if the log contains the snapshot's last entry.
            var keepsLogEnd = marker.KeepSuffix && ContainsEntry(marker.Metadata.Last);
            return keepsLogEnd ? mark : marker.Metadata.Last;
        }

        var index = batch.Headers[0].Id.Index.Previous;

        // The snapshot is installed by this same frame, so the store may not have its last entry.
        if (index == snapshot?.Index)
        {
            return snapshot.Value;
        }

        Invariant.Holds(
            Store.TryGetTerm(index, out var term),
            $"entry {batch.Headers[0].Id} is written, but the WAL ends at {Store.Last}");
        return new EntryId(term, index);
    }

    private bool ContainsEntry(EntryId id) => Store.TryGetTerm(id.Index, out var term) && term == id.Term;
}

using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// One or more log writes of a Raft group, merged into the next WAL frame. A new record replaces the records at or
/// above its index. An install marker, which records a snapshot installation, discards the records that the snapshot
/// covers. A batch therefore holds at most one marker, then consecutive records. It is reused after
/// <see cref="Clear"/>.
/// </summary>
/// <param name="group">The group that the writes belong to.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WalBatch(GroupId group)
{
    private readonly List<EntryHeader> _headers = [];
    private readonly List<ReadOnlyMemory<byte>> _records = [];

    /// <summary>The Raft group that the writes belong to.</summary>
    public GroupId Group => group;

    /// <summary>The id of the newest write in the batch.</summary>
    public WriteId UpTo { get; private set; }

    /// <summary>The term and vote of the newest write.</summary>
    public HardState HardState { get; private set; }

    /// <summary>
    /// An index known to be committed. It is stored with the frame, but never causes a write by itself.
    /// </summary>
    public LogIndex CommitHint { get; set; }

    /// <summary>The snapshot whose installation this batch records; null if there is none.</summary>
    public SnapshotMetadata? Install { get; private set; }

    /// <summary>Whether entries that are already in the WAL and follow the <c>Install</c> snapshot are kept.</summary>
    public bool KeepSuffix { get; private set; }

    /// <summary>The number of records in the batch.</summary>
    public int Count => _headers.Count;

    /// <summary>
    /// The total size of the records. The caller stops merging writes once this is enough for one fsync.
    /// </summary>
    public long Bytes { get; private set; }

    /// <summary>Whether nothing was added.</summary>
    public bool IsEmpty => UpTo == WriteId.None;

    internal List<EntryHeader> Headers => _headers;

    internal List<ReadOnlyMemory<byte>> Records => _records;

    /// <summary>
    /// Starts merging another write into the batch. Call it before adding that write's snapshot or records.
    /// </summary>
    public void Begin(WriteId id, HardState hardState)
    {
        if (id <= UpTo)
        {
            throw OutOfOrder(id, UpTo);
        }

        UpTo = id;
        HardState = hardState;

        static InvariantViolationException OutOfOrder(WriteId write, WriteId last) =>
            new($"write {write} is added to a WAL batch after write {last}");
    }

    /// <summary>
    /// Adds an encoded <see cref="EntryRecord"/>. The caller must not change its bytes until they are written.
    /// </summary>
    public void Add(EntryHeader header, ReadOnlyMemory<byte> record)
    {
        if (IsEmpty)
        {
            throw new InvalidOperationException("Call Begin before adding a record.");
        }

        if (record.Length != header.Length)
        {
            throw new ArgumentException("The record's length must be the one in its header.", nameof(record));
        }

        if (Install is not null && header.Id.Index <= Install.Last.Index)
        {
            throw OutOfOrder(header.Id, Install.Last);
        }

        DropFrom(header.Id.Index);
        if (Count != 0 && _headers[^1].Id.Index.Next != header.Id.Index)
        {
            throw OutOfOrder(header.Id, _headers[^1].Id);
        }

        _headers.Add(header);
        _records.Add(record);
        Bytes += record.Length;

        static InvariantViolationException OutOfOrder(EntryId entry, EntryId last) =>
            new($"entry {entry} cannot follow entry or snapshot {last} in a WAL batch");
    }

    /// <summary>
    /// Records that a snapshot was installed, which discards the log entries that it covers. Later entries are kept
    /// only if <paramref name="keepSuffix"/> is set.
    /// </summary>
    public void AddInstall(SnapshotMetadata metadata, bool keepSuffix)
    {
        ArgumentNullException.ThrowIfNull(metadata);
        if (IsEmpty)
        {
            throw new InvalidOperationException("Call Begin before adding a snapshot.");
        }

        var last = metadata.Last.Index;

        // An entry that is already in the WAL survives only if it lies after the snapshot's last index and before this
        // batch's first record. The snapshot or the batch replaces all other entries.
        var olderStays = (Install is null || KeepSuffix) && (Count == 0 || _headers[0].Id.Index > last.Next);
        Install = metadata;
        KeepSuffix = keepSuffix && olderStays;
        if (keepSuffix)
        {
            DropUpTo(last);
        }
        else
        {
            DropFrom(LogIndex.Zero);
        }
    }

    /// <summary>Clears the batch for reuse.</summary>
    public void Clear()
    {
        _headers.Clear();
        _records.Clear();
        UpTo = WriteId.None;
        HardState = default;
        CommitHint = LogIndex.Zero;
        Install = null;
        KeepSuffix = false;
        Bytes = 0;
    }

    /// <summary>For example, <c>w7 t3 vote=n1 12 records</c>.</summary>
    public override string ToString() =>
        Install is null ? $"{UpTo} {HardState} {Count} records" : $"{UpTo} {HardState} {Install} {Count} records";

    private void DropFrom(LogIndex first)
    {
        while (Count > 0 && _headers[^1].Id.Index >= first)
        {
            Bytes -= _headers[^1].Length;
            _headers.RemoveAt(Count - 1);
            _records.RemoveAt(_records.Count - 1);
        }
    }

    private void DropUpTo(LogIndex last)
    {
        var count = _headers.FindIndex(header => header.Id.Index > last);
        count = count < 0 ? Count : count;
        Bytes -= _headers.Take(count).Sum(header => (long)header.Length);
        _headers.RemoveRange(0, count);
        _records.RemoveRange(0, count);
    }
}

using System.Runtime.CompilerServices;

namespace Quorate.Mvcc;

/// <summary>
/// The table of keys: the log of all versions and the index to the newest of each. Only the writer uses this class
/// directly; readers use a <see cref="StoreRoot"/>.
/// </summary>
internal sealed unsafe class KvTable : IVersionSink, IDisposable
{
    private readonly IndexMemory _memory;
    private readonly List<long> _pins = [];
    private readonly MemoryRecordChunks _chunks;
    private readonly Action<nint, nint>? _prefault;
    private readonly NativeBuffer<ulong> _restored = new();
    private long _writtenBytes;
    private long _outdatedBytes;
    private long _discardedBytes;
    private long _retainedBytes;
    private long _liveRecordBytes;
    private (long Revision, long Bytes) _tombstones;

    public KvTable(StateMachineOptions options)
    {
        var poison = options.PoisonFreedMemory;
        _chunks = new MemoryRecordChunks(options.ChunkBytes, poison);
        _prefault = options.Prefault;
        Log = new RevisionLog(_chunks, options.ChunkBytes);
        _memory = new IndexMemory(options.RetiredNodesMax, poison);
        Index = new KeyIndex(_chunks, _memory);
        Segments = options.Store is null ? null : new SegmentTable(Log, options);
    }

    public RevisionLog Log { get; }

    public KeyIndex Index { get; }

    /// <summary>
    /// The segment files that hold the values; null if the store has no files and keeps each value in its in-memory
    /// record.
    /// </summary>
    public SegmentTable? Segments { get; }

    /// <summary>The keys attached to each lease.</summary>
    public LeaseKeys Leased { get; } = new();

    /// <summary>The usage of each prefix that has a policy.</summary>
    public UsageCounter Usage { get; } = new();

    public AuthorNames Authors { get; } = new();

    public long Keys { get; private set; }

    public long LiveBytes { get; private set; }

    /// <inheritdoc cref="StateMachineStats.KeptBytes"/>
    public long KeptBytes => _writtenBytes - _discardedBytes;

    /// <summary>The size of all versions that compactions have discarded since this table was created.</summary>
    public long CompactedBytes => _discardedBytes;

    /// <summary>
    /// Whether any discarded memory chunks or segment files are waiting to be freed once their readers finish.
    /// </summary>
    public bool HasRetired => Log.RetiredCount > 0 || Segments is { HasRetired: true };

    public bool IsSweepDue => _memory.IsSweepDue || HasRetired;

    public StateMachineStats Stats => new()
    {
        Keys = Keys,
        IndexedKeys = Index.Count,
        LiveBytes = LiveBytes,
        KeptBytes = KeptBytes,
        RetainedBytes = _retainedBytes,
        RecordBytes = Log.RecordBytes,
        LiveRecordBytes = _liveRecordBytes,
        RecordBytesAllocated = Log.Chunks.BytesAllocated,
        IndexBytes = _memory.BytesAllocated,
        RetiredNodes = _memory.RetiredCount,
        RetiredChunks = Log.RetiredCount,
        Segments = Segments?.Current.Files.Length ?? 0,
        SegmentBytes = Segments?.FileBytes ?? 0,
        UnflushedBytes = Segments?.UnflushedBytes ?? 0,
        ValueBlockBytes = Segments?.BlockBytes ?? 0,
        HeldBytes = Log.HeldBytes + _memory.BytesAllocated - _memory.TreeBytes,
    };

    /// <summary>Begins a write batch. Everything that existing views can reach is immutable from now on.</summary>
    public void BeginBatch(long batch)
    {
        Index.BeginBatch(batch);
        Log.BeginBatch(batch);
        Segments?.BeginBatch(batch);
    }

    /// <summary>A key's newest record as the writer sees it, which may be a tombstone; null if there is none.</summary>
    public Record* Newest(ReadOnlySpan<byte> key)
    {
        var value = Index.Find(Index.Root, key);
        return value == 0 ? null : Index.RecordOf(value);
    }

    /// <summary>Writes the next version of a key.</summary>
    public Record* Put(
        ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease, long revision, uint sub, in Stamp stamp = default)
    {
        var position = Append(key, value, stamp, out var record);
        record->ModRevision = revision;
        record->SubRevision = sub;
        var before = Supersede(record, position);
        var lives = before is not null && !before->IsTombstone;
        var last = lives ? before->Lifetime : new KeyLifetime(revision, Version: 0, Lease: 0);
        Log.SetLifetime(record, last with { Version = last.Version + 1, Lease = lease });
        SetAuthor(record, stamp);
        Leased.Move(key, last.Lease, lease);
        Usage.OnWritten(record, before);
        Count(record, position);
        return record;
    }

    /// <summary>Writes a tombstone for an existing key.</summary>
    public Record* Delete(ReadOnlySpan<byte> key, long revision, uint sub, in Stamp stamp = default)
    {
        var position = Append(key, [], stamp, out var record);
        SetAuthor(record, stamp);
        record->ModRevision = revision;
        record->SubRevision = sub;
        record->IsTombstone = true;
        var before = Supersede(record, position);
        Leased.Move(key, before is null ? 0 : before->Lease, 0);
        Usage.OnWritten(record, before);
        Count(record, position);
        return record;
    }

    /// <summary>
    /// Prepares an empty table for loading a snapshot. Loading fills each new memory chunk immediately, so the chunk's
    /// pages are mapped in advance.
    /// </summary>
    public void BeginRestore() => _chunks.Prefault = _prefault;

    /// <summary>
    /// Adds one version from a snapshot, in revision order. It is not indexed until <see cref="EndRestore"/>.
    /// </summary>
    public void Add(in KvRow row)
    {
        var position = Append(row.Key, row.Value, row.Stamp, out var record);
        Restore(record, position, row);
    }

    /// <summary>Like <see cref="Add(in KvRow)"/>, for a version whose value stays in a segment file.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(in SegmentRow row, long number)
    {
        var position = Log.Append(row.Version.Key, [], out var record, Authors.Pack(row.Version.Stamp));
        (record->Row, record->ValueLength, record->Checksum) = (number, row.ValueLength, row.Checksum);
        Restore(record, position, row.Version);
    }

    /// <summary>Indexes all restored versions at once. Sorting the keys is much cheaper than inserting each.</summary>
    public void EndRestore()
    {
        using (var scratch = new NativeBuffer<ulong>())
        {
            scratch.Append(_restored.Length);
            _prefault?.Invoke(scratch.Address, (nint)scratch.Length * sizeof(ulong));
            new KeySort(_chunks).Sort(_restored.Span, scratch.Span);
        }

        Index.Build(_restored.Span[..LinkVersions(_restored.Span)]);
        _restored.Dispose();
        _chunks.Prefault = null;
        var records = new RecordScan(Log.Sequence);
        for (var record = records.Next(); record is not null; record = records.Next())
        {
            Count(record, records.PositionOf(record));
        }
    }

    /// <summary>Rebuilds the index of leased keys, after all versions are restored.</summary>
    public void GatherLeased()
    {
        var reader = new KvReader(Index, Index.Root, Segments?.Current);
        var (cursor, end) = reader.SeekAll();
        for (; !cursor.IsAt(end); cursor.MoveNext())
        {
            var record = reader.VersionAt(cursor.Value, KvReader.Newest);
            if (record is not null && record->Lease != 0)
            {
                Leased.Move(Record.Key(record), 0, record->Lease);
            }
        }
    }

    /// <summary>
    /// Updates the byte counts when history is discarded. The two <c>HistoryFloors</c> give the compact revision of
    /// each key range before and after the change. Returns whether any compact revision has advanced.
    /// </summary>
    public bool RecordDiscarded(HistoryFloors from, HistoryFloors to, bool isCompaction)
    {
        var reader = new KvReader(Index, Index.Root, Segments?.Current);
        var dropped = new DroppedBytes(reader, from, to);

        // Update the total size of the discarded versions. For a compaction, adding them up would visit most keys.
        // Instead, start from the size of all versions that are outdated at the compact revision, and subtract those
        // that retention policies keep.
        _discardedBytes = (isCompaction
            ? OutdatedAt(to.Compact) - new DroppedBytes(reader, to, to with { Ranges = [] }).TryWalk(dropped.Revisions)
            : _discardedBytes + dropped.TryWalk(dropped.Revisions))
            ?? _discardedBytes + dropped.Scan(Log.Sequence);
        CountRetained(to);
        Usage.OnCompacted(dropped, reader, Log.Sequence, to);
        return dropped.Revisions > 0;
    }

    /// <summary>
    /// Updates <see cref="StateMachineStats.RetainedBytes"/>: the size of the old versions that retention policies have
    /// protected from compaction.
    /// </summary>
    public void CountRetained(HistoryFloors floors) =>
        _retainedBytes = floors.IsUniform ? 0 : Math.Max(0, OutdatedAt(floors.Compact) - _discardedBytes);

    /// <summary>Frees the memory and segment files that the table no longer uses and no open view can reach.</summary>
    public void Sweep(PinTable pins)
    {
        _memory.Sweep(pins);
        pins.Collect(_pins);
        Log.Sweep(_pins);
        Segments?.Sweep(_pins);
    }

    /// <summary>Frees the memory that was kept for reuse.</summary>
    public void FreeSpares()
    {
        _chunks.FreeSpares();
        _memory.FreeSpares();
    }

    public void Dispose()
    {
        _restored.Dispose();
        Index.Dispose();
        Log.Dispose();
        Segments?.Dispose();
    }

    // Call this after setting the record's create revision, version and lease, because the author is stored after them.
    private static void SetAuthor(Record* record, in Stamp stamp)
    {
        if (record->Stamp.InlineBytes > 0)
        {
            stamp.Name.CopyTo(Record.InlineAuthor(record));
        }
    }

    private ulong Append(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, in Stamp stamp, out Record* record)
    {
        var position = Log.Append(key, Segments is null ? value : [], out record, Authors.Pack(stamp));
        if (Segments is not null)
        {
            record->Row = Segments.Append(key.Length + stamp.Length, value);
            (record->ValueLength, record->Checksum) = (value.Length, StateFormat.Checksum(0, value));
        }

        return position;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Restore(Record* record, ulong position, in KvRow row)
    {
        record->IsTombstone = row.IsTombstone;
        record->EndsRevision = row.EndsRevision;
        record->ModRevision = row.ModRevision;
        record->SubRevision = row.SubRevision;
        Log.SetLifetime(record, row.Lifetime);
        SetAuthor(record, row.Stamp);
        _restored.Add(ValueOf(record, position));
    }

    // Chains the versions of each key together, given their positions sorted by key. Returns the number of keys, N. The
    // first N positions then refer to the newest version of each key.
    private int LinkVersions(Span<ulong> positions)
    {
        var keys = 0;
        foreach (var sorted in positions)
        {
            var value = sorted & ~KeySort.RepeatBit;
            if (value != sorted)
            {
                Link(KeyIndex.PositionOf(positions[--keys]), Index.RecordOf(value), KeyIndex.PositionOf(value));
            }

            positions[keys++] = value;
        }

        return keys;
    }

    private long OutdatedAt(long compact)
    {
        var last = Log.LastAt(compact);
        return last is not null ? last->OutdatedBytes : _discardedBytes;
    }

    private static ulong ValueOf(Record* record, ulong position) =>
        position | (record->IsTombstone ? KeyIndex.TombstoneBit : 0);

    private Record* Supersede(Record* record, ulong position)
    {
        var before = Index.Upsert(Record.Key(record), ValueOf(record, position));
        return before == 0 ? null : Link(KeyIndex.PositionOf(before), record, position);
    }

    private Record* Link(ulong positionBefore, Record* record, ulong position)
    {
        var before = Log.Chunks.At(positionBefore);
        record->Previous = positionBefore;
        before->Successor = position;
        Volatile.Write(ref before->SupersededAt, record->ModRevision);
        return before;
    }

    // Updates the totals for a new record, which replaces the key's previous version. Log.AddReclaimable notes the
    // records that a later compaction may free.
    private void Count(Record* record, ulong position)
    {
        var before = record->Previous == 0 ? null : Log.Chunks.At(record->Previous);
        CountOutdated(record, before);
        if (before is not null && !before->IsTombstone)
        {
            Keys--;
            LiveBytes -= before->Cost;
            _liveRecordBytes -= before->Bytes;
            Log.AddReclaimable(record->Previous, before);
        }

        if (record->IsTombstone)
        {
            Log.AddReclaimable(position, record);
        }
        else
        {
            Keys++;
            LiveBytes += record->Cost;
            _liveRecordBytes += record->Bytes;
        }
    }

    // Counts the bytes that this write makes eligible for compaction. A superseded version is eligible at the revision
    // that supersedes it. A tombstone is eligible one revision after its own, or immediately if the same revision
    // writes the key again.
    private void CountOutdated(Record* record, Record* before)
    {
        // _tombstones has the size of the tombstones in the latest revision, which are not eligible yet.
        if (record->ModRevision != _tombstones.Revision)
        {
            _outdatedBytes += _tombstones.Bytes;
            _tombstones = (record->ModRevision, 0);
        }

        if (before is not null && (!before->IsTombstone || before->ModRevision == record->ModRevision))
        {
            _outdatedBytes += before->Cost;
            _tombstones.Bytes -= before->IsTombstone ? before->Cost : 0;
        }

        _tombstones.Bytes += record->IsTombstone ? record->Cost : 0;
        _writtenBytes += record->Cost;
        record->OutdatedBytes = _outdatedBytes;
    }
}

using System.Collections.Immutable;

namespace Quorate.Mvcc;

/// <summary>One immutable version of the whole store. The writer publishes one for readers after each batch.</summary>
internal sealed record StoreRoot
{
    /// <summary>The number of the write batch that created this version. It is local to this process.</summary>
    public required long Batch { get; init; }

    /// <summary>The index's root node.</summary>
    public required nint IndexRoot { get; init; }

    /// <summary>All records in revision order.</summary>
    public required RecordSequence Records { get; init; }

    /// <summary>The segment files that hold the records' values; null if the records hold their own values.</summary>
    public required SegmentSet? Segments { get; init; }

    /// <summary>The keys of each lease.</summary>
    public required LeaseKeys.Version Leased { get; init; }

    /// <summary>The last applied entry.</summary>
    public required AppliedId Applied { get; init; }

    /// <summary>The store's revision.</summary>
    public required Revision Revision { get; init; }

    /// <summary>The replicated compact revision.</summary>
    public required Revision CompactRevision { get; init; }

    /// <summary>
    /// The oldest readable revision of each key range. A retention policy can keep it below the store's compact
    /// revision.
    /// </summary>
    public HistoryFloors Floors => new(Tables.Floors.Ranges, CompactRevision.Value);

    /// <inheritdoc cref="Mvcc.ReadFloors"/>
    public ReadFloors ReadFloors => ReadFloors.At(FeatureLevel, Tables.Floors, CompactRevision);

    /// <inheritdoc cref="FloorTable.LastCompaction"/>
    public Revision LastCompaction => Tables.Floors.LastCompaction(CompactRevision);

    /// <summary>
    /// Returns a copy in which the store and every key range are compacted at least to the given revision.
    /// </summary>
    public StoreRoot WithoutHistoryBefore(Revision revision)
    {
        var compact = revision > CompactRevision ? revision : CompactRevision;
        var floors = Tables.Floors.WithoutHistoryBefore(revision, compact);
        return this with { CompactRevision = compact, Tables = Tables.With(floors) };
    }

    /// <summary>
    /// Returns a copy in which each of these keys is compacted at least to its floor, as by a purge. If there are too
    /// many keys for that, all keys are compacted.
    /// </summary>
    public StoreRoot WithoutHistoryOf(IReadOnlyList<FloorRange> keys)
    {
        if (keys.Count == 0)
        {
            return this;
        }

        // If a key is listed twice, its highest floor wins.
        var targets = new SortedDictionary<ReadOnlyMemory<byte>, long>(KeyRange.Order);
        foreach (var key in keys.OrderBy(static key => key.Floor))
        {
            targets[key.Start] = key.Floor;
        }

        var old = Floors;
        var highest = new Revision(targets.Values.Max());

        // Give each key a range of its own, [key, key + "\0"), and raise the floors of only those ranges. The time
        // of a raised floor is unknown (0). The other ranges keep the time of the range that they were split from.
        var bounds = keys.SelectMany(static key => (byte[][])[key.Start, [.. key.Start, 0]]);
        var ranges = old.SplitAt(bounds).Select(
            start => targets.TryGetValue(start, out var floor) && floor > old.Of(start)
                ? new FloorRange(start, floor, UnixMs: 0)
                : new FloorRange(start, old.Of(start), old.FindHighest(start, [])?.UnixMs ?? 0));

        // No floor may exceed the compact revision, so that rises too. LastCompaction counts only ordinary compactions.
        var compact = highest > CompactRevision ? highest : CompactRevision;
        var floors = Tables.Floors.WithRanges(ranges, LastCompaction, compact);
        return floors.IsTooLarge
            ? WithoutHistoryBefore(highest)
            : this with { CompactRevision = compact, Tables = Tables.With(floors) };
    }

    /// <summary>
    /// The oldest revision from which <see cref="Records"/> has no gaps. After a compaction, it stays below
    /// <see cref="CompactRevision"/> until the compactor or a checkpoint begins to remove the compacted records.
    /// </summary>
    public long HistoryStart => Dropped.Highest;

    /// <inheritdoc cref="DroppedFloors"/>
    public DroppedFloors Dropped { get; init; }

    /// <summary>The rolling hash, which members compare to detect that their data has diverged.</summary>
    public required ulong Hash { get; init; }

    /// <summary>The rolling hashes recorded at the last applied entry and at some earlier entries.</summary>
    public HashMarks Marks { get; init; } = HashMarks.None;

    /// <summary>The current feature level.</summary>
    public required uint FeatureLevel { get; init; }

    /// <summary>The limits that are enforced when entries are applied.</summary>
    public required StateLimits Limits { get; init; }

    /// <inheritdoc cref="StateImport.BumpMarker"/>
    public long BumpMarker { get; init; }

    /// <summary>The time of the newest revision in Unix milliseconds; 0 if it is unknown.</summary>
    public long LastStampMs { get; init; }

    /// <summary>The interned author names that the records refer to.</summary>
    public required AuthorNames Authors { get; init; }

    /// <summary>The replicated tables other than the keys.</summary>
    public required ReplicatedTables Tables { get; init; }

    /// <summary>The usage of each of the <see cref="PolicyTable.Prefixes"/>.</summary>
    public required ImmutableArray<PrefixUsage> Usage { get; init; }

    /// <summary>The space that each of the <see cref="PolicyTable.Prefixes"/> holds.</summary>
    public required ImmutableArray<PrefixSpace> Space { get; init; }

    /// <summary>
    /// The history that retention policies have protected from compaction. While the two compact revisions differ, the
    /// counter includes other history, so this is 0.
    /// </summary>
    public long RetainedBytes => LastCompaction == CompactRevision ? Stats.RetainedBytes : 0;

    /// <summary>The highest revision that the administrators' pins allow a compaction to reach.</summary>
    public long CompactableUpTo => Math.Min(Revision.Value, Tables.Claims.AdminPinRevision);

    /// <summary>An upper bound on what a compaction frees; 0 if none is possible.</summary>
    public long CompactableBytes =>
        LastCompaction.Value < CompactableUpTo ? Stats.KeptBytes - Stats.LiveBytes - RetainedBytes : 0;

    /// <summary>The size that counts toward the quota: all versions, leases, users and roles.</summary>
    public long SizeBytes =>
        Stats.KeptBytes + (Tables.Leases.Rows * LeaseTable.QuotaBytesPerLease) + Tables.Auth.EstimatedBytes;

    /// <summary>The replicated members.</summary>
    public MemberTable Members => Tables.Members;

    /// <summary>
    /// Whether the keys have been dropped, to free their memory while a snapshot is installed. They must not be read.
    /// </summary>
    public bool IsUnloaded { get; init; }

    public required StateMachineStats Stats { get; init; }

    /// <summary>When and by whom a record was written. The result is valid while the view is open.</summary>
    public unsafe Stamp StampOf(Record* record) => Authors.Unpack(record).At(TimeOf(record));

    /// <summary>
    /// When a record was written, in Unix milliseconds; 0 if that is unknown. A later revision never has an earlier
    /// time.
    /// </summary>
    public unsafe long TimeOf(Record* record) => Tables.Clock.Cap(record->ModRevision, record->Stamp.UnixMs);

    /// <summary>The time of the first stored change from a revision on, or 0. The view must be open.</summary>
    public unsafe long TimeFrom(long revision)
    {
        var record = RecordScan.From(Records, revision).Next();
        return record is not null ? TimeOf(record) : 0;
    }

    /// <summary>The <see cref="Record.OutdatedBytes"/> at the start of a revision. The view must be open.</summary>
    public unsafe long OutdatedBytesAt(long revision)
    {
        var record = RecordScan.From(Records, revision).Next();
        return record is not null ? record->OutdatedBytes : 0;
    }

    /// <inheritdoc cref="RevisionBounds.Find"/>
    public RevisionBounds RevisionAt(long unixMs) => RevisionBounds.Find(this, unixMs);
}

namespace Quorate.Mvcc;

/// <summary>
/// The writer's working state, which is published as the next <see cref="StoreRoot"/>. All changes of one log entry
/// share one revision and get consecutive sub-revisions. An entry that changes nothing creates no revision.
/// </summary>
internal sealed unsafe class WriteBatch(KvTable table, StateMachineOptions options)
{
    // A range delete collects at most this many keys at a time.
    private const int GatheredMax = 4096;

    private uint _changes;
    private Record* _lastChange;
    private ReadOnlyMemory<byte> _command;
    private StateHash _hash;
    private StateHash _hashBeforeEntry;

    public AppliedId Applied { get; set; }

    /// <summary>The counts of applied operations.</summary>
    public AppliedWork Work { get; } = new();

    /// <summary>What the current batch has done to leases.</summary>
    public LeaseChanges LeaseChanges { get; } = new();

    /// <summary>The store's revision after the last finished entry.</summary>
    public Revision Revision { get; private set; } = Revision.Empty;

    public Revision CompactRevision { get; private set; } = Revision.NeverCompacted;

    public HistoryFloors Floors => new(Tables.Floors.Ranges, CompactRevision.Value);

    public ReadFloors ReadFloors => ReadFloors.At(FeatureLevel, Tables.Floors, CompactRevision);

    /// <summary>Whether the current entry has raised the compact revision of any key range.</summary>
    public bool HasRaisedFloors { get; private set; }

    public RecordSequence Records => table.Log.Sequence;

    /// <summary>The current feature level.</summary>
    public uint FeatureLevel { get; private set; } = 1;

    /// <summary>The highest feature level that this build knows.</summary>
    public uint FeatureLevelKnown => options.FeatureLevel;

    public StateLimits Limits { get; private set; } = StateLimits.Default;

    /// <inheritdoc cref="StateImport.BumpMarker"/>
    public long BumpMarker { get; private set; }

    /// <inheritdoc cref="StoreRoot.LastStampMs"/>
    public long LastStampMs { get; set; }

    /// <summary>
    /// The Unix time in the current command's header, or 0 if it has none. It can be earlier than the time of the
    /// newest revision, <see cref="LastStampMs"/>.
    /// </summary>
    public long EntryTimeMs => CommandHead.StampOf(_command.Span).UnixMs;

    /// <summary>The tables other than the keys.</summary>
    public ReplicatedTables Tables { get; private set; } = ReplicatedTables.Empty(options);

    public MemberTable Members => Tables.Members;

    public ulong Hash => _hash.Value;

    /// <summary>The point in the store's history at which the current log entry's next operation reads.</summary>
    public ReadPosition Position => new(Revision, _changes);

    /// <inheritdoc cref="ReadPosition.Visible"/>
    public Revision VisibleRevision => Position.Visible;

    public KvReader Reader => new(table.Index, table.Index.Root, table.Segments?.Current);

    /// <summary>The keys of each lease.</summary>
    public LeaseKeys.Version Leased => table.Leased.Freeze();

    /// <inheritdoc cref="KvTable.Usage"/>
    public UsageCounter Usage => table.Usage;

    public ConflictFinder Conflicts => new(Reader, table.Log.Sequence, Revision, ReadFloors);

    /// <summary>Restores a snapshot's metadata and replicated tables. Keys are restored separately.</summary>
    public void Restore(in MetaRow meta, ReplicatedTables tables)
    {
        Tables = tables;
        Applied = meta.Applied;
        Revision = meta.Revision;
        CompactRevision = meta.CompactRevision;
        table.CountRetained(Floors);
        FeatureLevel = meta.FeatureLevel;
        Limits = meta.Limits;
        BumpMarker = meta.BumpMarker;
        LastStampMs = meta.LastStampMs;
        _hash = new StateHash(meta.Hash);
    }

    /// <summary>Replaces one of the replicated tables, such as the leases or the members.</summary>
    public void Replace(ReplicatedTable changed) => Tables = Tables.With(changed);

    /// <summary>Replaces the replicated policies.</summary>
    public void Replace(PolicyTable policies)
    {
        Tables = Tables.With(policies);
        Usage.Track(policies, Reader, Floors);
    }

    /// <summary>Deletes the keys of a lease in order, and returns how many.</summary>
    public long DeleteKeysOf(long lease)
    {
        var deleted = 0L;
        foreach (var entry in table.Leased.Detach(lease))
        {
            deleted += DeleteRange(entry.Key, []);
        }

        return deleted;
    }

    /// <summary>Sets the compact revisions of the store and of each key range. None of them may decrease.</summary>
    public void RaiseFloors(FloorTable floors, Revision compact)
    {
        var before = Floors;
        var isCompaction = floors.LastCompaction(compact) > CompactRevision;
        Replace(floors);
        CompactRevision = compact;
        HasRaisedFloors = table.RecordDiscarded(before, Floors, isCompaction);
        foreach (var range in floors.Ranges)
        {
            HashEffect((ulong)range.Floor);
        }
    }

    /// <summary>Raises the current feature level; it never falls.</summary>
    public void RaiseFeatureLevel(uint level) => FeatureLevel = Math.Max(FeatureLevel, level);

    public void BeginEntry(in CommittedEntry entry)
    {
        _changes = 0;
        _command = entry.Payload;
        _hashBeforeEntry = _hash;
        HasRaisedFloors = false;
        _hash.Add(entry.Id.Term);
        _hash.Add(entry.Id.Index);
        _hash.Add((ulong)entry.Kind);
    }

    /// <summary>Undoes the current entry, which has failed to read a stored value.</summary>
    public void RollBackEntry()
    {
        StoreInvariant.Holds(
            _changes == 0,
            $"cannot roll back the entry after {Applied} to retry a failed read, because it has made {_changes} "
            + $"changes");
        _hash = _hashBeforeEntry;
    }

    public void EndEntry(in CommittedEntry entry)
    {
        if (_changes > 0 && _lastChange->Stamp.UnixMs > 0)
        {
            _lastChange->EndsRevision = true;
        }

        Revision = VisibleRevision;
        Applied = entry.Id;
        _command = default;
    }

    /// <summary>
    /// Adds a number to the state hash, so that the hash also covers effects other than key writes, such as compaction.
    /// </summary>
    public void HashEffect(ulong number) => _hash.Add(number);

    /// <summary>
    /// Adds bytes to the state hash, so that the hash also covers effects other than key writes, such as a member's new
    /// name.
    /// </summary>
    public void HashEffect(ReadOnlySpan<byte> bytes) => _hash.Add(bytes);

    /// <summary>The newest version of a key, changes of this entry included; null when it does not exist.</summary>
    public Record* Find(ReadOnlySpan<byte> key) => Reader.Find(key, KvReader.Newest);

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease)
    {
        Work.Puts++;
        var stamp = TakeStamp();
        _lastChange = table.Put(key, value, lease, Revision.Value + 1, _changes++, stamp);
        _hash.Add(_lastChange, value);
    }

    /// <summary>Deletes every key of a range and returns how many.</summary>
    public long DeleteRange(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
    {
        Work.Deletes++;
        if (KeyRange.IsSingle(rangeEnd))
        {
            var record = Find(key);
            if (record is null)
            {
                return 0;
            }

            Delete(record);
            return 1;
        }

        return DeleteUpTo(Revision.Next, key, rangeEnd);
    }

    /// <summary>
    /// Deletes the keys in a range, except those that the current entry has written. The range end must be set.
    /// </summary>
    public long DeleteUnwritten(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        DeleteUpTo(Revision, key, rangeEnd);

    private long DeleteUpTo(Revision newest, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
    {
        // Collect the keys first, because deleting changes the tree under the cursor. The collected pointers stay
        // valid, since records do not move within a batch.
        var found = new List<nint>();
        var deleted = 0L;
        do
        {
            found.Clear();
            Gather(newest, key, rangeEnd, found);
            foreach (var record in found)
            {
                Delete((Record*)record);
                key = Record.Key((Record*)record);
            }

            deleted += found.Count;
        }
        while (found.Count == GatheredMax);

        return deleted;
    }

    private void Gather(Revision newest, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, List<nint> found)
    {
        var reader = Reader;
        var (cursor, end) = reader.Seek(key, rangeEnd);
        for (; found.Count < GatheredMax && !cursor.IsAt(end); cursor.MoveNext())
        {
            var record = reader.VersionAt(cursor.Value, KvReader.Newest);
            if (record is not null && record->ModRevision <= newest.Value)
            {
                found.Add((nint)record);
            }
        }
    }

    private void Delete(Record* record)
    {
        var stamp = TakeStamp();
        _lastChange = table.Delete(Record.Key(record), Revision.Value + 1, _changes++, stamp);
        _hash.Add(_lastChange, value: []);
    }

    // Returns the time and author to record with a change. A log entry's first change also advances the store's time.
    // Commands that were proposed at an older feature level have no time or author. Their changes get the store's last
    // recorded time and an unknown author.
    private Stamp TakeStamp()
    {
        var stamp = FeatureLevel < Stamp.FirstLevel ? default : CommandHead.StampOf(_command.Span);
        if (_changes == 0 && stamp.IsKnown)
        {
            // The table changes only to record a gap between timestamps that is long enough to be a clock jump.
            var clock = Tables.Clock.Advance(LastStampMs, stamp.UnixMs);
            if (clock != Tables.Clock)
            {
                Replace(clock);
            }

            LastStampMs = Math.Max(LastStampMs, stamp.UnixMs);
            _hash.Add(LastStampMs);
            _hash.Add((ulong)stamp.Kind);
            _hash.Add(stamp.Name);
        }

        return stamp.At(LastStampMs);
    }
}

using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// Reads one Raft group's durable log entries from the WAL segments. Reads block, and may run on any thread while the
/// WAL is being written. Entries that are not durable yet exist only in the <see cref="LogArena"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LogStore
{
    // Records at most this far apart can be fetched with one disk read. This allows for a WAL frame header and padding
    // between them.
    private const int GapBytesMax = 4096;

    private readonly EntryTable _table;
    private readonly LogSegments _segments;
    private LogIndex _trimmed;

    internal LogStore(EntryTable table, LogSegments segments)
    {
        _table = table;
        _segments = segments;
        segments.Add(this);
    }

    /// <summary>The entry before the first one that can be read.</summary>
    public EntryId Before
    {
        get
        {
            lock (_segments.Gate)
            {
                return _table.Before;
            }
        }
    }

    /// <summary>The last durable entry.</summary>
    public EntryId Last
    {
        get
        {
            lock (_segments.Gate)
            {
                return _table.Last;
            }
        }
    }

    /// <summary>
    /// The index of the last entry in or before the newest damaged WAL segment; 0 if none is damaged.
    /// </summary>
    public LogIndex DamagedUpTo
    {
        get
        {
            lock (_segments.Gate)
            {
                return _segments.NewestDamaged is { } segment ? _table.LastUpTo(segment) : LogIndex.Zero;
            }
        }
    }

    /// <summary>
    /// Whether a damaged WAL segment cannot be removed until this Raft group trims its log further. False if the damage
    /// is in the newest segment, which is never removed anyway.
    /// </summary>
    public bool HoldsUpDamaged
    {
        get
        {
            lock (_segments.Gate)
            {
                return _segments.NewestDamaged is { } segment && segment < _segments.Newest
                    && _table.LastUpTo(segment) > LogIndex.Max(_trimmed, _table.Before.Index);
            }
        }
    }

    /// <summary>
    /// Gets the term of a stored entry or of <see cref="Before"/>. Returns false for any other index.
    /// </summary>
    public bool TryGetTerm(LogIndex index, out Term term)
    {
        lock (_segments.Gate)
        {
            return _table.TryGetTerm(index, out term);
        }
    }

    /// <summary>
    /// Appends the entries of a range to <c>records</c> in order: as many as fit in <paramref name="bytesMax"/>, but at
    /// least one. Returns false and appends nothing if the first entry has been removed or is not durable yet.
    /// </summary>
    /// <exception cref="DamageException">A record is damaged or cannot be read.</exception>
    public bool TryRead(EntryRange range, int bytesMax, List<ReadOnlyMemory<byte>> records)
    {
        ArgumentNullException.ThrowIfNull(records);
        var runs = PinRuns(range, bytesMax);
        try
        {
            runs.ForEach(run => Read(run, records));
        }
        finally
        {
            Unpin(runs);
        }

        return runs.Count > 0;
    }

    /// <summary>
    /// The WAL segment that holds the first untrimmed log entry; null if there is none. The caller holds the lock.
    /// </summary>
    internal ulong? OldestNeeded
    {
        get
        {
            var firstNeeded = LogIndex.Max(_trimmed, _table.Before.Index).Next;
            return _table.TryGet(firstNeeded, out var place) ? place.Segment : null;
        }
    }

    /// <summary>
    /// The index of the last entry before the newest WAL segment. That segment is never removed, so trimming the log
    /// beyond this index frees no space.
    /// </summary>
    internal LogIndex LastBeforeNewestSegment
    {
        get
        {
            lock (_segments.Gate)
            {
                return _table.LastUpTo(_segments.Newest - 1);
            }
        }
    }

    /// <summary>
    /// The index of the last entry in the WAL segments that a history purge must still erase; 0 if there are none.
    /// </summary>
    internal LogIndex ErasingUpTo
    {
        get
        {
            lock (_segments.Gate)
            {
                return _segments.IsErasing ? _table.LastUpTo(_segments.FirstClean - 1) : LogIndex.Zero;
            }
        }
    }

    /// <summary>
    /// Records the locations of this group's entries in a WAL frame that has become durable. The caller holds the lock.
    /// </summary>
    internal void Apply(PartPlan plan)
    {
        var fault = _table.Begin(plan.Marker, plan.Part.Base, plan.Places.Count > 0);
        Invariant.Holds(fault is null, $"a WAL frame that was just written does not fit the log: {fault}");
        foreach (var place in plan.Places)
        {
            _table.Add(place);
        }
    }

    /// <summary>Drops the entries of the oldest segment. The caller holds the lock.</summary>
    internal void DropSegment(ulong segment) => _table.DropSegment(segment);

    /// <summary>Finds where a durable entry's payload is stored. The segment is null if the entry is gone.</summary>
    internal (WalSegment? Segment, int PayloadOffset) Locate(LogIndex index)
    {
        lock (_segments.Gate)
        {
            return _table.TryGet(index, out var place)
                ? (_segments.Get(place.Segment), place.Offset + EntryRecord.PayloadOffset)
                : default;
        }
    }

    /// <inheritdoc cref="LogSegments.Damaged"/>
    internal void ReportDamage(WalSegment segment, long offset, string what) =>
        _segments.Damaged(segment, new DamageException(segment.File.Path, offset, what));

    internal void Trim(LogIndex upTo)
    {
        lock (_segments.Gate)
        {
            _trimmed = LogIndex.Max(_trimmed, upTo);
        }
    }

    // Groups the entries into runs that each take one read, and pins their segments. Stops at a missing entry or at
    // bytesMax, which the first entry may exceed.
    private List<Run> PinRuns(EntryRange range, int bytesMax)
    {
        var runs = new List<Run>();
        long bytes = 0;
        lock (_segments.Gate)
        {
            for (var index = range.First; index <= range.Last; index = index.Next)
            {
                if (!_table.TryGet(index, out var place))
                {
                    break;
                }

                bytes += place.Length;
                if (bytes > bytesMax && index > range.First)
                {
                    break;
                }

                var id = new EntryId(place.Term, index);
                var joinedLastRun = runs.Count > 0 && runs[^1].TryExtend(id, place);
                if (!joinedLastRun)
                {
                    runs.Add(new Run(_segments.Pin(place.Segment), id, place));
                }
            }
        }

        return runs;
    }

    private void Unpin(List<Run> runs)
    {
        lock (_segments.Gate)
        {
            foreach (var run in runs)
            {
                run.Segment.Pins--;
            }
        }
    }

    private void Read(Run run, List<ReadOnlyMemory<byte>> records)
    {
        try
        {
            ReadRecords(run, records);
        }
        catch (DamageException damage)
        {
            _segments.Damaged(run.Segment, damage);
            throw;
        }
    }

    private static void ReadRecords(Run run, List<ReadOnlyMemory<byte>> records)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(run.End - run.Start);
        DamageCheck.Read(run.Segment.File, run.Start, bytes);
        foreach (var (id, offset, length) in run.Entries)
        {
            var record = bytes.AsMemory(offset - run.Start, length);
            if (!EntryRecord.TryRead(record.Span, out var header, out _) || header.Id != id || header.Length != length)
            {
                throw new DamageException(run.Segment.File.Path, offset, $"expected the record of entry {id}");
            }

            records.Add(record);
        }
    }

    /// <summary>Nearby records in one segment, which are fetched with a single read.</summary>
    private sealed class Run(WalSegment segment, EntryId first, EntryPlace place)
    {
        public WalSegment Segment { get; } = segment;

        public List<(EntryId Id, int Offset, int Length)> Entries { get; } = [(first, place.Offset, place.Length)];

        public int Start { get; } = place.Offset;

        public int End { get; private set; } = place.Offset + place.Length;

        public bool TryExtend(EntryId id, EntryPlace place)
        {
            if (place.Segment != Segment.Id || place.Offset < End || place.Offset - End > GapBytesMax)
            {
                return false;
            }

            Entries.Add((id, place.Offset, place.Length));
            End = place.Offset + place.Length;
            return true;
        }
    }
}

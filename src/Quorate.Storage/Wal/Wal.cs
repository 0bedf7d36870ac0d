using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// The write-ahead log that all Raft groups of a process share, as segments of frames; see docs/format/wal.md. One
/// thread builds frames (<see cref="TryFrame"/>, <see cref="Written"/>, <see cref="TrySeal"/>). One thread at a time,
/// possibly another, runs the background work. Any thread may read a group's <see cref="GroupLog.Store"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Wal : IDisposable
{
    // A linkable segment counts as full once only this fraction of it is unused.
    private const int UnusedShare = 5;

    private readonly StateSlots _slots;
    private readonly SegmentMaker _maker;
    private readonly LogSegments _segments;
    private readonly FrameBuilder _builder;
    private readonly FactList _facts;
    private readonly List<GroupLog> _groups = [];
    private readonly List<PartPlan> _parts = [];
    private FramePart[] _heads = [];

    private WalSegment _segment;
    private int _position;
    private ChainEnd _end;
    private FramePlan? _outstanding;
    private volatile RecoveryWrites? _postponed;
    private volatile Action? _beforeFirstFrame;
    private volatile bool _isFirstFrameWaiting;
    private volatile bool _isFrameStalled;
    private bool _isFallbackReported;
    private long _writtenBytes;
    private ulong _writtenFrame;

    private Wal(RecoveredLog log, SegmentMaker maker, FactList facts, LogSegments segments, LogIdentity identity)
    {
        _slots = log.Slots;
        _maker = maker;
        _facts = facts;
        _segments = segments;
        _builder = new FrameBuilder(identity.CrcStart());
        _segment = log.Live[^1];
        _position = Math.Max(log.Position, _segment.FirstFrame);
        _end = log.End;
        _postponed = log.Postponed;
        HasFrames = log.End.Number > 0;
        RecoveryFacts = log.Facts;
        Gaps = log.Gaps;
        foreach (var group in log.Groups)
        {
            Add(group.Id, group.ToRecovered(), group.Table);
        }
    }

    /// <summary>
    /// Whether recovery found any frame. A frame is written when a log is created, so an existing log without frames
    /// has lost its data.
    /// </summary>
    public bool HasFrames { get; }

    /// <summary>The events that occurred during recovery.</summary>
    public IReadOnlyList<StorageFact> RecoveryFacts { get; }

    /// <summary>
    /// Whether the disk was full at the last attempt to prepare a segment or, on a copy-on-write file system, to write
    /// to one. The node rejects writes meanwhile; every <see cref="PumpBackground"/> tries again.
    /// </summary>
    public bool NoRoom => _maker.NoSpace || _isFrameStalled || _postponed is not null;

    /// <summary>
    /// Whether the caller should write a seal (a frame without records) when the log is idle. A seal proves that the
    /// preceding frame was fully written, so recovery cannot mistake damage to that frame for a torn write. Writing a
    /// seal also moves an idle log off a segment that must be erased.
    /// </summary>
    public bool SealNeeded { get => field || LeavesSegmentEarly; private set; }

    /// <summary>
    /// Whether a file may still hold data written before <see cref="BeginErasing"/>. Background thread only.
    /// </summary>
    internal bool IsErasing => _segments.IsErasing || _maker.HasUnfinishedFile;

    /// <summary>The missing files that the operator has yet to acknowledge.</summary>
    internal WalGaps Gaps { get; }

    /// <inheritdoc cref="LogSegments.HasLinkable"/>
    internal bool HasLinkableSegments => _segments.HasLinkable;

    /// <summary>
    /// A step that <see cref="PumpBackground"/> runs once a frame is waiting, and repeats while the disk is full. No
    /// frame is built until it has succeeded.
    /// </summary>
    internal Action? BeforeFirstFrame { get => _beforeFirstFrame; set => _beforeFirstFrame = value; }

    // Whether to move to the next WAL segment before the current one is full. It must hold at least one frame first.
    private bool LeavesSegmentEarly =>
        (MustEraseSegment || _maker.DelaysLinking(_segment)) && _position > _segment.FirstFrame && _maker.HasPrepared;

    // See BeginErasing. This also applies to segments that were only preallocated when erasing began, because they may
    // be recycled files that still hold old data.
    private bool MustEraseSegment => _segment.Id < _segments.FirstClean;

    /// <summary>
    /// The most bytes of records that the next frame should have. A frame that does not fit ends its segment, and a
    /// checkpoint links only a segment that is mostly full.
    /// </summary>
    internal long PreferredRecordBytesMax
    {
        get
        {
            var freeBytes = _segment.Length - _position;
            var needsFilling = _segment.IsLinkable && freeBytes > _segment.Length / UnusedShare;
            return needsFilling ? (freeBytes / 2) - FrameHeader.BytesMax - _segment.Block : long.MaxValue;
        }
    }

    /// <summary>The size of all frames written since the log was opened. Thread-safe.</summary>
    internal long WrittenBytes => Volatile.Read(ref _writtenBytes);

    /// <summary>The number of the last frame made durable since the log was opened, or 0. Thread-safe.</summary>
    internal ulong WrittenFrame => Volatile.Read(ref _writtenFrame);

    /// <summary>Opens and recovers the log in a directory, or creates one if there is none. This call blocks.</summary>
    /// <exception cref="DamageException">Acknowledged data is damaged or cannot be read.</exception>
    /// <exception cref="IdentityException">The data belongs to another node or has an unsupported format.</exception>
    public static Wal Open(WalOptions options, IFileSystem files, string directory, LogIdentity identity)
    {
        ArgumentNullException.ThrowIfNull(files);
        Validate(options);
        files.CreateDirectory(directory);
        using var recovery = new WalRecovery(files, directory, identity);
        recovery.Read();
        return Open(options, files, directory, identity, recovery);
    }

    /// <summary>
    /// Opens a log that has been read. Before it runs the background work, the caller must have loaded a snapshot that
    /// reaches <see cref="WalRecovered.SnapshotNeeded"/>.
    /// </summary>
    internal static Wal Open(
        WalOptions options, IFileSystem files, string directory, LogIdentity identity, WalRecovery recovery)
    {
        Validate(options);
        if (files is RealFileSystem)
        {
            CopyOnWrite.Disable(directory);
        }

        var log = recovery.Complete() ?? CreateEmpty(files, directory, identity);
        var facts = new FactList();
        var segments = new LogSegments(log.Live, facts);
        var newest = log.Prepared.Concat(log.Live).Select(segment => segment.Id).DefaultIfEmpty().Max();
        var maker = new SegmentMaker(
            options, files, directory, identity, segments, facts, log.Prepared, nextId: newest + 1);
        if (log.Live.Count == 0)
        {
            segments.Attach(MakeFirst(maker, log.Slots, directory));
        }

        return new Wal(log, maker, facts, segments, identity);
    }

    /// <summary>
    /// Reads the state that can still be trusted, such as the term and vote, of a group whose log is unusable. Changes
    /// no file. Returns null if too little is left for the group to continue safely.
    /// </summary>
    /// <exception cref="StorageException">The remaining files cannot be read either.</exception>
    public static LogRemains? ReadRemains(IFileSystem files, string directory, LogIdentity identity, GroupId group)
    {
        using var recovery = new WalRecovery(files, directory, identity);
        return recovery.ReadRemains(group);
    }

    /// <summary>
    /// Returns a group's recovered log, or creates an empty one. Call it on the thread that builds frames, before the
    /// group's first frame.
    /// </summary>
    public GroupLog OpenGroup(GroupId group)
    {
        if (_groups.Find(log => log.Id == group) is { } opened)
        {
            return opened;
        }

        if (_groups.Count >= GroupId.CountMax)
        {
            throw new InvalidOperationException($"A WAL holds at most {GroupId.CountMax} groups.");
        }

        return Add(group, new WalRecovered(), new EntryTable());
    }

    /// <summary>
    /// Builds one frame from the groups' batches, without copying their records. Returns false if no segment has space;
    /// then call <see cref="PumpBackground"/> and try again. At most one frame is in flight. The batches may be cleared
    /// immediately, but their records must not change until <see cref="Written"/>.
    /// </summary>
    public bool TryFrame(IReadOnlyList<WalBatch> batches, out DiskWrite? write)
    {
        ArgumentNullException.ThrowIfNull(batches);
        if (batches.Count == 0)
        {
            throw new ArgumentException("A frame needs at least one batch.", nameof(batches));
        }

        return TryBuild(batches, isSeal: false, out write);
    }

    /// <summary>
    /// Builds a seal: a frame without records that repeats every group's state. Returns false if none is needed or no
    /// segment has space.
    /// </summary>
    public bool TrySeal(out DiskWrite? write)
    {
        write = null;
        return SealNeeded && TryBuild([], isSeal: true, out write);
    }

    /// <summary>Records that the frame in flight is durable, which makes its entries readable.</summary>
    public void Written(DiskWrite write)
    {
        ArgumentNullException.ThrowIfNull(write);
        Invariant.Holds(
            write.Plan is not null && write.Plan == _outstanding,
            $"a WAL write of {write.Bytes} bytes is reported as durable, but it is not the frame in flight");
        _segments.Apply(write.Plan);
        _outstanding = null;
        Volatile.Write(ref _writtenFrame, write.Plan.Header.Number);
        Volatile.Write(ref _writtenBytes, _writtenBytes + write.Bytes);
        SealNeeded = write.Plan.Header is { IsSeal: false, Copy: FrameCopy.Only };
        if (_isFrameStalled)
        {
            _isFrameStalled = false;
            _facts.Add(new StorageFact.RoomAgain());
        }

        if (!_isFallbackReported && write.File is RealFile { DirectIoFallback: { } reason })
        {
            _isFallbackReported = true;
            _facts.Add(new StorageFact.DirectIoUnavailable(write.File.Path, reason));
        }
    }

    /// <summary>Records that the frame in flight failed because the disk is full. It must be submitted again.</summary>
    internal void Stalled(DiskFullException full)
    {
        if (!_isFrameStalled)
        {
            _isFrameStalled = true;
            _facts.Add(new StorageFact.NoRoom(full.Path));
        }
    }

    /// <summary>
    /// Does one bounded step of preparing the next segment or of removing old ones. True while there is more to
    /// do now. A full disk is remembered as <see cref="NoRoom"/>, not thrown.
    /// </summary>
    public bool PumpBackground()
    {
        // First finish the writes that recovery postponed on a full disk. An old segment may be removed only once the
        // log's last frame is durable.
        if (_postponed is { } writes)
        {
            var diskFull = writes.TryRun();
            if (diskFull is not null)
            {
                return false;
            }

            _postponed = null;
            _facts.Add(new StorageFact.RoomAgain());
        }

        // If this log replaces a damaged one, the data directory switches over only once there is a frame to write.
        if (_isFirstFrameWaiting && BeforeFirstFrame is { } step)
        {
            try
            {
                step();
                BeforeFirstFrame = null;
            }
            catch (DiskFullException full)
            {
                Stalled(full);
            }
        }

        return _maker.Step();
    }

    /// <summary>
    /// Starts erasing old data: writing moves to new segments, and each existing segment is deleted or zeroed once it
    /// is trimmed. Background thread only.
    /// </summary>
    internal void BeginErasing() => _segments.FirstClean = _maker.NextId;

    /// <summary>
    /// Reserves a WAL segment so that a checkpoint can hard-link its file. A reserved segment is never recycled.
    /// Returns false if the segment must not be hard-linked. As a side effect, every call requests that upcoming
    /// segments be created with <c>IsLinkable</c> set. Background thread only.
    /// </summary>
    internal bool TryReserveForLink(WalSegment segment)
    {
        lock (_segments.Gate)
        {
            // Never hard-link the newest segment, which is still being written, or a segment before FirstClean, which
            // may hold purged values.
            var isAllowed = segment is { IsLinkable: true, IsDamaged: false }
                && segment.Id < _segments.Newest && segment.Id >= _segments.FirstClean;
            segment.MayBeLinked |= isAllowed;
            _maker.LinkWantedAt = _segments.Newest;
            return isAllowed;
        }
    }

    /// <inheritdoc cref="SegmentMaker.RequestLinkable"/>
    internal void RequestLinkable(int segmentBytes) => _maker.RequestLinkable(segmentBytes);

    /// <summary>
    /// Limits the WAL's disk space; see <see cref="SegmentMaker.GrowthBytesMax"/>. Background thread only.
    /// </summary>
    internal void Limit(long? growthBytesMax, bool shedsPrepared)
    {
        _maker.GrowthBytesMax = growthBytesMax;
        _maker.DeletesPrepared = shedsPrepared && growthBytesMax is not null;
    }

    /// <summary>Returns a file in use that was deleted or replaced, or null. Background thread only.</summary>
    internal string? FindUnlinked()
    {
        IFile newest;
        lock (_segments.Gate)
        {
            newest = _segments.Get(_segments.Newest).File;
        }

        return Array.Find([_slots.File, newest], static file => file is RealFile { IsUnlinked: true })?.Path;
    }

    /// <summary>
    /// Marks the segments whose files were deleted or replaced as damaged. A checkpoint then makes an older one
    /// unnecessary, and a preallocated one is created again. Background thread only.
    /// </summary>
    internal void MarkUnlinkedSegments()
    {
        foreach (var segment in _maker.ListPrepared().Concat(_segments.List()))
        {
            if (segment.File is RealFile { IsUnlinked: true } file)
            {
                _segments.Damaged(segment, new DamageException(file.Path, 0, "the file was deleted or replaced"));
            }
        }
    }

    /// <summary>Returns the storage events since the last call.</summary>
    public IReadOnlyList<StorageFact> TakeFacts() => _facts.Take();

    /// <summary>Closes all files. Unwritten data is lost, as in a crash.</summary>
    public void Dispose()
    {
        _maker.Dispose();
        _slots.Dispose();
        _segments.Close();
    }

    private static void Validate(WalOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.Validate() is { Count: > 0 } faults)
        {
            throw new ArgumentException(string.Join("; ", faults), nameof(options));
        }
    }

    private static RecoveredLog CreateEmpty(IFileSystem files, string directory, LogIdentity identity)
    {
        StateSlots.Create(files, directory, identity);
        return new RecoveredLog
        {
            Groups = [],
            Facts = [],
            Slots = StateSlots.Open(files, directory, identity),
            Gaps = new WalGaps(files, directory),
            Live = [],
            Prepared = [],
            End = default,
            Position = 0,
        };
    }

    private static WalSegment MakeFirst(SegmentMaker maker, StateSlots slots, string directory)
    {
        // A new log waits for its first segment: without it nothing can be written.
        var first = maker.TryTake(frameBytes: 0);
        while (first is null && maker.Step())
        {
            first = maker.TryTake(frameBytes: 0);
        }

        if (first is null)
        {
            maker.Dispose();
            slots.Dispose();
            throw new DiskFullException(directory, maker.Rejected);
        }

        return first;
    }

    private GroupLog Add(GroupId id, WalRecovered recovered, EntryTable table)
    {
        var log = new GroupLog(id, recovered, new LogStore(table, _segments));
        _groups.Add(log);
        _groups.Sort(static (left, right) => left.Id.CompareTo(right.Id));
        _heads = new FramePart[_groups.Count];
        return log;
    }

    // Builds the next frame, with one part per Raft group in it. Returns false if it must wait for PumpBackground. A
    // seal is a frame without records, written when idle so that damage before it cannot look like a torn write.
    private bool TryBuild(IReadOnlyList<WalBatch> batches, bool isSeal, out DiskWrite? write)
    {
        Invariant.Holds(
            _outstanding is null, $"a WAL frame is built before frame {_outstanding!.Header.Number} is durable");
        write = null;
        if (_postponed is not null || BeforeFirstFrame is not null)
        {
            // PumpBackground has work to finish before the first frame. A seal alone does not ask for that work.
            _isFirstFrameWaiting |= !isSeal;
            return false;
        }

        PlanParts(batches, everyGroup: isSeal || _position == _segment.FirstFrame);

        // A new term or vote is written twice, so that damage to one copy cannot make the member forget its vote.
        var doubled = _parts.Exists(static part => part.ChangesHardState);

        // Every frame needs space for two copies, because recovery duplicates the last one.
        var bytesNeeded = 2L * FrameHeader.SizeOf(_parts.Count, _builder.RecordBytes, _segment.Block);

        // A segment that may hold purged values is left before it is full, so that it can be erased.
        if (bytesNeeded > _segment.Length - _position || LeavesSegmentEarly)
        {
            // The frame now begins a segment, so it must have the state of every group.
            PlanParts(batches, everyGroup: true);
            if (!TryNextSegment(checked(FrameHeader.BytesOf(_parts.Count) + _builder.RecordBytes)))
            {
                return false;
            }
        }

        var header = MakeHeader(doubled ? FrameCopy.FirstOfTwo : FrameCopy.Only, isSeal);
        PlaceEntries(batches, header);
        var beginsSegment = header.Start == _segment.FirstFrame;
        _position += header.TotalSize;
        _end = new ChainEnd(header.Number, header.Hash());
        _parts.ForEach(static part => part.Log.OnFrameBuilt());
        _outstanding = new FramePlan
        {
            Header = header,
            Parts = _parts,

            // Naming the frame in the slots file lets recovery detect its loss, but costs a second fsync. Ordinary
            // writes therefore skip it, except the first of a segment: nothing else proves that the file was in use.
            Slot = doubled || isSeal || beginsSegment ? _slots.Next(StateWithFrame()) : null,
        };
        write = new DiskWrite(_segment.File, header.Start, _builder.Build(header))
        {
            HandOvers = HandOversOf(batches),
            Bytes = header.TotalSize,
            Records = header.Records,
            BeginsSegment = beginsSegment,
            Plan = _outstanding,
        };
        return true;
    }

    /// <summary>
    /// Plans each Raft group's part of the next frame. The first frame of a segment repeats the state of every group.
    /// Earlier segments are then needed only for their entries, and can be removed once those are trimmed.
    /// </summary>
    private void PlanParts(IReadOnlyList<WalBatch> batches, bool everyGroup)
    {
        _builder.Clear();
        _parts.Clear();
        var taken = 0;
        foreach (var log in _groups)
        {
            var batch = BatchOf(log.Id, batches);
            taken += batch is null ? 0 : 1;
            if (batch is not null || everyGroup)
            {
                _parts.Add(log.Plan(batch, _builder));
            }
        }

        if (taken != batches.Count)
        {
            throw new ArgumentException("Each batch must belong to a different, open group.", nameof(batches));
        }
    }

    private static WalBatch? BatchOf(GroupId group, IReadOnlyList<WalBatch> batches)
    {
        for (var i = 0; i < batches.Count; i++)
        {
            if (batches[i].Group == group)
            {
                if (batches[i].IsEmpty)
                {
                    throw new ArgumentException("A batch must not be empty.", nameof(batches));
                }

                return batches[i];
            }
        }

        return null;
    }

    private bool TryNextSegment(int frameBytes)
    {
        if (_maker.TryTake(frameBytes) is not { } next)
        {
            return false;
        }

        _segments.Attach(next);
        _segment = next;
        _position = next.FirstFrame;
        return true;
    }

    private FrameHeader MakeHeader(FrameCopy copy, bool isSeal)
    {
        for (var i = 0; i < _parts.Count; i++)
        {
            _heads[i] = _parts[i].Part;
        }

        return new FrameHeader
        {
            Block = _segment.Block,
            Copy = copy,
            IsSeal = isSeal,
            Segment = _segment.Id,
            Offset = _position,
            Number = _end.Number + 1,
            PreviousHash = _end.Hash,
            Parts = _heads.AsMemory(0, _parts.Count),
            RecordsChecksum = _builder.RecordsChecksum,
            Records = _builder.Records,
        };
    }

    private void PlaceEntries(IReadOnlyList<WalBatch> batches, in FrameHeader header)
    {
        var end = header.Offset + header.Bytes;
        foreach (var part in _parts)
        {
            end += part.Part.RecordBytes;
            part.Place(BatchOf(part.Log.Id, batches), header.Segment, end);
        }
    }

    private static (GroupId Group, WriteId UpTo)[] HandOversOf(IReadOnlyList<WalBatch> batches)
    {
        var handOvers = new (GroupId Group, WriteId UpTo)[batches.Count];
        for (var i = 0; i < handOvers.Length; i++)
        {
            handOvers[i] = (batches[i].Group, batches[i].UpTo);
        }

        return handOvers;
    }

    /// <summary>
    /// Returns each group's state as of the frame being built, including groups that the frame does not change.
    /// </summary>
    private SlotState StateWithFrame() => new(_end.Number, _end.Hash, [.. _groups.Select(log =>
        _parts.Find(part => part.Log == log) is { } part
            ? new GroupState(log.Id, part.Last, part.Part.HardState)
            : new GroupState(log.Id, log.Store.Last, log.HardState))])
    {
        Segment = Gaps.IdForSlot(_segment.Id),
    };
}

using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>The result of WAL recovery, including where writing resumes.</summary>
internal sealed class RecoveredLog
{
    public required IReadOnlyList<GroupReplay> Groups { get; init; }

    /// <summary>The events that occurred during recovery.</summary>
    public required IReadOnlyList<StorageFact> Facts { get; init; }

    public required StateSlots Slots { get; init; }

    public required WalGaps Gaps { get; init; }

    /// <summary>The segments with frames, oldest first. Writing continues in the last.</summary>
    public required List<WalSegment> Live { get; init; }

    /// <summary>The WAL segments that are prepared for future writes, and have no frames yet.</summary>
    public required List<WalSegment> Prepared { get; init; }

    public required ChainEnd End { get; init; }

    /// <summary>Where the next frame goes in the last live segment.</summary>
    public required int Position { get; init; }

    /// <summary>The writes that recovery had to postpone because the disk was full; null if there are none.</summary>
    public RecoveryWrites? Postponed { get; init; }
}

/// <summary>
/// Reads the log at startup, distinguishes a torn write from damage, and makes sure that the last frame is durable; see
/// docs/format/wal.md for the rules. It changes nothing until the log is validated, and is safe to repeat after a crash
/// at any point.
/// </summary>
internal sealed partial class WalRecovery(IFileSystem files, string directory, LogIdentity identity) : IDisposable
{
    private readonly List<StorageFact> _facts = [];
    private readonly List<WalSegment> _segments = [];
    private readonly List<string> _unfinished = [];
    private readonly WalGaps _gaps = new(files, directory);
    private readonly uint _crcStart = identity.CrcStart();

    private IReadOnlyList<string> _names = [];
    private WalReplay _replay = new();
    private StateSlots? _slots;
    private ChainEnd _end;
    private int _position;
    private int _current;
    private SegmentImage? _image;
    private byte[]? _inUse;
    private byte[]? _spare;
    private (SegmentImage Image, FoundFrame Frame)? _last;

    // Set if the replayed log contradicts the slots file. That is harmless in a stale file that is skipped later.
    private DamageException? _slotConflict;

    /// <summary>The number of the last valid frame; 0 if there is none.</summary>
    public ulong LastFrame => _end.Number;

    /// <summary>The number and hash of the last valid frame.</summary>
    public ChainEnd End => _end;

    /// <summary>The first group's log, as far as it has been read.</summary>
    public WalRecovered FirstGroup =>
        _replay.Groups.FirstOrDefault(static group => group.Id == GroupId.First)?.ToRecovered() ?? new();

    /// <summary>A frame that <see cref="WalPosition"/> records as durable; 0 if there is none.</summary>
    public ulong SavedFrame { get; init; }

    /// <summary>Reads and validates the log. Changes no file.</summary>
    public void Read()
    {
        // The slots file names a frame that is known to be durable. Without it, a truncated log would go unnoticed.
        TakeInventory();
        var hasSlots = _names.Contains(StateSlots.Name);
        if (_segments.Count == 0 && !hasSlots)
        {
            // No log has been created yet.
            return;
        }

        var path = Path.Join(directory, StateSlots.Name);
        if (!hasSlots)
        {
            throw new DamageException(path, 0, "the file is missing, although log segments exist");
        }

        _slots = StateSlots.Open(files, directory, identity);
        if (_slots.IsOneBad)
        {
            _facts.Add(new StorageFact.SlotBad(path));
        }

        var tail = FollowChain(_slots.Newest);
        RequireSkippedIsCovered(_slots.Newest);
        ValidateTail(tail, _slots.Newest);
        _gaps.Read(_names, FindEnd(_slots.Newest));
        _facts.AddRange(_gaps.Warnings.Select(static warning => new StorageFact.WalGap(warning)));
    }

    /// <summary>
    /// Makes the log durable after <see cref="Read"/>, and hands its files to the caller. Returns null if there is no
    /// log yet.
    /// </summary>
    public RecoveredLog? Complete()
    {
        SyncLaterSegments();
        RemoveUnfinished();
        _gaps.Update();
        var log = _slots is null ? null : Result(_slots, MakeDurable(_slots));
        _segments.Clear();
        _slots = null;
        return log;
    }

    /// <summary>
    /// For a Raft group whose log is unusable, reads the state that can still be trusted. Changes no file. Returns null
    /// if the group's latest term and vote may have been lost.
    /// </summary>
    public LogRemains? ReadRemains(GroupId group)
    {
        using var slots = StateSlots.Open(files, directory, identity);
        if (slots.Newest.MayBeOutdated || !Array.Exists(slots.Newest.Groups, state => state.Group == group))
        {
            return null;
        }

        var newest = Array.Find(slots.Newest.Groups, state => state.Group == group);
        var isWhole = TryReadAll(slots.Newest);
        var log = _replay.Groups.FirstOrDefault(replay => replay.Id == group)?.ToRecovered() ?? new();

        // The term in StateSlots is up to date even when its last entry is not, unless the file is an old copy.
        var state = log.HardState.Term > newest.HardState.Term ? log.HardState : newest.HardState;
        return new LogRemains(state, isWhole ? newest.Last : AboveEntriesOf(state), log.Configs.LastOrDefault());
    }

    /// <summary>
    /// Like <see cref="ReadRemains"/>, but takes the first group's term and vote from the log that <see cref="Read"/>
    /// has validated. Returns null unless its end is verified, because a missing file may have held a later term.
    /// </summary>
    public LogRemains? ToRemains()
    {
        var log = FirstGroup;
        return FindEnd(_slots?.Newest).Kind == WalEndKind.Verified
            ? new LogRemains(log.HardState, AboveEntriesOf(log.HardState), log.Configs.LastOrDefault())
            : null;
    }

    /// <summary>Closes the files, unless recovery was completed.</summary>
    public void Dispose()
    {
        _segments.ForEach(static segment => segment.Dispose());
        _slots?.Dispose();
    }

    // An upper bound for a log whose last entry is uncertain: the start of the next term.
    private static EntryId AboveEntriesOf(HardState state) => new(state.Term.Next, LogIndex.Zero);

    // Reads the whole log. Returns true if it is intact and ends with the frame that `slot` records as durable.
    private bool TryReadAll(SlotState slot)
    {
        try
        {
            TakeInventory();
            return FollowChain(slot).Kind == TailKind.Nothing && slot.Number == _end.Number
                && FindEnd(slot).Kind != WalEndKind.Gap;
        }
        catch (DamageException)
        {
            return false;
        }
    }

    private WalEnd FindEnd(SlotState? slot) =>
        _last is var (image, _) ? WalEnd.Of(_names, image.Segment.Id, _end.Number, slot) : default;

    // Opens the segments, and notes temporary and unknown files.
    private void TakeInventory()
    {
        _names = files.List(directory);
        foreach (var name in _names)
        {
            var path = Path.Join(directory, name);
            if (name.EndsWith(AtomicFile.TempExtension, StringComparison.Ordinal))
            {
                _unfinished.Add(path);
            }
            else if (WalSegment.IdOf(name) is { } id)
            {
                _segments.Add(OpenSegment(path, id));
            }
            else if (name != StateSlots.Name && !DamagedFiles.IsDamagedName(name) && !WalVolumes.IsIgnored(name)
                && WalGaps.SegmentOf(name) is null)
            {
                _facts.Add(new StorageFact.UnknownFile(path));
            }
        }

        _segments.Sort((left, right) => left.Id.CompareTo(right.Id));
    }

    private void RemoveUnfinished()
    {
        foreach (var path in _unfinished)
        {
            try
            {
                files.Delete(path);
                _facts.Add(new StorageFact.TempFileRemoved(path));
            }
            catch (DiskFullException)
            {
                // Leave the temporary file in place. On a copy-on-write file system, even deleting a file needs free
                // space.
                _facts.Add(new StorageFact.TempFileLeft(path));
            }
        }
    }

    private WalSegment OpenSegment(string path, ulong id)
    {
        var file = files.Open(path, writable: true);
        try
        {
            var header = new byte[SegmentHeader.Bytes];
            DamageCheck.Read(file, 0, header);
            var form = SegmentHeader.Check(header, file.Length, path, id, identity);
            return new WalSegment(id, file, (int)file.Length, form);
        }
        catch (DamageException damage) when (Covered > LogIndex.Zero)
        {
            return SkipSegment(id, file, damage);
        }
        catch (StorageException)
        {
            file.Dispose();
            throw;
        }
    }

    // Reads a WAL segment into the spare buffer, because allocating a new buffer would cost more than the read. One
    // spare is enough: at most one segment besides the current one is in use at a time.
    private SegmentImage Load(int segment)
    {
        try
        {
            _spare = DamageCheck.ReadAll(_segments[segment].File, _spare);
        }
        catch (DamageException damage) when (damage.MayPass && Covered > LogIndex.Zero)
        {
            _spare = ReadSuffix(segment);
        }

        return new SegmentImage(_segments[segment], _spare, _crcStart);
    }

    private void MakeCurrent(SegmentImage loaded) => (_image, _inUse, _spare) = (loaded, _spare, _inUse);

    // Replays the frames, and returns what follows the last one.
    private Tail FollowChain(SlotState slot)
    {
        // At this point, a retired segment is one whose header is unusable. The log can only begin after it.
        _current = _segments.FindLastIndex(static segment => segment.IsRetired) + 1;
        if (_current == _segments.Count)
        {
            return new Tail(TailKind.Nothing);
        }

        MakeCurrent(Load(_current));
        _position = _segments[_current].FirstFrame;
        // A frame beyond the last valid one means that the chain has a gap. Try to continue after the gap.
        Tail tail;
        do
        {
            while (TryNext(out var found))
            {
                ReplayFrame(found, slot);
            }

            tail = SearchTail();
        }
        while (tail.Kind == TailKind.LaterFrame && TryResume(tail));
        // A frame that contradicts the slots file is an error only now, because TryResume may have skipped it.
        return _slotConflict is null ? tail : throw _slotConflict;
    }

    /// <summary>Finds frame n+1, which is right after frame n or at the start of the next segment.</summary>
    private bool TryNext(out FoundFrame found)
    {
        if (_image!.TryContinue(_position, _end, out found))
        {
            return true;
        }

        if (_current + 1 == _segments.Count)
        {
            return false;
        }

        // Continue in the next WAL segment. If no frame has been read yet, accept only frame 1, which may have been too
        // large for the first segment. A higher number would mean that the first segment has lost its frames.
        var next = Load(_current + 1);
        if (!next.TryContinue(next.Segment.FirstFrame, _end, out found))
        {
            return false;
        }

        var hasNoFrameYet = _end.Number == 0;
        if (hasNoFrameYet && found.Header.Number != 1)
        {
            return false;
        }

        MakeCurrent(next);
        _current++;
        return true;
    }

    private void ReplayFrame(FoundFrame found, SlotState slot)
    {
        var frame = found.Header;
        if (found.BadCopy >= 0)
        {
            _facts.Add(new StorageFact.FrameCopyBad(_image!.Segment.File.Path, found.BadCopy, frame.Number));
        }

        _replay.Take(_image!, frame);
        _end = new ChainEnd(frame.Number, frame.Hash());
        _position = frame.Start + frame.TotalSize;
        _last = (_image!, found);
        if (slot.Number == _end.Number && slot.Hash != _end.Hash)
        {
            _slotConflict = new DamageException(
                _image!.Segment.File.Path, frame.Offset, $"batch {frame.Number} is not the one that was acknowledged");
        }
    }

    /// <summary>
    /// Decides whether the log is intact, torn or damaged. It uses the data after the last valid frame, and the frame
    /// that the WAL's slots file (<see cref="StateSlots"/>) records as durable.
    /// </summary>
    /// <param name="tail">What was found after the last valid frame.</param>
    /// <param name="slotIsLater">Whether the slots file names a frame after the last valid one.</param>
    private static LogEnd ClassifyEnd(TailKind tail, bool slotIsLater) => (tail, slotIsLater) switch
    {
        (TailKind.Nothing, false) => LogEnd.Whole,
        (TailKind.Remains, false) => LogEnd.Torn,
        (TailKind.LaterFrame, false) => LogEnd.Damaged,
        (TailKind.Nothing, true) => LogEnd.Damaged,
        (TailKind.Remains, true) => LogEnd.Damaged,
        (TailKind.LaterFrame, true) => LogEnd.Damaged,
        _ => throw new InvariantViolationException($"cannot classify a WAL tail of kind {tail}"),
    };

    // Accepts a torn write after the last valid frame (_end), and throws if a frame that was durable is missing.
    private void ValidateTail(Tail tail, SlotState slot)
    {
        switch (ClassifyEnd(tail.Kind, slotIsLater: slot.Number > _end.Number))
        {
            // The incomplete frame was once durable, so it is damaged. Do not widen this to a later SavedFrame: the WAL
            // may then be an old copy with an outdated vote, which WalPosition.Require must reject instead.
            case LogEnd.Torn when SavedFrame == _end.Number + 1:
                throw MissingFrame($"{WalPosition.FileName} records it as durable");
            case LogEnd.Torn:
                _facts.Add(new StorageFact.WalTailCut(tail.Path, tail.Offset, _end.Number + 1));
                break;
            case LogEnd.Damaged:
                throw MissingFrame(tail.Kind == TailKind.LaterFrame
                    ? tail.Proof
                    : $"{Path.Join(directory, StateSlots.Name)} records batch {slot.Number} as durable");
        }
    }

    // Syncs the WAL segments after the end of the log. They may look empty but hold a few bytes of a torn write that
    // exist only in the page cache. Without a sync, a power failure could change what recovery has read. MakeDurable
    // syncs the segment in which the log ends.
    private void SyncLaterSegments()
    {
        try
        {
            foreach (var segment in _segments.Skip(_current + 1))
            {
                segment.File.Sync();
            }
        }
        catch (DiskFullException full)
        {
            _facts.Add(new StorageFact.NoRoom(full.Path));
        }
    }

    /// <summary>
    /// Classifies the bytes after the last valid frame. If they hold both a partly written frame and evidence of a
    /// later frame, the result is LaterFrame.
    /// </summary>
    private Tail SearchTail()
    {
        var tail = new Tail(TailKind.Nothing);
        for (var i = _current; i < _segments.Count; i++)
        {
            var image = i == _current ? _image! : Load(i);
            var path = image.Segment.File.Path;
            var finding = image.SearchTail(i == _current ? _position : image.Segment.FirstFrame, _end);

            // Proof is the offset of a later frame, and Torn that of a partial write. Each is -1 if there is none.
            if (finding.Proof >= 0)
            {
                return new Tail(TailKind.LaterFrame, path, finding.Proof, finding.ProofNumber);
            }

            if (tail.Kind == TailKind.Nothing && finding.Torn >= 0)
            {
                tail = new Tail(TailKind.Remains, path, finding.Torn);
            }
        }

        return tail;
    }

    private DamageException MissingFrame(string proof)
    {
        var path = _segments.Count > 0 ? _segments[_current].File.Path : directory;
        var what = $"batch {_end.Number + 1} is missing or damaged, but it was acknowledged: {proof}";
        if (FindEnd(_slots?.Newest) is not { Kind: WalEndKind.Lost or WalEndKind.Gap, Segment: var missing })
        {
            return new DamageException(path, _position, what);
        }

        return new DamageException(path, _position, what, Path.Join(directory, WalSegment.NameOf(missing)));
    }

    // Makes the recovered log durable by syncing its directory and rewriting its last frame. Having read the log is not
    // enough, because data and file names may exist only in the page cache (fsync failures, ATC 2020). If the disk is
    // full, returns the writes that remain to be done.
    private RecoveryWrites? MakeDurable(StateSlots slots)
    {
        files.SyncDirectory(directory);
        if (_last is not var (image, frame))
        {
            return null;
        }

        var writes = new RecoveryWrites();
        PlanRewrite(writes, image, frame);
        var groups = _replay.Groups.Select(static group => group.State);
        var segment = _gaps.IdForSlot(image.Segment.Id);
        writes.Add(slots.Next(new SlotState(_end.Number, _end.Hash, [.. groups]) { Segment = segment }));
        var diskFull = writes.TryRun();
        if (diskFull is null)
        {
            return null;
        }

        _facts.Add(new StorageFact.NoRoom(diskFull.Path));

        // If the WAL's slots file already names the last frame, that frame is durable: the file is updated only after a
        // frame has been synced.
        var isDurable = slots.Newest.Number == _end.Number || IsOnDisk(image, frame.Header);
        foreach (var group in _replay.Groups)
        {
            // Pass the parts that may not be on disk, so that the group does not count their entries as durable.
            group.PostponeSync(isDurable ? [] : frame.Header.Parts.Span);
        }

        return writes;
    }

    // Plans the writes that store the last frame twice in the WAL. A torn write can destroy a whole page, so one copy
    // must be durable while the other is written. The first copy is therefore overwritten only once the second is
    // durable. An intact second copy is never overwritten: after an earlier recovery, it may be the only durable one.
    private void PlanRewrite(RecoveryWrites writes, SegmentImage image, FoundFrame last)
    {
        var frame = last.Header;
        if (frame.Copy == FrameCopy.Only && !FitsTwice(image, frame))
        {
            Add(FrameCopy.Only);
            return;
        }

        var isSecondCopyDamaged = frame.Copy == FrameCopy.FirstOfTwo && last.BadCopy >= 0;
        if (frame.Copy == FrameCopy.Only || isSecondCopyDamaged)
        {
            Add(FrameCopy.SecondOfTwo);
        }

        Add(FrameCopy.FirstOfTwo);
        _position = frame.Start + (2 * frame.Size);

        void Add(FrameCopy copy) =>
            writes.Add(new SyncedWrite(image.Segment.File, frame.At(copy).Offset, image.CopyOf(frame, copy)));
    }

    // Whether the WAL segment has space for a second copy of the frame. Only segments written in format version 2 can
    // lack that space.
    private static bool FitsTwice(SegmentImage image, in FrameHeader frame) =>
        2 * frame.Size <= image.Segment.Length - frame.Start;

    // Proves that a frame is durable without needing free space: syncs, then reads it back bypassing the page cache.
    private static bool IsOnDisk(SegmentImage image, FrameHeader frame)
    {
        if (image.Segment.File is not IUncachedFile file)
        {
            return false;
        }

        try
        {
            image.Segment.File.Sync();
        }
        catch (DiskFullException)
        {
            return false;
        }

        var found = new byte[frame.Size];
        return Holds(frame.Copy) || (FitsTwice(image, frame) && Holds(FrameCopy.SecondOfTwo));

        bool Holds(FrameCopy copy) =>
            file.TryReadUncached(frame.At(copy).Offset, found) && found.SequenceEqual(image.CopyOf(frame, copy));
    }

    private RecoveredLog Result(StateSlots slots, RecoveryWrites? postponed)
    {
        var live = _segments.Take(_current + 1).ToList();
        _facts.Add(new StorageFact.WalRecovered(
            _replay.Frames, live.Count, [.. _replay.Groups.Select(static group => group.Table.Span)]));
        return new RecoveredLog
        {
            Groups = _replay.Groups,
            Facts = _facts,
            Slots = slots,
            Gaps = _gaps,
            Live = live,
            Prepared = _segments.Skip(_current + 1).ToList(),
            End = _end,
            Position = _position,
            Postponed = postponed,
        };
    }

    /// <summary>What follows the last valid frame of the log.</summary>
    private enum TailKind
    {
        Nothing,

        /// <summary>The remains of a partly written next frame.</summary>
        Remains,

        /// <summary>
        /// The next frame is missing from its expected position, but must have been acknowledged. The scan found either
        /// an intact copy of it elsewhere, or the header of a later frame.
        /// </summary>
        LaterFrame,
    }

    private enum LogEnd
    {
        Whole,

        /// <summary>The last write was never acknowledged, so it is discarded.</summary>
        Torn,

        /// <summary>Something that was acknowledged is missing.</summary>
        Damaged,
    }

    private readonly record struct Tail(TailKind Kind, string Path = "", int Offset = 0, ulong Number = 0)
    {
        public string Proof => $"batch {Number} is at {Path}:{Offset}";
    }
}

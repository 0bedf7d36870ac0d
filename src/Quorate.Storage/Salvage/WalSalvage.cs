using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// The entries that can still be read from a damaged WAL. A readable entry is left out if a later, lost frame may have
/// replaced it with another leader's entry.
/// </summary>
internal sealed class WalSalvage
{
    private readonly SalvageSource _source;
    private readonly List<SalvagedRecord> _entries = [];
    private readonly List<(ulong Id, long? TruncatedAt)> _segments = [];
    private readonly List<ulong> _blankSegments = [];
    private LogIndex _committed;
    private ulong _lastIntactFrame;
    private ChainEnd? _endAtStartup;
    private ulong? _tornAtStartup;
    private ulong _savedFrame;
    private bool _isOutdated;

    /// <summary>Reads the WAL, and reports its damage.</summary>
    public WalSalvage(SalvageSource source)
    {
        _source = source;
        if (!CheckWalExists())
        {
            IsEndUnknown = true;
            return;
        }

        EarlierGaps = [.. Files.List(source.WalPath).Select(WalGaps.SegmentOf).OfType<ulong>()
            .Select(segment => WalGaps.Describe(source.WalPath, segment))];
        var slot = ReadSlot();
        var found = ReadFrames();
        CheckAsAtStartup();
        ChainEnd? recorded = slot is { } saved ? new ChainEnd(saved.Number, saved.Hash) : null;
        var chain = new SalvagedChain(Files, found, _endAtStartup ?? recorded);
        var frames = chain.Frames;

        // A frame that the slots file records as durable cannot be a torn write.
        var endsInTornWrite = frames is [.., var last] && last.Header.Number > slot?.Number
            && !IsCutOff(last) && IsTorn(last);
        if (endsInTornWrite)
        {
            HasTornTail = true;
            frames.RemoveAt(frames.Count - 1);
        }

        frames.ForEach(Replay);

        // If the slots file records a last frame that is now damaged or missing, it still shows where the log ended.
        if (slot is { Groups: [var group, ..], Number: var durable } && durable > _lastIntactFrame
            && (frames.Count == 0 || durable >= frames[^1].Header.Number))
        {
            ContinueAfter(group.Last, followsDamage: true);
        }

        // LastHeld is the last entry that the member may have held before an earlier loss of its log. _savedFrame is
        // durable according to WalPosition. AtStartup is null if normal recovery failed or found no frames.
        var isEndMissing = frames.Count == 0 || chain.IsEndAmbiguous || source.LastHeld > Last || _isOutdated
            || frames[^1].Header.Number < _savedFrame || !CheckEnd(frames[^1].Header, slot);
        IsEndUnknown = isEndMissing || (AtStartup is null && MayHaveLostFramesAfter(frames[^1], slot?.Number));
    }

    /// <summary>The log that startup would recover; null if startup would reject the WAL.</summary>
    public WalRecovered? AtStartup { get; private set; }

    /// <summary>Describes the stale files that startup would skip, and an end that cannot be verified.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Describes the missing files that a startup has continued without; see <see cref="WalGaps"/>.</summary>
    public IReadOnlyList<string> EarlierGaps { get; } = [];

    /// <summary>The entries in ascending order. Indexes that are left out have been trimmed or lost.</summary>
    public IReadOnlyList<SalvagedRecord> Entries => _entries;

    /// <summary>The last entry that the log is known to have had.</summary>
    public EntryId Last { get; private set; }

    /// <summary>Whether entries after <see cref="Last"/> may have been lost.</summary>
    public bool IsEndUnknown { get; }

    /// <summary>Whether no file follows the last frame. Nothing shows a loss then, and nothing rules one out.</summary>
    public bool IsEndUnverified { get; private set; }

    /// <summary>Whether the log ends in an incomplete write, which is ignored as it is at startup.</summary>
    public bool HasTornTail { get; private set; }

    private SalvageFiles Files => _source.Files;

    // A WAL without any file is reported once, and in the same words as at startup.
    private bool CheckWalExists()
    {
        var isPresent = false;
        Files.Check(() =>
        {
            Files.RequireWalVolume(_source.Directory, _source.Generation);
            isPresent = Files.List(_source.WalPath).All(WalVolumes.IsIgnored)
                ? throw DataDirectory.LogIsGone(_source.WalPath)
                : true;
        });
        return isPresent;
    }

    private SlotState? ReadSlot()
    {
        // The WAL's slots file has two independent slots. Parse an in-memory copy of the file, so that an I/O error
        // in one slot does not prevent reading the other.
        var copy = new MemoryFileSystem();
        copy.CreateDirectory(_source.WalPath);
        AtomicFile.Write(
            copy, _source.WalPath, StateSlots.Name, Files.ReadAll(Path.Join(_source.WalPath, StateSlots.Name)));
        SlotState? slot = null;
        Files.Check(() =>
        {
            using var slots = StateSlots.Open(copy, _source.WalPath, _source.Identity);
            slot = slots.Newest;
        });
        return slot;
    }

    private List<SalvagedFrame> ReadFrames()
    {
        var frames = new List<SalvagedFrame>();
        foreach (var id in Files.List(_source.WalPath).Select(WalSegment.IdOf).OfType<ulong>())
        {
            using var file = Files.Open(Path.Join(_source.WalPath, WalSegment.NameOf(id)));
            var segment = file is null ? null : new FrameSalvage(_source, file, id);
            // Null means that the file is complete. One that cannot be opened counts as truncated at 0.
            long? truncatedAt = segment is { IsTruncated: false } ? null : file?.Length ?? 0;
            _segments.Add((id, truncatedAt));
            if (segment is { IsBlank: true })
            {
                _blankSegments.Add(id);
            }

            frames.AddRange(segment?.ReadFrames() ?? []);
        }

        return frames;
    }

    // Runs normal WAL recovery without changing any file. This also finds damage that does not lose an entry: in WAL
    // segment headers, in padding, or in the redundant copy of a frame.
    private void CheckAsAtStartup() => Files.Check(() =>
    {
        if (_segments.Count == 0)
        {
            throw DataDirectory.LogIsGone(_source.WalPath);
        }

        var overlay = Files.CreateOverlay();
        var position = new WalPosition(overlay, _source.WalPath, _source.SnapshotPath, _source.Identity);
        using var recovery = position.BeginRecovery();
        _savedFrame = recovery.SavedFrame;
        recovery.Read();
        _endAtStartup = recovery.End;
        using var wal = Wal.Open(new WalOptions(), overlay, _source.WalPath, _source.Identity, recovery);
        AtStartup = wal.HasFrames ? wal.OpenGroup(GroupId.First).Recovered : null;
        foreach (var fact in wal.RecoveryFacts)
        {
            if (fact is StorageFact.WalTailCut cut)
            {
                HasTornTail = true;
                _tornAtStartup = cut.Batch;
            }
            else if (fact is StorageFact.FrameCopyBad copy)
            {
                Files.Report(DamageFinding.OfCopy(copy.Path, copy.Offset, copy.Batch));
            }
            else if (fact is StorageFact.SlotBad slot)
            {
                Files.Report(slot.Path, 0, "one of the two slots is damaged");
            }
            else if (fact is StorageFact.WalPrefixSkipped { MayBeStale: true })
            {
                // The skipped segments may only be old files that a copy of the directory left behind.
                Notes.Add($"{fact}");
            }
            else if (fact is StorageFact.WalPrefixSkipped skipped)
            {
                Files.Report(DamageFinding.Of(skipped.Damage));
            }
        }

        // Require throws if the WAL is older than the rest of the data directory. The flag then stays set.
        _isOutdated = true;
        position.Require(recovery, _source.LastHeld);
        _isOutdated = false;
    });

    // Adds a frame's readable entries, in place of those that it overwrote. An install marker is not an entry: it
    // records that a snapshot replaced the log up to its index, or the whole log.
    private void Replay(SalvagedFrame frame)
    {
        var header = frame.Header;
        var part = frame.Header.Parts.Span[0];
        ContinueAfter(part.Base, followsDamage: header.Number != _lastIntactFrame + 1 || frame.DamagedAt is not null);
        var markers = 0;
        foreach (var record in frame.Records)
        {
            if ((byte)record.Kind == InstallMarker.Kind)
            {
                var keepsSuffix = InstallMarker.Read(record.Id, record.Payload)?.KeepSuffix == true;
                _entries.RemoveAll(entry => !keepsSuffix || entry.Id.Index <= record.Id.Index);
                markers++;
            }
            else if (record.Id.Index > Last.Index)
            {
                _entries.Add(record);
                Last = record.Id;
            }
        }

        _committed = LogIndex.Max(_committed, part.CommitHint);
        if (frame.DamagedAt is { } offset)
        {
            var lost = header.Records - frame.Records.Count;
            Files.Report(frame.Path, offset, $"batch {header.Number} has lost {lost} of its {header.Records} records");

            // The header still shows how many entries the frame had.
            Last = new EntryId(part.HardState.Term, part.Base.Index + (header.Records - markers));
        }
        else
        {
            _lastIntactFrame = header.Number;
        }
    }

    // Drops the salvaged entries after `previous`. If followsDamage is set, the preceding WAL frames were lost, and
    // they may have overwritten uncommitted entries. Those entries are then dropped too, unless they have the same term
    // as `previous`: a leader never overwrites its own entries.
    private void ContinueAfter(EntryId previous, bool followsDamage)
    {
        while (_entries is [.., var last])
        {
            var isReplaced = last.Id.Index > previous.Index;
            var mayBeOverwritten = followsDamage && last.Id.Term != previous.Term && last.Id.Index > _committed;
            if (!isReplaced && !mayBeOverwritten)
            {
                break;
            }

            _entries.RemoveAt(_entries.Count - 1);
        }

        Last = previous;
    }

    // A write can also tear after its last record. Startup discards such a frame, and so does salvage.
    private bool IsTorn(SalvagedFrame frame) => frame.IsReliable
        ? frame.Header.Number == _tornAtStartup && !frame.IsCorrected
        : frame.DamagedAt is not null || AtStartup is not null;

    // Whether the file is truncated or unreadable within the frame. A crash during a write causes neither, so such a
    // frame is treated as damaged rather than as a torn write.
    private bool IsCutOff(SalvagedFrame frame) =>
        TruncatedAt(frame) < frame.Header.Offset + frame.Header.Size
        || Files.IsUnreadable(frame.Path, frame.Header.Offset, frame.Header.Size);

    private long? TruncatedAt(SalvagedFrame frame) => _segments.Find(one => one.Id == frame.Header.Segment).TruncatedAt;

    // Reports the files that are missing after `last`. Returns false if one of them may have held frames.
    private bool CheckEnd(in FrameHeader last, SlotState? slot)
    {
        var end = WalEnd.Of(Files.List(_source.WalPath), last.Segment, last.Number, slot);
        var path = Path.Join(_source.WalPath, WalSegment.NameOf(end.Segment));
        switch (end.Kind)
        {
            case WalEndKind.Lost:
                Files.Report(path, 0, "the file is missing, although it held acknowledged writes");
                return false;
            case WalEndKind.Gap:
                Files.Report(path, 0, "the file is missing, although later WAL files exist");
                return false;
            case WalEndKind.Unverified:
                IsEndUnverified = true;
                Notes.Add(
                    $"the end of the WAL cannot be verified, because {path} does not exist. That is normal on a full "
                    + "disk or just after a new file was begun; but if WAL files were deleted, their entries are lost");
                return true;
            default:
                return true;
        }
    }

    // Whether frames after `last` may have been lost: the bytes where the next frame belongs are missing or unreadable.
    // `durable` is the frame number that the WAL separately recorded as synced.
    // - If it is above the number of `last`, the caller handles the loss up to that frame, which explains unreadable
    //   bytes after `last`. A truncated segment may have held even later frames.
    // - Otherwise it does not show where the log ended, because most frames are not recorded.
    private bool MayHaveLostFramesAfter(SalvagedFrame last, ulong? durable)
    {
        var id = last.Header.Segment;
        var number = last.Header.Number;
        var size = FrameHeader.SizeOf(parts: 1, last.Header.RecordBytes, FrameHeader.BlockMax);
        var end = last.Header.Offset + size;

        // If only the first of two copies could be read, the next frame still follows the second.
        var next = last.Header.Copy == FrameCopy.FirstOfTwo ? end + size : end;

        // Without a later segment, this is (0, null), which does not count as truncated.
        var following = _segments.Find(one => one.Id > id);
        var isNextHeaderCutOff = TruncatedAt(last) < next + last.Header.Bytes;
        if (isNextHeaderCutOff)
        {
            return true;
        }

        // The block size may be smaller than assumed, so the next frame can begin before `next`.
        var isLossHandled = durable > number;
        if (!isLossHandled && Files.IsUnreadable(last.Path, end, next - end + 1))
        {
            return true;
        }

        // Any frame may be the last of its segment, because the next one may have been too large for the space left.
        if (following.TruncatedAt is not null || _blankSegments.Contains(following.Id))
        {
            return true;
        }

        var followingPath = Path.Join(_source.WalPath, WalSegment.NameOf(following.Id));
        return Files.IsUnreadable(followingPath, 0, FrameHeader.BlockMax + last.Header.Bytes);
    }
}

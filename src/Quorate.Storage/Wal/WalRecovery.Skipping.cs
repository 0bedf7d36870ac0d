using Quorate.Raft;

namespace Quorate.Storage;

/// <content>
/// Skips damage and stale files in the part of the WAL that a checkpoint covers. Every frame has its group's term, vote
/// and preceding entry, so the log can begin at any frame, as it does after old segments are removed.
/// </content>
internal sealed partial class WalRecovery
{
    private readonly List<StorageFact.WalPrefixSkipped> _skipped = [];

    // Where the replayed log begins, and the end of the last block that failed to read.
    private (int Segment, int Offset) _start;
    private (int Segment, int Offset) _unreadableEnd;
    private DamageException? _readError;

    /// <summary>The last entry of the first group's newest checkpoint; zero if there is none.</summary>
    public LogIndex Covered { get; init; }

    // The log must begin after a segment with a damaged header. The result serves only to delete the file.
    private WalSegment SkipSegment(ulong id, IFile file, DamageException damage)
    {
        _skipped.Add(new StorageFact.WalPrefixSkipped(damage, MayBeStale: false));
        _readError ??= damage.MayPass ? damage : null;
        return new WalSegment(id, file, length: 0, default) { IsRetired = true };
    }

    // Reads the part of a segment that follows its last unreadable block, with zeros for the rest.
    private byte[] ReadSuffix(int segment)
    {
        var bytes = new byte[_segments[segment].Length];
        var block = _segments[segment].Block;
        var end = bytes.Length;
        try
        {
            for (; end >= block; end -= block)
            {
                DamageCheck.Read(_segments[segment].File, end - block, bytes.AsSpan(end - block, block));
            }
        }
        catch (DamageException damage) when (damage.MayPass)
        {
            // The block before `end` had an I/O error. Remember the error that lies furthest into the log.
            Array.Clear(bytes, 0, end);
            if ((segment, end).CompareTo(_unreadableEnd) > 0)
            {
                _unreadableEnd = (segment, end);
                _readError = damage;
            }
        }

        return bytes;
    }

    // Moves to the first intact frame after a break in the chain. `tail` is the evidence of that break.
    // Returns false if there is no such frame, or if the log cannot continue with it.
    private bool TryResume(Tail tail)
    {
        for (var i = _current; i < _segments.Count; i++)
        {
            var image = i == _current ? _image! : Load(i);
            if (image.FindAfter(i == _current ? _position : image.Segment.FirstFrame, _end) is not { } frame)
            {
                continue;
            }

            var beginsSegment = i > _current && frame.Start == image.Segment.FirstFrame;

            // A frame that no entry precedes needs no checkpoint.
            var mayBeCovered = Covered > LogIndex.Zero || frame.Parts.Span[0].Base == EntryId.Zero;
            if (frame.Number > _end.Number + 1 && mayBeCovered)
            {
                // Frames are missing. Restart the replay here; RequireSkippedIsCovered checks later that this is safe.
                // A gap that ends exactly at the start of a segment may not be damage: the earlier segments may be old
                // files, such as rsync leaves without --delete.
                var mayBeStale = beginsSegment && tail.Number == frame.Number && _readError is null;
                _skipped.Add(new StorageFact.WalPrefixSkipped(MissingFrame(tail.Proof), mayBeStale));
                _replay = new WalReplay();
                _end = default;
                _start = (i, frame.Start);
                _slotConflict = null;

                // A segment that was skipped, even in part, is retired: it will be deleted rather than reused.
                var retiredCount = beginsSegment ? i : i + 1;
                _segments[..retiredCount].ForEach(static segment => segment.IsRetired = true);
            }
            else if (!beginsSegment || frame.Number != _end.Number + 1 || frame.PreviousHash != _end.Hash)
            {
                // Without a gap to skip, the frame must continue the hash chain at the start of a later segment, which
                // means that the segments between were never used. This one does not.
                return false;
            }

            if (i > _current)
            {
                MakeCurrent(image);
            }

            _current = i;
            _position = frame.Start;
            return true;
        }

        return false;
    }

    // A read error takes precedence over the damage that it seems to cause, because it may be transient.
    private void RequireSkippedIsCovered(SlotState slot)
    {
        // Fail if a block is unreadable after the start of the replay, or if no checkpoint covers the skipped frames.
        if (_unreadableEnd.CompareTo(_start) > 0 || (_skipped.Count > 0 && !IsCovered(slot)))
        {
            throw _readError ?? _skipped[^1].Damage;
        }

        _facts.AddRange(_skipped);
        if (_readError is not null)
        {
            // Startup reports this error if the checkpoint that covers the skipped frames turns out to be unusable.
            _replay.Groups[0].SkippedReadError = _readError;
        }
    }

    // A frame need not have a part for every group, so nothing is skipped in a log that several groups share.
    private bool IsCovered(SlotState slot) =>
        _replay.Groups is [var group] && group.Id == GroupId.First && group.Table.Before.Index <= Covered
        && Array.TrueForAll(
            slot.Groups, known => known.Group == group.Id && known.HardState.Term <= group.State.HardState.Term);
}

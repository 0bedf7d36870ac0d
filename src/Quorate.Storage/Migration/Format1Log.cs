using System.Buffers.Binary;
using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// Reads the WAL of a data directory in format version 1, without changing it. It distinguishes torn writes from
/// corruption by the same rules as later versions; see docs/format/wal.md.
/// </summary>
internal sealed class Format1Log : IDisposable
{
    private const int Block = Format1Frame.Block;

    private readonly List<WalSegment> _segments = [];
    private readonly List<StorageFact> _facts = [];
    private readonly GroupReplay _replay = new(GroupId.First);
    private readonly uint _crcStart;
    private ChainEnd _end;

    private Format1Log(LogIdentity identity) => _crcStart = identity.CrcStart();

    /// <summary>Term, vote and the headers of the entries.</summary>
    public WalRecovered Recovered => _replay.ToRecovered();

    /// <summary>The torn write at the end of the log, if there is one.</summary>
    public IReadOnlyList<StorageFact> Facts => _facts;

    /// <exception cref="DamageException">Acknowledged data is damaged, missing or unreadable.</exception>
    public static Format1Log Open(IFileSystem files, string directory, LogIdentity identity)
    {
        var log = new Format1Log(identity);
        try
        {
            foreach (var id in files.List(directory).Select(WalSegment.IdOf).OfType<ulong>().Order())
            {
                log._segments.Add(OpenSegment(files, Path.Join(directory, WalSegment.NameOf(id)), id, identity));
            }

            log.Replay(log.ReadSlots(files, Path.Join(directory, StateSlots.Name)));
            return log._end.Number > 0 ? log : throw new DamageException(directory, 0, "the log has no frames");
        }
        catch (StorageException)
        {
            log.Dispose();
            throw;
        }
    }

    /// <summary>Whether the log contains this entry, or begins directly after it.</summary>
    public bool Contains(EntryId id) => _replay.Table.TryGetTerm(id.Index, out var term) && term == id.Term;

    /// <summary>Reads the payload of one of the entries in <see cref="Recovered"/>.</summary>
    public ReadOnlySpan<byte> ReadPayload(EntryHeader entry)
    {
        Invariant.Holds(
            _replay.Table.TryGet(entry.Id.Index, out var place),
            $"recovered entry {entry.Id} is not in the WAL that is being migrated");
        var file = _segments.Find(segment => segment.Id == place.Segment)!.File;
        var record = new byte[place.Length];
        DamageCheck.Read(file, place.Offset, record);
        if (!EntryRecord.TryRead(record, out var header, out var payload) || header != entry)
        {
            throw new DamageException(file.Path, place.Offset, $"the checksum of entry {entry.Id} is wrong");
        }

        return payload;
    }

    public void Dispose() => _segments.ForEach(segment => segment.Dispose());

    private static WalSegment OpenSegment(IFileSystem files, string path, ulong id, LogIdentity identity)
    {
        var file = files.Open(path, writable: false);
        try
        {
            var header = new byte[Block];
            DamageCheck.Read(file, 0, header);
            var fields = header.AsSpan(0, 72);
            if (!fields.StartsWith("QWALSEG1\u0001\0\0\0"u8) || Crc32C.Of(fields) != U32(header.AsSpan(72)))
            {
                throw new DamageException(path, 0, "invalid header for a format 1 log segment");
            }

            if (LogIdentity.Read(fields[32..]) != identity || U64(fields[16..]) != id
                || U64(fields[24..]) != (ulong)file.Length)
            {
                throw new DamageException(path, 16, "the owner, name or length of the file differs from its header");
            }

            return new WalSegment(id, file, (int)file.Length, new SegmentForm(Block, Recycled: U32(fields[12..]) == 1));
        }
        catch (StorageException)
        {
            file.Dispose();
            throw;
        }
    }

    private static uint U32(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt32LittleEndian(bytes);

    private static ulong U64(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt64LittleEndian(bytes);

    /// <summary>
    /// Reads where the durable log ends. The file records this in two slots, because a crash may tear one of them.
    /// </summary>
    private ChainEnd ReadSlots(IFileSystem files, string path)
    {
        if (!files.FileExists(path))
        {
            throw new DamageException(path, 0, "the file is missing, although log segments exist");
        }

        using var file = files.Open(path, writable: false);
        var newest = DamageCheck.ReadAll(file).Chunk(Block)
            .Where(slot => slot.Length == Block && slot.AsSpan().StartsWith("QWALSLOT"u8)
                && Crc32C.Finish(Crc32C.Append(_crcStart, slot.AsSpan(0, 68))) == U32(slot.AsSpan(68)))
            .MaxBy(slot => U64(slot.AsSpan(8)));
        return newest is null
            ? throw new DamageException(path, 0, "neither of the two slots is valid")
            : new ChainEnd(U64(newest.AsSpan(16)), U64(newest.AsSpan(24)));
    }

    // Replays the frames of all segments, and throws if the log ends before a frame that was acknowledged. `slot` is
    // the frame that the slots file records as durable.
    private void Replay(ChainEnd slot)
    {
        var path = _segments[0].File.Path;
        var position = Block;
        var hasEnded = false;
        StorageFact? torn = null;
        foreach (var segment in _segments)
        {
            var image = new SegmentImage(segment, DamageCheck.ReadAll(segment.File), _crcStart);
            var at = Block;
            while (!hasEnded && FindNext(image, at) is { } frame)
            {
                _replay.Take(image, frame.Part, frame.Offset + Format1Frame.HeaderBytes);
                _end = new ChainEnd(frame.Number, frame.Hash);

                // The same number with another hash is a different frame.
                if (slot.Number == _end.Number && slot != _end)
                {
                    throw new DamageException(
                        segment.File.Path, at, $"batch {frame.Number} is not the one that was acknowledged");
                }

                at = frame.End;
                path = segment.File.Path;
                position = at;

                // The log continues, so a torn write in an earlier segment was not its end.
                torn = null;
            }

            // An empty WAL segment marks the end of the log, unless it is the first segment. That one may have been
            // skipped because the first frame did not fit in it.
            hasEnded |= at == Block && segment != _segments[0];
            var (later, remains) = SearchTail(image, at);
            if (later is { } proof)
            {
                throw Missing($"batch {proof.Number} is at {segment.File.Path}:{proof.Offset}");
            }

            if (remains >= 0)
            {
                torn ??= new StorageFact.WalTailCut(segment.File.Path, remains, _end.Number + 1);
            }
        }

        if (slot.Number > _end.Number)
        {
            throw Missing($"the slots record that batch {slot.Number} was durable");
        }

        if (torn is not null)
        {
            _facts.Add(torn);
        }

        DamageException Missing(string proof) => new(
            path, position, $"batch {_end.Number + 1} is missing or damaged, but it was acknowledged: {proof}");
    }

    /// <summary>
    /// Finds the log's next frame, which belongs at offset <c>start</c>. An intact copy at a later offset is accepted
    /// too. The frame must contain the hash of the previous frame.
    /// </summary>
    private Format1Frame? FindNext(SegmentImage image, int start)
    {
        for (var at = start; at < image.Bytes.Length; at += Block)
        {
            if (Format1Frame.Read(image, at, _crcStart) is not { } frame
                || frame.Start != start || !frame.IsIntact(image))
            {
                continue;
            }

            // Older segments may have been trimmed, so the first frame of the oldest segment may have any number.
            var beginsLog = _end.Number == 0 && image.Segment == _segments[0];
            if (beginsLog || (frame.Number == _end.Number + 1 && frame.PreviousHash == _end.Hash))
            {
                return frame;
            }
        }

        return null;
    }

    /// <summary>
    /// Searches a WAL segment beyond the apparent end of the log. <c>Later</c> is a newer frame found there, which
    /// proves that frames are missing. If there is none, <c>Remains</c> is the offset of a torn write, or -1.
    /// </summary>
    private (Format1Frame? Later, int Remains) SearchTail(SegmentImage image, int start)
    {
        var remains = -1;
        for (var at = start; at < image.Bytes.Length; at += Block)
        {
            if (Format1Frame.Read(image, at, _crcStart) is not { } frame || frame.Number <= _end.Number)
            {
                continue;
            }

            // With n as the last valid frame, n+2 was written only after n+1 was synced, and an intact n+1 here must
            // have followed a different n. Only an incomplete n+1 can be a torn write.
            if (frame.Number > _end.Number + 1 || frame.IsIntact(image))
            {
                return (frame, -1);
            }

            if (remains < 0)
            {
                remains = at;
            }
        }

        // Nonzero bytes after the last frame reveal a torn write even if its header is lost. This check does not work
        // in a recycled segment, which is full of old frames.
        var isDirty = !image.Segment.Recycled && image.Bytes[start..].ContainsAnyExcept((byte)0);
        return (null, remains < 0 && isDirty ? start : remains);
    }
}

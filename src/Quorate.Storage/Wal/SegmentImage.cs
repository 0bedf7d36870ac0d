using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// The sequence number and hash of the last valid WAL frame found so far. Frames form a chain: each has the next number
/// and the previous frame's hash. Number 0 means that no frame has been found yet.
/// </summary>
internal readonly record struct ChainEnd(ulong Number, ulong Hash)
{
    /// <summary>
    /// Whether a frame directly follows this one. The first frame found may have any number, because older segments may
    /// have been deleted.
    /// </summary>
    public bool IsContinuedBy(in FrameHeader header) =>
        Number == 0 || (header.Number == Number + 1 && header.PreviousHash == Hash);
}

/// <summary>A frame whose number and hash show that it follows the last valid frame.</summary>
/// <param name="Header">The header of its intact copy.</param>
/// <param name="BadCopy">The offset of its damaged copy, or -1.</param>
internal readonly record struct FoundFrame(FrameHeader Header, int BadCopy);

/// <summary>The result of searching the bytes after the last valid frame.</summary>
/// <param name="Proof">The offset of a frame which proves that acknowledged data is missing, or -1.</param>
/// <param name="ProofNumber">The sequence number of that frame.</param>
/// <param name="Torn">The offset of the remains of a torn write, or -1.</param>
internal readonly record struct TailFinding(int Proof, ulong ProofNumber, int Torn);

/// <summary>The contents of one WAL segment, held in memory during recovery.</summary>
internal sealed class SegmentImage(WalSegment segment, byte[] bytes, uint crcStart)
{
    public WalSegment Segment { get; } = segment;

    public ReadOnlySpan<byte> Bytes => bytes;

    /// <summary>Finds an intact copy of the frame that starts at an offset and continues the hash chain.</summary>
    public bool TryContinue(int at, ChainEnd end, out FoundFrame found)
    {
        if (TryReadIntact(at, out var header) && header.Start == at && end.IsContinuedBy(header))
        {
            found = new FoundFrame(header, BadSecondCopy(header));
            return true;
        }

        // The first copy is unusable, so its size is unknown. Try every later block for the second copy.
        for (var place = at + Segment.Block; place < bytes.Length; place += Segment.Block)
        {
            if (TryReadIntact(place, out header) && header.Start == at && end.IsContinuedBy(header))
            {
                found = new FoundFrame(header, BadCopy: at);
                return true;
            }
        }

        found = default;
        return false;
    }

    /// <summary>Finds the first intact frame from an offset on that is later than <paramref name="end"/>.</summary>
    public FrameHeader? FindAfter(int from, ChainEnd end)
    {
        for (var place = from; place < bytes.Length; place += Segment.Block)
        {
            if (TryReadIntact(place, out var header) && header.Number > end.Number)
            {
                return header;
            }
        }

        return null;
    }

    /// <summary>
    /// Searches for proof that an acknowledged frame is missing, where n is the last valid frame. A header numbered n+2
    /// or higher is proof, because it was written only after n+1 was synced. So is an intact frame n+1 that does not
    /// continue the hash chain, because it must have followed a different frame n.
    /// </summary>
    public TailFinding SearchTail(int from, ChainEnd end)
    {
        const int NotFound = -1;
        var torn = NotFound;
        for (var place = from; place < bytes.Length; place += Segment.Block)
        {
            if (!FrameHeader.TryRead(bytes, place, Segment, crcStart, out var header) || header.Number <= end.Number)
            {
                continue;
            }

            if (header.Number > end.Number + 1 || IsIntact(header))
            {
                return new TailFinding(place, header.Number, torn);
            }

            if (torn == NotFound)
            {
                torn = place;
            }
        }

        return new TailFinding(Proof: NotFound, ProofNumber: 0, torn == NotFound ? FindTornWrite(from, end) : torn);
    }

    /// <summary>
    /// Rebuilds one of the two copies that the WAL stores of each frame. <c>serving</c> is the header of the intact
    /// copy, and <c>copy</c> selects the one to rebuild.
    /// </summary>
    public byte[] CopyOf(in FrameHeader serving, FrameCopy copy)
    {
        var frame = bytes.AsSpan(serving.Offset, serving.Size).ToArray();
        serving.At(copy).Write(frame, crcStart);
        return frame;
    }

    private bool TryReadIntact(int at, out FrameHeader header) =>
        FrameHeader.TryRead(bytes, at, Segment, crcStart, out header) && IsIntact(header);

    private bool IsIntact(in FrameHeader header)
    {
        var rest = bytes.AsSpan(header.Offset, header.Size)[header.Bytes..];
        var checksum = Crc32C.Start;
        var count = 0;
        foreach (ref readonly var part in header.Parts.Span)
        {
            if (!TryPassRecords(part.Group, rest[..part.RecordBytes], ref checksum, ref count))
            {
                return false;
            }

            rest = rest[part.RecordBytes..];
        }

        return Crc32C.Finish(checksum) == header.RecordsChecksum && count == header.Records
            && !rest.ContainsAnyExcept((byte)0);
    }

    /// <summary>Whether the bytes consist entirely of intact log entry records of the given Raft group.</summary>
    private static bool TryPassRecords(GroupId group, ReadOnlySpan<byte> records, ref uint checksum, ref int count)
    {
        while (!records.IsEmpty)
        {
            if (!EntryRecord.TryReadKind(records, out var owner, out var entry, out _) || owner != group)
            {
                return false;
            }

            checksum = Crc32C.Append(checksum, EntryRecord.ChecksumOf(records[..entry.Length]));
            count++;
            records = records[entry.Length..];
        }

        return true;
    }

    private int BadSecondCopy(in FrameHeader first)
    {
        if (first.Copy == FrameCopy.Only)
        {
            return -1;
        }

        var at = first.Offset + first.Size;
        var isIntact = TryReadIntact(at, out var second) && second.Hash() == first.Hash();
        return isIntact ? -1 : at;
    }

    // Finds the remains of an unfinished write: returns the offset of the first nonzero byte, or -1 if there is none.
    // A recycled segment is full of old frames, so there it finds only a damaged header of the next frame.
    private int FindTornWrite(int from, ChainEnd end)
    {
        if (Segment.Recycled)
        {
            return FrameHeader.Resembles(bytes.AsSpan(from), end) ? from : -1;
        }

        var at = bytes.AsSpan(from).IndexOfAnyExcept((byte)0);
        return at < 0 ? -1 : from + at;
    }
}

using System.Buffers.Binary;
using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>A WAL record with a valid checksum: a log entry, or the marker of an installed snapshot.</summary>
/// <param name="Id">Its term and index.</param>
/// <param name="Kind">Its kind.</param>
/// <param name="Payload">Its payload.</param>
/// <param name="IsReliable">
/// False if a byte was changed to make the checksum match, and the match could be a coincidence.
/// </param>
internal sealed record SalvagedRecord(EntryId Id, EntryKind Kind, byte[] Payload, bool IsReliable);

/// <summary>A WAL frame and its readable records. A frame that was written twice is salvaged once per copy.</summary>
internal sealed record SalvagedFrame(string Path, FrameHeader Header, List<SalvagedRecord> Records)
{
    /// <summary>Where the first unreadable record is; null if there is none.</summary>
    public int? DamagedAt { get; init; }

    /// <summary>The offsets of the frame's bytes that a checksum has restored.</summary>
    public List<int> Corrections { get; init; } = [];

    public bool IsCorrected => Corrections.Count > 0;

    /// <summary>Whether every record could be read without a correction.</summary>
    public bool IsIntact => DamagedAt is null && !IsCorrected;

    /// <summary>Whether every record is known for certain.</summary>
    public bool IsReliable => DamagedAt is null && Records.TrueForAll(static record => record.IsReliable);
}

/// <summary>
/// Finds the frames of one WAL segment without following their hash chain, so that a damaged frame does not hide later
/// frames.
/// </summary>
internal sealed class FrameSalvage(SalvageSource source, IFile file, ulong id)
{
    private const int SegmentIdOffset = 8;
    private const int PositionOffset = 16;

    private readonly byte[] _bytes = ReadSegment(source.Files, file);
    private readonly uint _crcStart = source.Identity.CrcStart();
    private readonly List<int> _corrections = [];

    /// <summary>Whether the file is shorter than when it was created.</summary>
    public bool IsTruncated => file.Length < _bytes.Length;

    /// <summary>Whether the file has only zeros, as after a failed copy. An unused segment has a header.</summary>
    public bool IsBlank => !_bytes.AsSpan().ContainsAnyExcept((byte)0);

    /// <summary>Reads the frames. Reports a damaged copy of an intact frame, and leaves it out.</summary>
    public IEnumerable<SalvagedFrame> ReadFrames()
    {
        var frames = FindFrames().ToList();
        var intact = frames.Where(static one => one.IsIntact).ToLookup(static one => one.Header.Hash());
        foreach (var frame in frames)
        {
            var intactCopy = intact[frame.Header.Hash()].FirstOrDefault();
            if (frame.IsIntact || intactCopy is null)
            {
                yield return frame;
            }
            else if (intactCopy.Header.Copy != FrameCopy.Only)
            {
                // A frame is marked as the only copy until startup has finished the second, which may thus be torn.
                source.Files.Report(DamageFinding.OfCopy(file.Path, frame.Header.Offset, frame.Header.Number));
            }
        }
    }

    private static byte[] ReadSegment(SalvageFiles files, IFile file)
    {
        var length = SegmentHeader.TryRead(files.Read(file, 0, SegmentHeader.Bytes))?.Length ?? file.Length;
        return files.Read(file, 0, (int)Math.Clamp(length, SegmentHeader.Bytes, Array.MaxLength));
    }

    private IEnumerable<SalvagedFrame> FindFrames()
    {
        // Assume the smallest block size, of which all others are multiples. The segment header, which has the real
        // one, may be damaged.
        var segment = new WalSegment(id, file, _bytes.Length, new SegmentForm(FrameHeader.BlockMin, Recycled: true));
        for (var at = segment.Block; at + segment.Block <= _bytes.Length; at += segment.Block)
        {
            _corrections.Clear();
            var hasHeader = FrameHeader.TryRead(_bytes, at, segment, _crcStart, out var header);
            if (!hasHeader && TryCorrectHeader(at))
            {
                hasHeader = FrameHeader.TryRead(_bytes, at, segment, _crcStart, out header);
            }

            if (!hasHeader)
            {
                continue;
            }

            var frame = ReadRecords(header);
            yield return frame;

            // Skip to the end of an intact frame. A damaged frame may be a torn write that newer frames have partly
            // overwritten, so search its blocks for more headers.
            if (frame.DamagedAt is null)
            {
                at += header.Size - segment.Block;
            }
        }
    }

    // Tries to repair a frame header that has one damaged byte. One byte cannot corrupt both the segment id field and
    // the offset field, so give up if both are wrong.
    private bool TryCorrectHeader(int at) =>
        (BinaryPrimitives.ReadUInt64LittleEndian(_bytes.AsSpan(at + SegmentIdOffset)) == id
            || BinaryPrimitives.ReadInt64LittleEndian(_bytes.AsSpan(at + PositionOffset)) == at)
        && Correct(at, at + FrameHeader.BytesOf(parts: 1), _crcStart) is not null;

    private SalvagedFrame ReadRecords(FrameHeader header)
    {
        var records = new List<SalvagedRecord>();
        var damagedAt = (int?)null;
        var at = header.Offset + header.Bytes;
        var end = at + header.Parts.Span[0].RecordBytes;
        while (at < end)
        {
            if (Read(header, at, end) is { } record)
            {
                records.Add(record);
                at += EntryRecord.SizeOf(record.Payload.Length);
                continue;
            }

            // The record is damaged. Find its end, try to correct it in place, and read it again.
            var next = FindNext(header, at, end);
            if (Correct(at, next, Crc32C.Start) is { } correction && Read(header, at, next) is { } corrected)
            {
                records.Add(corrected with { IsReliable = correction.IsReliable });
            }
            else
            {
                damagedAt ??= at;
            }

            at = next;
        }

        return new SalvagedFrame(file.Path, header, records) { DamagedAt = damagedAt, Corrections = [.. _corrections] };
    }

    // Finds the next record after a damaged one. It tries the damaged record's length field before scanning, because a
    // value may itself contain bytes that look like a record.
    private int FindNext(FrameHeader header, int damaged, int end)
    {
        var stated = (long)damaged + EntryRecord.PeekLength(_bytes.AsSpan(damaged..end));
        if (stated == end || (stated < end && Read(header, (int)stated, end) is not null))
        {
            return (int)stated;
        }

        var at = Math.Min(end, damaged + EntryRecord.Overhead);
        while (at < end && Read(header, at, end) is null)
        {
            at++;
        }

        return at;
    }

    // Reads a record, or returns null if it is invalid or does not belong to this frame. The index is checked because a
    // recycled segment still holds old records with valid checksums.
    private SalvagedRecord? Read(FrameHeader header, int at, int end)
    {
        var bytes = _bytes.AsSpan(at..end);

        // A record begins with group 0 and a nonzero kind, four bytes each. Testing that first saves most checksums.
        var looksLikeRecord = bytes is [0, 0, 0, 0, not 0, 0, 0, 0, ..];
        if (!looksLikeRecord || !EntryRecord.TryReadKind(bytes, out _, out var entry, out var payload))
        {
            return null;
        }

        // An install marker is always the frame's first record. The entries follow the frame's base index.
        var distance = entry.Id.Index - header.Parts.Span[0].Base.Index;
        var belongs = (byte)entry.Kind == InstallMarker.Kind
            ? at == header.Offset + header.Bytes
            : distance > 0 && distance <= header.Records;
        return belongs ? new SalvagedRecord(entry.Id, entry.Kind, payload.ToArray(), IsReliable: true) : null;
    }

    private CrcCorrection? Correct(int start, int end, uint crcStart)
    {
        var correction = CrcCorrection.TryApply(_bytes.AsSpan(start..end), crcStart);
        if (correction is { Offset: var offset })
        {
            _corrections.Add(start + offset);
        }

        return correction;
    }
}

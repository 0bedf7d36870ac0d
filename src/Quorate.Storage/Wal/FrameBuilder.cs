using System.Runtime.InteropServices;
using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// Assembles a frame without copying records: header, records and padding, repeated if the frame has two copies.
/// Records that are adjacent in memory share a buffer. It is reused for every frame.
/// </summary>
internal sealed class FrameBuilder(uint crcStart)
{
    private static readonly ReadOnlyMemory<byte> Zeros = new byte[FrameHeader.BlockMax];

    private readonly byte[] _firstHead = new byte[FrameHeader.BytesMax];
    private readonly byte[] _secondHead = new byte[FrameHeader.BytesMax];
    private readonly List<ReadOnlyMemory<byte>> _records = [];
    private readonly List<ReadOnlyMemory<byte>> _buffers = [];
    private uint _checksum;

    /// <summary>The total size of the records added to this frame so far.</summary>
    public int RecordBytes { get; private set; }

    public int Records { get; private set; }

    public uint RecordsChecksum => Crc32C.Finish(_checksum);

    public void Clear()
    {
        _records.Clear();
        _buffers.Clear();
        _checksum = Crc32C.Start;
        RecordBytes = 0;
        Records = 0;
    }

    /// <summary>
    /// Adds one Raft group's records to the frame: the marker of an installed snapshot, if any, then the log entries.
    /// </summary>
    public void Add(GroupId group, InstallMarker? marker, WalBatch? batch)
    {
        if (marker is not null)
        {
            Add(marker.ToRecord(group));
        }

        if (batch is not null)
        {
            foreach (var record in batch.Records)
            {
                Add(record);
            }
        }
    }

    /// <summary>The buffers of the frame; valid until the next <see cref="Clear"/>.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Build(in FrameHeader header)
    {
        AddCopy(header, _firstHead);
        if (header.Copy != FrameCopy.Only)
        {
            AddCopy(header.At(FrameCopy.SecondOfTwo), _secondHead);
        }

        return _buffers;
    }

    private void Add(ReadOnlyMemory<byte> record)
    {
        _checksum = Crc32C.Append(_checksum, EntryRecord.ChecksumOf(record.Span));
        RecordBytes += record.Length;
        Records++;
        if (_records.Count > 0 && TryJoin(_records[^1], record, out var joined))
        {
            _records[^1] = joined;
        }
        else
        {
            _records.Add(record);
        }
    }

    private static bool TryJoin(ReadOnlyMemory<byte> left, ReadOnlyMemory<byte> right, out ReadOnlyMemory<byte> joined)
    {
        if (MemoryMarshal.TryGetArray(left, out var first)
            && MemoryMarshal.TryGetArray(right, out var second)
            && ReferenceEquals(first.Array, second.Array)
            && first.Offset + first.Count == second.Offset)
        {
            joined = new ReadOnlyMemory<byte>(first.Array, first.Offset, first.Count + second.Count);
            return true;
        }

        joined = default;
        return false;
    }

    private void AddCopy(in FrameHeader header, byte[] head)
    {
        header.Write(head, crcStart);
        _buffers.Add(head.AsMemory(0, header.Bytes));
        _buffers.AddRange(_records);
        var filling = header.Size - header.Bytes - header.RecordBytes;
        if (filling > 0)
        {
            _buffers.Add(Zeros[..filling]);
        }
    }
}

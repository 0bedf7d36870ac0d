using System.Buffers.Binary;

namespace Quorate.Storage;

/// <summary>
/// Reads the content of a snapshot file even if its header or footer is damaged, and corrects small errors in its
/// blocks. The content has a checksum of its own, which detects missing blocks.
/// </summary>
internal sealed class SnapshotSalvage(SalvageSource source, IFile file)
{
    private const int HeaderLengthOffset = 12;

    private long _offset = FindFirstBlock(source, file);
    private ulong _number;
    private ReadOnlyMemory<byte> _rest;

    /// <summary>
    /// Reads the next bytes of the snapshot's content and returns their count. The target is filled completely, except
    /// at the end of the content.
    /// </summary>
    /// <exception cref="DamageException">A block cannot be corrected.</exception>
    public int ReadNext(Span<byte> target)
    {
        var read = 0;
        while (read < target.Length && (!_rest.IsEmpty || TryLoadBlock()))
        {
            var count = Math.Min(target.Length - read, _rest.Length);
            _rest.Span[..count].CopyTo(target[read..]);
            _rest = _rest[count..];
            read += count;
        }

        return read;
    }

    private static long FindFirstBlock(SalvageSource source, IFile file)
    {
        var footer = source.Files.Read(
            file, Math.Max(0, file.Length - SnapshotFormat.FooterBytes), SnapshotFormat.FooterBytes);
        var checksum = Crc32C.Finish(Crc32C.Append(source.Identity.CrcStart(), footer.AsSpan(..^sizeof(uint))));
        if (checksum != BinaryPrimitives.ReadUInt32LittleEndian(footer.AsSpan(^sizeof(uint)..)))
        {
            return BinaryPrimitives.ReadUInt32LittleEndian(source.Files.Read(file, HeaderLengthOffset, sizeof(uint)));
        }

        var content = BinaryPrimitives.ReadInt64LittleEndian(footer.AsSpan(sizeof(long)));
        var overhead = (SnapshotFormat.BlocksOf(content) * SnapshotFormat.BlockOverhead) + footer.Length;
        return Math.Max(0, file.Length - content - overhead);
    }

    private bool TryLoadBlock()
    {
        const int blockBytes = SnapshotFormat.BlockContent + SnapshotFormat.BlockOverhead;
        var left = file.Length - SnapshotFormat.FooterBytes - _offset;
        if (left <= SnapshotFormat.BlockOverhead)
        {
            return false;
        }

        var bytes = source.Files.Read(file, _offset, blockBytes);
        var crcStart = source.Identity.CrcStart();
        var length = (int)Math.Min(
            blockBytes, (long)BinaryPrimitives.ReadUInt32LittleEndian(bytes) + SnapshotFormat.BlockOverhead);
        if (!SnapshotFormat.IsBlockIntact(bytes.AsSpan(0, length), _number, crcStart, out _))
        {
            // Do not trust the block's length field, which may be the damaged part.
            length = (int)Math.Min(blockBytes, left);
            var numbered = Crc32C.Append(Crc32C.Append(crcStart, (uint)_number), (uint)(_number >> 32));
            var correction = CrcCorrection.TryApply(bytes.AsSpan(0, length), numbered)
                ?? throw new DamageException(file.Path, _offset, $"checksum mismatch in block {_number}");
            source.Files.Report(file.Path, _offset + correction.Offset, "one byte is wrong; its checksum restores it");
        }

        _rest = bytes.AsMemory(sizeof(int), length - SnapshotFormat.BlockOverhead);
        _offset = _offset + length;
        _number = _number + 1;
        return true;
    }
}

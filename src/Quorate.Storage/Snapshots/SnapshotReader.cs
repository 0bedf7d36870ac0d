using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// Reads the content of one snapshot file; the checksum of each block is verified before it is given out. For one
/// thread at a time.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SnapshotReader : IDisposable
{
    private readonly IFile _file;
    private readonly uint _crcStart;
    private readonly int _headerLength;
    private readonly uint _blocksChecksum;
    private readonly byte[] _block = new byte[SnapshotFormat.BlockContent + SnapshotFormat.BlockOverhead];
    private long _loaded = -1;
    private int _loadedLength;
    private long _next;
    private long _verified;
    private uint _verifiedChecksum;

    internal SnapshotReader(IFile file, LogIdentity identity)
    {
        _file = file;
        _crcStart = _verifiedChecksum = identity.CrcStart();
        Metadata = SnapshotFormat.ReadHeader(file, identity, out _headerLength);
        (ContentLength, _blocksChecksum) = SnapshotFormat.ReadFooter(file, _headerLength, _crcStart);
    }

    /// <summary>The snapshot's last entry and configuration.</summary>
    public SnapshotMetadata Metadata { get; }

    /// <summary>Bytes of content.</summary>
    public long ContentLength { get; }

    /// <summary>
    /// Continues reading where the last call ended. Returns the number of bytes read, or 0 at the end.
    /// </summary>
    /// <exception cref="DamageException">A block is damaged or cannot be read.</exception>
    public int ReadNext(Span<byte> target)
    {
        var read = ReadAt(_next, target);
        _next += read;
        return read;
    }

    /// <summary>Reads at an offset of the content; fills the target unless the content ends.</summary>
    /// <exception cref="DamageException">A block is damaged or cannot be read.</exception>
    public int ReadAt(long offset, Span<byte> target)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        var read = 0;
        while (read < target.Length && offset + read < ContentLength)
        {
            var at = offset + read;
            Load(at / SnapshotFormat.BlockContent);
            var inBlock = (int)(at % SnapshotFormat.BlockContent);
            var taken = Math.Min(target.Length - read, _loadedLength - inBlock);
            _block.AsSpan(sizeof(int) + inBlock, taken).CopyTo(target[read..]);
            read += taken;
        }

        return read;
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    /// <summary>
    /// Verifies the checksums of the next blocks: up to <paramref name="bytesMax"/> bytes, but at least one block.
    /// Returns false once all blocks are verified. Skips the blocks that a sequential read has already verified.
    /// </summary>
    /// <exception cref="DamageException">A block is damaged.</exception>
    public bool VerifyNext(long bytesMax)
    {
        var blocks = SnapshotFormat.BlocksOf(ContentLength);
        var end = Math.Min(blocks, _verified + Math.Max(1, bytesMax / SnapshotFormat.BlockContent));
        while (_verified < end)
        {
            Load(_verified);
        }

        if (_verified == blocks && Crc32C.Finish(_verifiedChecksum) != _blocksChecksum)
        {
            throw new DamageException(_file.Path, 0, "the blocks do not match the footer");
        }

        return _verified < blocks;
    }

    private void Load(long number)
    {
        if (number == _loaded)
        {
            return;
        }

        var start = number * SnapshotFormat.BlockContent;
        var length = (int)Math.Min(SnapshotFormat.BlockContent, ContentLength - start);
        var block = _block.AsSpan(0, length + SnapshotFormat.BlockOverhead);
        var at = _headerLength + start + (number * SnapshotFormat.BlockOverhead);

        // The read overwrites the buffer, so no block counts as loaded if it fails.
        _loaded = -1;
        DamageCheck.Read(_file, at, block);
        if (!SnapshotFormat.IsBlockIntact(block, (ulong)number, _crcStart, out var checksum))
        {
            throw new DamageException(_file.Path, at, $"checksum mismatch in block {number}");
        }

        _loaded = number;
        _loadedLength = length;

        // The running checksum covers the blocks in order, so only the next unverified block extends it.
        if (number == _verified)
        {
            _verifiedChecksum = Crc32C.Append(_verifiedChecksum, checksum);
            _verified++;
        }
    }
}

using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>Writes one snapshot file. If it is disposed before <see cref="Complete()"/>, the file is deleted.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SnapshotWriter : IDisposable
{
    // The file is synced each time it grows by this much. One large sync at the end would delay the WAL's syncs.
    private const int SyncBytes = 256 * 1024;

    private readonly SnapshotDirectory _directory;
    private readonly string _temp;
    private readonly uint _crcStart;
    private readonly byte[] _block = new byte[SnapshotFormat.BlockContent + SnapshotFormat.BlockOverhead];
    private IFile? _file;
    private bool _completed;
    private int _filled;
    private long _position;
    private long _synced;
    private long _blocks;
    private uint _blocksChecksum;

    internal SnapshotWriter(SnapshotDirectory directory, SnapshotMetadata metadata, IFile file, LogIdentity identity)
    {
        _directory = directory;
        _temp = file.Path;
        _file = file;
        _crcStart = identity.CrcStart();
        _blocksChecksum = _crcStart;
        Metadata = metadata;

        var header = SnapshotFormat.MakeHeader(metadata, identity);
        file.Write(0, header);
        _position = header.Length;
    }

    /// <summary>The snapshot's last entry and configuration.</summary>
    public SnapshotMetadata Metadata { get; }

    /// <summary>Bytes of content so far.</summary>
    public long BytesWritten { get; private set; }

    private IFile OpenFile => _file ?? throw new ObjectDisposedException(nameof(SnapshotWriter));

    /// <summary>Adds content.</summary>
    /// <exception cref="DiskFullException">The disk is full. Dispose the writer, and try again later.</exception>
    public void Append(ReadOnlySpan<byte> content)
    {
        BytesWritten += content.Length;
        while (content.Length > 0)
        {
            var taken = Math.Min(content.Length, SnapshotFormat.BlockContent - _filled);
            content[..taken].CopyTo(_block.AsSpan(sizeof(int) + _filled));
            content = content[taken..];
            _filled += taken;
            if (_filled == SnapshotFormat.BlockContent)
            {
                WriteBlock();
            }
        }
    }

    /// <summary>Makes the snapshot durable: syncs the file, renames it, and syncs its directory.</summary>
    public void Complete() => Complete(verifies: false);

    /// <summary>
    /// Completes the file, optionally verifying it first so that a bad one never replaces a good one.
    /// </summary>
    /// <exception cref="DamageException">The disk has not stored what was written.</exception>
    internal void Complete(bool verifies)
    {
        if (_filled > 0)
        {
            WriteBlock();
        }

        var file = OpenFile;
        file.Write(
            _position, SnapshotFormat.MakeFooter(BytesWritten, _blocks, Crc32C.Finish(_blocksChecksum), _crcStart));
        file.Sync();
        file.Dispose();
        _file = null;
        if (verifies)
        {
            _directory.Verify(_temp);
        }

        _directory.Publish(_temp, Metadata, BytesWritten);
        _completed = true;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
        if (!_completed)
        {
            _directory.Discard(_temp);
            _completed = true;
        }
    }

    private void WriteBlock()
    {
        var block = _block.AsSpan(0, _filled + SnapshotFormat.BlockOverhead);
        var checksum = SnapshotFormat.SealBlock(block, (ulong)_blocks, _crcStart);
        OpenFile.Write(_position, block);
        _blocksChecksum = Crc32C.Append(_blocksChecksum, checksum);
        _position += block.Length;
        _blocks++;
        _filled = 0;
        if (_position - _synced >= SyncBytes)
        {
            OpenFile.Sync();
            _synced = _position;
        }
    }
}

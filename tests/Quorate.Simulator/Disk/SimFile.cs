using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>A file opened by a simulated process. Using it after it is closed fails the simulation run.</summary>
internal sealed class SimFile(
    string path, SimInode inode, SimProcess process, DiskFaults faults, bool writable, Action onClose)
    : IFile, IUncachedFile
{
    private readonly bool _isInStore = SimDisk.IsInStore(path);
    private bool _syncLacksSpace;
    private bool _isClosed;

    public string Path => path;

    public long Length
    {
        get
        {
            Touch(StoreCall.Read);
            return inode.Length;
        }
    }

    /// <summary>Whether this byte range would survive a power failure.</summary>
    public bool IsDurable(long offset, long length) => inode.IsDurable(offset, length);

    public int Read(long offset, Span<byte> target)
    {
        Touch(StoreCall.Read);
        if (inode.IsUnreadable(offset, target.Length)
            || (!process.IsInspected && faults.Strikes(faults.ReadErrorChance, FaultKind.ReadError)))
        {
            throw faults.Thrown(
                new StorageException(path, $"Reading {path} at {offset} failed (simulated).", inner: null));
        }

        var rest = inode.Cached[(int)Math.Min(offset, inode.Length)..];
        var count = Math.Min(rest.Length, target.Length);
        rest[..count].CopyTo(target);
        return count;
    }

    public bool TryReadUncached(long offset, Span<byte> target)
    {
        Touch(StoreCall.Read);
        return offset + target.Length <= inode.Durable.Length
            && inode.Durable.Slice((int)offset, target.Length).TryCopyTo(target);
    }

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        Touch(StoreCall.Write);
        DemandWritable();
        if (offset + bytes.Length > inode.Length)
        {
            DemandRoom(offset, bytes);
        }
        else if (faults.IsCopyOnWrite && (faults.IsFull || faults.FreeBytes == 0))
        {
            DemandRoomToOverwrite(offset, bytes);
        }

        // Fault injection: sometimes write zeros instead of the data, and report no error.
        var isLost = _isInStore && faults.SpoiledSnapshotChance > 0
            && faults.Strikes(faults.SpoiledSnapshotChance, FaultKind.SnapshotSpoiled);
        inode.Write((int)offset, isLost ? new byte[bytes.Length] : bytes);
    }

    public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers)
    {
        var bytes = new byte[buffers.Sum(buffer => buffer.Length)];
        var at = 0;
        foreach (var buffer in buffers)
        {
            buffer.Span.CopyTo(bytes.AsSpan(at));
            at += buffer.Length;
        }

        Write(offset, bytes);
    }

    public void Sync()
    {
        Touch(StoreCall.Publish);
        if (_syncLacksSpace)
        {
            _syncLacksSpace = false;
            inode.FailSync(faults.Random);
            throw faults.Thrown(new DiskFullException(path, inner: null));
        }

        if (faults.Strikes(faults.SyncErrorChance, FaultKind.SyncError))
        {
            inode.FailSync(faults.Random);
            throw faults.Thrown(new StorageException(path, $"Syncing {path} failed (simulated).", inner: null));
        }

        inode.Sync();
    }

    public void SetLength(long length)
    {
        Touch(StoreCall.Write);
        DemandWritable();
        if (length > inode.Length && (faults.IsFull || length - inode.Length > faults.FreeBytes))
        {
            faults.Count(FaultKind.NoSpace);
            throw faults.Thrown(new DiskFullException(path, inner: null));
        }

        inode.SetLength((int)length);
    }

    public void Dispose()
    {
        if (!_isClosed)
        {
            _isClosed = true;
            onClose();
        }
    }

    private void Touch(StoreCall call)
    {
        process.Touch();
        if (_isClosed)
        {
            throw new CheckerException("Segments", $"{path} is used after it was closed");
        }

        if (_isInStore && !process.IsInspected)
        {
            faults.BeforeStoreCall?.Invoke(call);
        }
    }

    // A write that runs out of space may be partly applied.
    private void DemandRoom(long offset, ReadOnlySpan<byte> bytes)
    {
        if (faults.IsFull || offset + bytes.Length - inode.Length > faults.FreeBytes)
        {
            faults.Count(FaultKind.NoSpace);
            throw faults.Thrown(new DiskFullException(path, inner: null));
        }

        if (faults.Strikes(faults.ShortWriteChance, FaultKind.ShortWrite))
        {
            inode.Write((int)offset, bytes[..faults.Random.Below(bytes.Length + 1)]);
            throw faults.Thrown(new DiskFullException(path, inner: null));
        }
    }

    // Simulates an overwrite on a full copy-on-write file system. The write fails partway, or only its sync fails, or
    // it succeeds because it fits in the last free blocks.
    private void DemandRoomToOverwrite(long offset, ReadOnlySpan<byte> bytes)
    {
        if (!faults.Strikes(0.9, FaultKind.NoSpace))
        {
            return;
        }

        if (faults.Random.Chance(0.5))
        {
            _syncLacksSpace = true;
            return;
        }

        inode.Write((int)offset, bytes[..faults.Random.Below(bytes.Length + 1)]);
        throw faults.Thrown(new DiskFullException(path, inner: null));
    }

    private void DemandWritable()
    {
        if (!writable)
        {
            throw new SimulatorException($"{path} was opened for reading and is written");
        }
    }
}

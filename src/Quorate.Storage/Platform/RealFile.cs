using Microsoft.Win32.SafeHandles;

namespace Quorate.Storage;

/// <summary>An open file of the operating system.</summary>
internal sealed class RealFile : IFile, IUncachedFile, IResidentFile
{
    private readonly SafeFileHandle _handle;
    private readonly DirectWriter? _direct;

    public RealFile(string path, SafeFileHandle handle, FileAccess access)
    {
        Path = path;
        _handle = handle;
        _direct = access == FileAccess.Read ? null : new DirectWriter(handle);
    }

    public string Path { get; }

    /// <summary>Whether all writes go through the page cache, because their data will be read soon.</summary>
    public bool CachesWrites { get; set; }

    public long Length => SystemFault.Guard(Path, "measure", () => RandomAccess.GetLength(_handle));

    /// <summary>Whether the file was deleted or replaced, so that what is written to it will be lost.</summary>
    public bool IsUnlinked => OpenPaths.IsMissing(Path) || OpenPaths.IsReplaced(Path, _handle);

    /// <inheritdoc cref="DirectWriter.FallbackReason"/>
    public string? DirectIoFallback => _direct?.FallbackReason;

    // Allow shared access and deletion, because a snapshot may be deleted while it is being read. Exclusive access is
    // not needed: the data directory's lock file keeps other processes out.
    public static IFile Open(string path, FileMode mode, FileAccess access) =>
        new RealFile(path, File.OpenHandle(path, mode, access, FileShare.ReadWrite | FileShare.Delete), access);

    /// <summary>Creates a file and allocates its blocks without writing them, where the file system can.</summary>
    public static void Preallocate(string path, long bytes)
    {
        using var handle = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write, preallocationSize: bytes);
        RandomAccess.SetLength(handle, bytes);
    }

    public int Read(long offset, Span<byte> target)
    {
        var filled = 0;
        while (filled < target.Length)
        {
            var read = ReadOnce(offset + filled, target[filled..]);
            if (read == 0)
            {
                break;
            }

            filled += read;
        }

        return filled;
    }

    public bool TryReadResident(long offset, Span<byte> target) => PageCache.TryRead(_handle, offset, target);

    public bool TryReadUncached(long offset, Span<byte> target) => _direct?.TryRead(offset, target) == true;

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        try
        {
            RandomAccess.Write(_handle, bytes, offset);
        }
        catch (IOException fault)
        {
            throw SystemFault.Of(Path, "write", fault);
        }
    }

    public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers)
    {
        try
        {
            if (CachesWrites || _direct?.TryWrite(offset, buffers) != true)
            {
                RandomAccess.Write(_handle, buffers, offset);
            }
        }
        catch (IOException fault)
        {
            throw SystemFault.Of(Path, "write", fault);
        }
    }

    public void Sync()
    {
        try
        {
            DiskSync.Data(_handle);
        }
        catch (IOException fault)
        {
            throw SystemFault.Of(Path, "sync", fault);
        }
    }

    public void SetLength(long length) =>
        SystemFault.Guard(Path, "set the length of", () => RandomAccess.SetLength(_handle, length));

    public void Dispose()
    {
        _direct?.Dispose();
        _handle.Dispose();
    }

    private int ReadOnce(long offset, Span<byte> target)
    {
        try
        {
            return RandomAccess.Read(_handle, target, offset);
        }
        catch (IOException fault)
        {
            throw SystemFault.Of(Path, "read", fault);
        }
    }
}

namespace Quorate.Storage;

/// <summary>
/// Opens any number of files with a bounded number of descriptors. It closes the least recently used file, and reopens
/// it by name when it is needed again. Thread-safe; its lock is never held during I/O.
/// </summary>
/// <remarks>A file stays open during a call, and from a write until its sync, even if that exceeds the bound.</remarks>
internal sealed class FilePool(IFileSystem files, int openMax)
{
    // The pool uses a quarter of the descriptor limit, because connections need the rest.
    private const int ShareOfLimit = 4;
    private const int OpenMax = 16_384;
    private const int OpenMaxOfOtherFileSystems = 64;

    private readonly Lock _gate = new();

    // Least recently used first.
    private readonly LinkedList<PooledFile> _idle = new();
    private int _open;

    /// <summary>A pool that fits the descriptor limit of this process.</summary>
    public static FilePool For(IFileSystem files) => new(
        files,
        files is RealFileSystem
            ? Math.Min(OpenMax, (DescriptorLimit.Current ?? int.MaxValue) / ShareOfLimit)
            : OpenMaxOfOtherFileSystems);

    /// <inheritdoc cref="IFileSystem.Create"/>
    public IFile Create(string path) => Add(files.Create(path), writable: true);

    /// <inheritdoc cref="IFileSystem.Open"/>
    public IFile Open(string path, bool writable) => Add(files.Open(path, writable), writable);

    private PooledFile Add(IFile handle, bool writable)
    {
        CloseOldest();
        var file = new PooledFile(this, handle.Path, writable);
        Attach(file, handle).Dispose();
        return file;
    }

    private Lease? TryLease(PooledFile file)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(file.IsDisposed, file);
            if (file.Handle is null)
            {
                return null;
            }

            file.Node.List?.Remove(file.Node);
            file.Calls++;
            return new Lease(this, file, file.Handle);
        }
    }

    private Lease Reopen(PooledFile file)
    {
        // Close before opening, so that a process at its descriptor limit can still open this file.
        CloseOldest();
        try
        {
            return Attach(file, files.Open(file.Path, file.IsWritable));
        }
        catch (StorageException fault) when (files.FileExists(file.Path))
        {
            throw new ReopenException(fault);
        }
    }

    private Lease Attach(PooledFile file, IFile handle)
    {
        Lease lease;
        lock (_gate)
        {
            _open += file.Handle is null ? 1 : 0;
            file.Handle ??= handle;
            lease = TryLease(file)!.Value;
        }

        if (lease.Handle != handle)
        {
            // Another thread reopened the file first, so this handle is not needed.
            handle.Dispose();
        }

        return lease;
    }

    private void Return(PooledFile file)
    {
        lock (_gate)
        {
            if (--file.Calls == 0 && file is { IsDirty: false, IsDisposed: false })
            {
                _idle.AddLast(file.Node);
            }
        }
    }

    private void CloseOldest()
    {
        while (DetachOldest() is { } handle)
        {
            handle.Dispose();
        }
    }

    private IFile? DetachOldest()
    {
        lock (_gate)
        {
            return _open >= openMax && _idle.First is { } oldest ? Detach(oldest.Value, isFinal: false) : null;
        }
    }

    private IFile? Detach(PooledFile file, bool isFinal)
    {
        lock (_gate)
        {
            var handle = file.Handle;
            file.Node.List?.Remove(file.Node);
            file.Handle = null;
            file.IsDisposed = isFinal;
            _open -= handle is null ? 0 : 1;
            return handle;
        }
    }

    private readonly struct Lease(FilePool pool, PooledFile file, IFile handle) : IDisposable
    {
        public IFile Handle => handle;

        public void Dispose() => pool.Return(file);
    }

    private sealed class PooledFile(FilePool pool, string path, bool writable) : IFile, IResidentFile
    {
        public string Path => path;

        public bool IsWritable => writable;

        public LinkedListNode<PooledFile> Node => field ??= new(this);

        public IFile? Handle { get; set; }

        public int Calls { get; set; }

        // A file with unsynced writes stays open, because an fsync on a new descriptor might not report their failure.
        public bool IsDirty { get; private set; }

        public bool IsDisposed { get; set; }

        public long Length
        {
            get
            {
                using var lease = Use();
                return lease.Handle.Length;
            }
        }

        public int Read(long offset, Span<byte> target)
        {
            using var lease = Use();
            return lease.Handle.Read(offset, target);
        }

        // This read must not wait for the disk, so it returns false instead of reopening a file that the pool closed.
        public bool TryReadResident(long offset, Span<byte> target)
        {
            using var lease = pool.TryLease(this);
            return lease?.Handle is IResidentFile resident && resident.TryReadResident(offset, target);
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            using var lease = Use();
            IsDirty = true;
            lease.Handle.Write(offset, bytes);
        }

        public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers)
        {
            using var lease = Use();
            IsDirty = true;
            lease.Handle.Write(offset, buffers);
        }

        public void SetLength(long length)
        {
            using var lease = Use();
            IsDirty = true;
            lease.Handle.SetLength(length);
        }

        public void Sync()
        {
            using var lease = Use();
            lease.Handle.Sync();
            IsDirty = false;
        }

        public void Dispose() => pool.Detach(this, isFinal: true)?.Dispose();

        private Lease Use() => pool.TryLease(this) ?? pool.Reopen(this);
    }
}

/// <summary>A file of a <see cref="FilePool"/> exists but could not be reopened. Its content may be intact.</summary>
internal sealed class ReopenException(StorageException cause) : StorageException(cause.Path, cause.Message, cause);

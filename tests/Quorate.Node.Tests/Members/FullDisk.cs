using Quorate.Storage;

namespace Quorate.Node.Tests.Members;

/// <summary>
/// A disk with injectable faults. While it is full, files can be overwritten and deleted, but cannot be created or
/// grow. It can also fail reads or lose writes.
/// </summary>
internal sealed class FullDisk
{
    public bool IsFull { get; set; }

    /// <summary>Whether an overwrite needs free space too, as on btrfs.</summary>
    public bool IsCopyOnWrite { get; set; }

    /// <summary>The name suffix of unreadable files, or null.</summary>
    public string? Unreadable { get; set; }

    /// <summary>
    /// Limits read errors in the <c>Unreadable</c> files to the 4 KiB block with this number. If null, every read of
    /// those files fails.
    /// </summary>
    public long? BadBlock { get; set; }

    /// <summary>If set, the next write to a file whose name contains this text is silently lost.</summary>
    public string? Forgets { get; set; }

    /// <summary>Wraps a file system so that its operations are subject to this disk's faults.</summary>
    public IFileSystem Over(IFileSystem files) => new View(this, files);

    private void Take(string path)
    {
        if (IsFull)
        {
            throw new DiskFullException(path, inner: null);
        }
    }

    private sealed class View(FullDisk disk, IFileSystem files) : IFileSystem
    {
        public void CreateDirectory(string path) => files.CreateDirectory(path);

        public bool FileExists(string path) => files.FileExists(path);

        public IReadOnlyList<string> List(string directory) => files.List(directory);

        public IFile Create(string path)
        {
            disk.Take(path);
            return new File(disk, files.Create(path));
        }

        public IFile Open(string path, bool writable) => new File(disk, files.Open(path, writable));

        public void Rename(string from, string to) => files.Rename(from, to);

        public void Delete(string path) => files.Delete(path);

        public void DeleteDirectory(string path) => files.DeleteDirectory(path);

        public void SyncDirectory(string path) => files.SyncDirectory(path);

        public IDisposable? TryLock(string path) => files.TryLock(path);
    }

    private sealed class File(FullDisk disk, IFile file) : IFile
    {
        public string Path => file.Path;

        public long Length => file.Length;

        public int Read(long offset, Span<byte> target) =>
            disk.Unreadable is { } end && Path.EndsWith(end, StringComparison.Ordinal)
                && (disk.BadBlock is not { } bad || (offset >> 12 <= bad && (offset + target.Length - 1) >> 12 >= bad))
                ? throw new StorageException(Path, "Input/output error", inner: null)
                : file.Read(offset, target);

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            TakeUpTo(offset + bytes.Length);
            if (disk.Forgets is { } part && Path.Contains(part, StringComparison.Ordinal))
            {
                disk.Forgets = null;
                bytes = new byte[bytes.Length];
            }

            file.Write(offset, bytes);
        }

        public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers)
        {
            TakeUpTo(offset + buffers.Sum(buffer => (long)buffer.Length));
            file.Write(offset, buffers);
        }

        public void Sync() => file.Sync();

        public void SetLength(long length)
        {
            TakeUpTo(length);
            file.SetLength(length);
        }

        public void Dispose() => file.Dispose();

        private void TakeUpTo(long length)
        {
            if (length > file.Length || disk.IsCopyOnWrite)
            {
                disk.Take(Path);
            }
        }
    }
}

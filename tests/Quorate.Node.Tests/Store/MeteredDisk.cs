using Quorate.Storage;

namespace Quorate.Node.Tests.Store;

/// <summary>
/// A disk with a fixed capacity and no page cache. It counts the store's open segment files, and reads of them.
/// </summary>
internal sealed class MeteredDisk(IFileSystem files) : IFileSystem
{
    public long TotalBytes { get; set; } = 1L << 40;

    /// <summary>A test can increase this to simulate the files of other programs.</summary>
    public long UsedBytes { get; set; }

    public DiskRoom Room => new(TotalBytes - UsedBytes, TotalBytes);

    public int OpenSegments { get; private set; }

    public int SegmentReads { get; private set; }

    public int RejectedWrites { get; private set; }

    public void CreateDirectory(string path) => files.CreateDirectory(path);

    public bool FileExists(string path) => files.FileExists(path);

    public IReadOnlyList<string> List(string directory) => files.List(directory);

    public IFile Create(string path) => new File(this, files.Create(path));

    public IFile Open(string path, bool writable) => new File(this, files.Open(path, writable));

    public void Rename(string from, string to)
    {
        UsedBytes -= LengthOf(to);
        files.Rename(from, to);
    }

    public void Delete(string path)
    {
        UsedBytes -= LengthOf(path);
        files.Delete(path);
    }

    public void DeleteDirectory(string path) => files.DeleteDirectory(path);

    public void SyncDirectory(string path) => files.SyncDirectory(path);

    public IDisposable? TryLock(string path) => files.TryLock(path);

    private long LengthOf(string path)
    {
        using var file = files.FileExists(path) ? files.Open(path, writable: false) : null;
        return file?.Length ?? 0;
    }

    private sealed class File : IFile
    {
        private readonly MeteredDisk _disk;
        private readonly IFile _file;
        private readonly int _segments;

        public File(MeteredDisk disk, IFile file)
        {
            (_disk, _file, _segments) = (disk, file, file.Path.EndsWith(".seg", StringComparison.Ordinal) ? 1 : 0);
            _disk.OpenSegments += _segments;
        }

        public string Path => _file.Path;

        public long Length => _file.Length;

        public int Read(long offset, Span<byte> target)
        {
            _disk.SegmentReads += _segments;
            return _file.Read(offset, target);
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            Resize(Math.Max(Length, offset + bytes.Length));
            _file.Write(offset, bytes);
        }

        public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers)
        {
            Resize(Math.Max(Length, offset + buffers.Sum(static buffer => buffer.Length)));
            _file.Write(offset, buffers);
        }

        public void Sync() => _file.Sync();

        public void SetLength(long length)
        {
            Resize(length);
            _file.SetLength(length);
        }

        public void Dispose()
        {
            _disk.OpenSegments -= _segments;
            _file.Dispose();
        }

        private void Resize(long length)
        {
            if (length - Length > _disk.Room.FreeBytes)
            {
                _disk.RejectedWrites++;
                throw new DiskFullException(Path, inner: null);
            }

            _disk.UsedBytes += length - Length;
        }
    }
}

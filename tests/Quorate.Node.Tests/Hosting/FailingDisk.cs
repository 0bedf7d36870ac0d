using Quorate.Storage;

namespace Quorate.Node.Tests.Hosting;

/// <summary>A disk that fails from a chosen call onward, until it is healed.</summary>
internal sealed class FailingDisk
{
    private int _callsLeft = int.MaxValue;

    /// <summary>Wraps a file system, so that its mutating calls fail when this disk does.</summary>
    public IFileSystem Over(IFileSystem files) => new View(this, files);

    /// <summary>Makes the disk start failing after the given number of further calls that modify it.</summary>
    public void FailAfter(int calls) => _callsLeft = calls;

    /// <summary>A callback that runs once, at the start of the next call that modifies the disk.</summary>
    public Action? AtNextCall { get; set; }

    public void Heal() => _callsLeft = int.MaxValue;

    private void Call(string path)
    {
        var act = AtNextCall;
        AtNextCall = null;
        act?.Invoke();
        if (_callsLeft == 0)
        {
            throw new StorageException(path, $"{path} cannot be changed: the disk fails.", inner: null);
        }

        _callsLeft--;
    }

    private sealed class View(FailingDisk disk, IFileSystem files) : IFileSystem
    {
        public void CreateDirectory(string path)
        {
            disk.Call(path);
            files.CreateDirectory(path);
        }

        public bool FileExists(string path) => files.FileExists(path);

        public IReadOnlyList<string> List(string directory) => files.List(directory);

        public IFile Create(string path)
        {
            disk.Call(path);
            return new File(disk, files.Create(path));
        }

        public IFile Open(string path, bool writable) => new File(disk, files.Open(path, writable));

        public void Rename(string from, string to)
        {
            disk.Call(to);
            files.Rename(from, to);
        }

        public void Delete(string path)
        {
            disk.Call(path);
            files.Delete(path);
        }

        public void DeleteDirectory(string path)
        {
            disk.Call(path);
            files.DeleteDirectory(path);
        }

        public void SyncDirectory(string path)
        {
            disk.Call(path);
            files.SyncDirectory(path);
        }

        public IDisposable? TryLock(string path) => files.TryLock(path);
    }

    private sealed class File(FailingDisk disk, IFile file) : IFile
    {
        public string Path => file.Path;

        public long Length => file.Length;

        public int Read(long offset, Span<byte> target) => file.Read(offset, target);

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            disk.Call(Path);
            file.Write(offset, bytes);
        }

        public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers)
        {
            disk.Call(Path);
            file.Write(offset, buffers);
        }

        public void Sync()
        {
            disk.Call(Path);
            file.Sync();
        }

        public void SetLength(long length)
        {
            disk.Call(Path);
            file.SetLength(length);
        }

        public void Dispose() => file.Dispose();
    }
}

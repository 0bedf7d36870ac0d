using Quorate.Storage;

namespace Quorate.TestKit;

/// <summary>
/// Wraps a file system, and runs a hook before its calls. The hook may count, block or throw. The wrapper hides the
/// optional capabilities of a real disk: hard links, volumes, and reads that bypass or only use the page cache.
/// </summary>
public class FaultyDisk(IFileSystem files, Action<DiskCall>? hook = null) : IFileSystem
{
    /// <summary>The underlying file system, whose calls run no hook.</summary>
    protected IFileSystem Files => files;

    public bool FileExists(string path) => files.FileExists(path);

    public IReadOnlyList<string> List(string directory) => files.List(directory);

    public IDisposable? TryLock(string path) => files.TryLock(path);

    public IFile Open(string path, bool writable) => Wrap(files.Open(path, writable));

    public IFile Create(string path) => Wrap(Intercept(DiskOperation.Create, path).Create(path));

    public void Rename(string from, string to) => Intercept(DiskOperation.Rename, to).Rename(from, to);

    public void Delete(string path) => Intercept(DiskOperation.Delete, path).Delete(path);

    public void CreateDirectory(string path) => Intercept(DiskOperation.CreateDirectory, path).CreateDirectory(path);

    public void DeleteDirectory(string path) => Intercept(DiskOperation.DeleteDirectory, path).DeleteDirectory(path);

    public void SyncDirectory(string path) => Intercept(DiskOperation.SyncDirectory, path).SyncDirectory(path);

    /// <summary>Runs the hook. A disk with state of its own overrides this instead.</summary>
    protected virtual void OnCall(DiskCall diskCall) => hook?.Invoke(diskCall);

    private IFileSystem Intercept(DiskOperation operation, string path)
    {
        OnCall(new DiskCall(operation, path));
        return files;
    }

    private FaultyFile Wrap(IFile file)
    {
        OnCall(new DiskCall(DiskOperation.Opened, file.Path, file));
        return new FaultyFile(this, file);
    }

    private sealed class FaultyFile(FaultyDisk disk, IFile file) : IFile
    {
        public string Path => file.Path;

        public long Length => file.Length;

        public int Read(long offset, Span<byte> target) =>
            Intercept(DiskOperation.Read, offset, target.Length).Read(offset, target);

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            var call = new DiskCall(DiskOperation.Write, Path, file, offset, offset + bytes.Length);
            disk.OnCall(call);
            file.Write(offset, call.IsLost ? new byte[bytes.Length] : bytes);
        }

        public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers) =>
            Intercept(DiskOperation.GatherWrite, offset, buffers.Sum(static one => one.Length)).Write(offset, buffers);

        public void Sync() => Intercept(DiskOperation.Sync).Sync();

        public void SetLength(long length) => Intercept(DiskOperation.SetLength, bytes: length).SetLength(length);

        public void Dispose() => Intercept(DiskOperation.Close).Dispose();

        private IFile Intercept(DiskOperation operation, long offset = 0, long bytes = 0)
        {
            disk.OnCall(new DiskCall(operation, Path, file, offset, offset + bytes));
            return file;
        }
    }
}

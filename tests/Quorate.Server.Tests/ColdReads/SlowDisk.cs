using System.Collections.Concurrent;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Server.Tests.ColdReads;

/// <summary>
/// Wraps the real file system, and treats segment files as if they were never in the page cache. A test can make reads
/// of those files block or fail, and fsyncs of all files block.
/// </summary>
internal sealed class SlowDisk : IFileSystem
{
    private static readonly string[] MayBlock =
        ["quorate-disk", "quorate-scan", "quorate-history", "quorate-apply", "quorate-background"];

    private readonly RealFileSystem _files = new();
    private volatile TaskCompletionSource? _hold;
    private int _blocked;

    /// <summary>The names of the threads that read a segment file although they are not allowed to block.</summary>
    public ConcurrentQueue<string> Violations { get; } = [];

    /// <summary>How many reads for clients are blocked.</summary>
    public int Blocked => Volatile.Read(ref _blocked);

    /// <summary>Whether reads for clients fail with an I/O error.</summary>
    public bool Fails { get; set; }

    /// <summary>Whether background reads fail with an I/O error.</summary>
    public bool FailsInBackground { get; set; }

    /// <summary>Every fsync waits for this task.</summary>
    public Task SyncsWaitFor { get; set; } = Task.CompletedTask;

    public void Hold() => _hold = new TaskCompletionSource();

    public void Release() => _hold?.TrySetResult();

    public void CreateDirectory(string path) => _files.CreateDirectory(path);

    public bool FileExists(string path) => _files.FileExists(path);

    public IReadOnlyList<string> List(string directory) => _files.List(directory);

    public IFile Create(string path) => Wrap(_files.Create(path));

    public IFile Open(string path, bool writable) => Wrap(_files.Open(path, writable));

    public void Rename(string from, string to) => _files.Rename(from, to);

    public void Delete(string path) => _files.Delete(path);

    public void DeleteDirectory(string path) => _files.DeleteDirectory(path);

    public void SyncDirectory(string path) => _files.SyncDirectory(path);

    public IDisposable? TryLock(string path) => _files.TryLock(path);

    private SlowFile Wrap(IFile file) => new(this, file);

    private void OnRead(string path)
    {
        var thread = Thread.CurrentThread.Name ?? "unnamed";

        // The threads listed in MayBlock may normally wait for the disk. The exception is while one of them runs other
        // work inline, such as the node loop, which Burst.IsOpen indicates.
        if (Burst.IsOpen || !MayBlock.Contains(thread))
        {
            Violations.Enqueue(Burst.IsOpen ? $"{thread}, inline" : thread);
        }

        var forClients = thread == "quorate-background" ? 0 : 1;
        Interlocked.Add(ref _blocked, forClients);
        _hold?.Task.Wait();
        Interlocked.Add(ref _blocked, -forClients);
        if (forClients > 0 ? Fails : FailsInBackground)
        {
            throw new StorageException(path, $"{path}: input/output error", inner: null);
        }
    }

    private sealed class SlowFile(SlowDisk disk, IFile file) : IFile
    {
        public string Path => file.Path;

        public long Length => file.Length;

        public int Read(long offset, Span<byte> target)
        {
            if (Path.Contains(".seg", StringComparison.Ordinal))
            {
                disk.OnRead(Path);
            }

            return file.Read(offset, target);
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes) => file.Write(offset, bytes);

        public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers) => file.Write(offset, buffers);

        public void Sync()
        {
            disk.SyncsWaitFor.Wait();
            file.Sync();
        }

        public void SetLength(long length) => file.SetLength(length);

        public void Dispose() => file.Dispose();
    }
}

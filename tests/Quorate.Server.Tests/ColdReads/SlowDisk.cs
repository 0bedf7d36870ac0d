using System.Collections.Concurrent;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Server.Tests.ColdReads;

/// <summary>
/// Wraps the real file system, and treats segment files as if they were never in the page cache. A test can make reads
/// of those files block or fail, and fsyncs of all files block.
/// </summary>
internal sealed class SlowDisk() : FaultyDisk(new RealFileSystem())
{
    private static readonly string[] MayBlock =
        ["quorate-disk", "quorate-scan", "quorate-history", "quorate-apply", "quorate-background"];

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

    /// <summary>If set, reads for clients and backups throw this.</summary>
    public Exception? Fault { get; set; }

    /// <summary>Every fsync waits for this task.</summary>
    public Task SyncsWaitFor { get; set; } = Task.CompletedTask;

    public void Hold() => _hold = new TaskCompletionSource();

    public void Release() => _hold?.TrySetResult();

    protected override void OnCall(DiskCall diskCall)
    {
        if (diskCall.Operation == DiskOperation.Sync)
        {
            SyncsWaitFor.Wait();
        }
        else if (diskCall.Operation == DiskOperation.Read && diskCall.Path.Contains(".seg", StringComparison.Ordinal))
        {
            OnRead(diskCall.Path);
        }
    }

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
        if (forClients > 0 && Fault is { } fault)
        {
            throw fault;
        }

        if (forClients > 0 ? Fails : FailsInBackground)
        {
            throw new StorageException(path, $"{path}: input/output error", inner: null);
        }
    }
}

using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// Runs brief work on the .NET thread pool, and each other kind on its own <see cref="WorkerPool"/>. The thread pool is
/// first in, first out, so a lease renewal or a health probe would wait there behind every read that arrived earlier.
/// </summary>
internal sealed class ThreadScheduler : WorkScheduler
{
    /// <summary>How many small reads may wait for the disk at once: enough to keep an SSD's queue busy.</summary>
    public const int LookupThreads = 32;

    private const int ScanThreadsMin = 4;

    private readonly WorkerPool _lookups = new("quorate-disk", LookupThreads);
    private readonly WorkerPool _scans =
        new("quorate-scan", Math.Max(ScanThreadsMin, Environment.ProcessorCount)) { IsPaced = true };

    /// <summary>Runs <see cref="WorkKind.Read"/> for all nodes of this process, on one thread per core.</summary>
    public static WorkerPool Reads { get; } = new("quorate-read", Environment.ProcessorCount) { IsPaced = true };

    /// <inheritdoc/>
    public override void Queue(WorkKind kind, Action work)
    {
        if (PoolOf(kind) is { } pool)
        {
            pool.Queue(work);
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(static work => work(), work, preferLocal: false);
        }
    }

    /// <summary>
    /// Whether the current thread belongs to the worker pool for this kind of work. Returns false during a <c>Burst</c>
    /// (the handling of a socket read or a finished fsync), when even a pool thread may be running the Raft node loop.
    /// </summary>
    protected override bool IsCurrent(WorkKind kind) =>
        WorkerPool.Current is { } pool && pool == PoolOf(kind) && !Burst.IsOpen;

    /// <inheritdoc/>
    protected override Func<bool> QueueRemovable(WorkKind kind, Action work)
    {
        if (PoolOf(kind) is not { } pool)
        {
            return base.QueueRemovable(kind, work);
        }

        var place = pool.Queue(work);
        return () => pool.TryRemove(place);
    }

    private WorkerPool? PoolOf(WorkKind kind) => kind switch
    {
        WorkKind.Read => Reads,
        WorkKind.Lookup => _lookups,
        WorkKind.Scan => _scans,
        _ => null,
    };
}

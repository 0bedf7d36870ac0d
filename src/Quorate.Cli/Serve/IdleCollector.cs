using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Cli.Serve;

/// <summary>
/// Returns the managed heap's garbage to the system after startup, and when the node is idle. Startup and bursts of
/// writes leave tens of megabytes of large buffers, which only a full collection frees, and those are rare.
/// </summary>
/// <param name="commitIndex">Returns the node's commit index.</param>
/// <param name="managedHeap">The heap to collect.</param>
internal sealed class IdleCollector(Func<LogIndex> commitIndex, IdleCollector.IManagedHeap managedHeap)
{
    // The node counts as idle after this many consecutive checks without writes. That leaves it time to free its cached
    // log entries, which it does after a second without writes.
    private const int IdleChecksMin = 5;
    private const long AllocatedBytesMax = 2 << 20;
    private const long GrowthBytesMin = 8 << 20;

    // Skip the collection if small objects take more bytes than this, because the GC pause grows with their number.
    private const long SmallObjectBytesMax = 32 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private LogIndex _lastCommit;
    private int _checksWithoutWrites;
    private long _allocated;
    private long _committedAfterCollection;
    private volatile bool _hasGrown;

    /// <summary>Abstracts the garbage collector.</summary>
    internal interface IManagedHeap
    {
        /// <summary>
        /// Returns the total bytes allocated so far, and two sizes as of the last collection: the committed memory and
        /// the surviving small objects.
        /// </summary>
        (long Allocated, long Committed, long SmallObjects) Measure();

        /// <summary>Collects all garbage and returns the free memory to the system.</summary>
        void Collect();
    }

    /// <summary>Calls <c>Check</c> while this process's heap may need a collection, until disposed.</summary>
    public static IDisposable Start(IHostedMember member, TimeProvider time)
    {
        var heap = new ProcessHeap();
        var collector = new IdleCollector(() => member.Raft.Commit, heap);
        collector.OnStarted();
        return new StatusTimer(member, time, Interval, () => collector._hasGrown || heap.HasChanged, collector.Check);
    }

    /// <summary>Collects the buffers of WAL recovery, because a node in a busy cluster may never be idle.</summary>
    public void OnStarted()
    {
        if (managedHeap.Measure().SmallObjects <= SmallObjectBytesMax)
        {
            Collect();
        }
    }

    /// <summary>Runs a garbage collection if the node has been idle and the heap has grown.</summary>
    public void Check()
    {
        var (commit, heap) = (commitIndex(), managedHeap.Measure());
        _checksWithoutWrites = commit == _lastCommit ? Math.Min(_checksWithoutWrites + 1, IdleChecksMin) : 0;
        var isIdle = _checksWithoutWrites == IdleChecksMin && heap.Allocated - _allocated <= AllocatedBytesMax;
        (_lastCommit, _allocated) = (commit, heap.Allocated);
        _committedAfterCollection = Math.Min(_committedAfterCollection, heap.Committed);
        _hasGrown = heap.Committed - _committedAfterCollection >= GrowthBytesMin
            && heap.SmallObjects <= SmallObjectBytesMax;
        if (isIdle && _hasGrown)
        {
            Collect();
        }
    }

    private void Collect()
    {
        managedHeap.Collect();
        _committedAfterCollection = managedHeap.Measure().Committed;
    }

    /// <summary>This process's managed heap.</summary>
    internal sealed class ProcessHeap : IManagedHeap
    {
        private volatile int _collections;

        /// <summary>Whether a collection has updated the sizes since they were last measured.</summary>
        public bool HasChanged => GC.CollectionCount(0) != _collections;

        public (long Allocated, long Committed, long SmallObjects) Measure()
        {
            _collections = GC.CollectionCount(0);
            var info = GC.GetGCMemoryInfo();
            var small = info.GenerationInfo[1].SizeAfterBytes + info.GenerationInfo[2].SizeAfterBytes;
            return (GC.GetTotalAllocatedBytes(), info.TotalCommittedBytes, small);
        }

        public void Collect() =>
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }
}

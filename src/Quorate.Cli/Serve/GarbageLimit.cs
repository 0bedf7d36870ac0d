using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Serve;

/// <summary>
/// Collects the managed heap's garbage before it takes the process over its memory limit. The runtime lets the heap
/// double between full collections, and does not plan for the store's native memory.
/// </summary>
/// <param name="measureHeap">Returns the size of all objects, including garbage.</param>
/// <param name="isMemoryShort">Whether the process is close to its limit.</param>
/// <param name="collect">Collects all garbage and returns the free memory to the system.</param>
internal sealed class GarbageLimit(Func<long> measureHeap, Func<bool> isMemoryShort, Action collect)
{
    // Half of this is generation 0, which the runtime collects by itself.
    private const long GrowthBytesMax = 16 << 20;

    // A larger heap is left to the runtime, because the pause grows with the number of objects.
    private const long HeapBytesMax = 96 << 20;

    // Large values leave several times their size in buffers, so a burst can fill the limit in a tenth of a second.
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private long _smallestBytes = long.MaxValue;

    /// <summary>Watches this process's heap until disposed.</summary>
    public static IDisposable Start(IHostedMember member, TimeProvider time)
    {
        var limit = new GarbageLimit(
            static () => GC.GetTotalMemory(forceFullCollection: false),
            static () => ProcessMemory.MeasureHeadroomBytes() < 0,
            new IdleCollector.ProcessHeap().Collect);
        return new StatusTimer(member, time, Interval, limit.IsExceeded, limit.Collect);
    }

    /// <summary>Whether memory is short, and the heap has grown enough for a collection to help.</summary>
    public bool IsExceeded()
    {
        var bytes = measureHeap();
        _smallestBytes = Math.Min(_smallestBytes, bytes);
        return bytes - _smallestBytes >= GrowthBytesMax && _smallestBytes <= HeapBytesMax && isMemoryShort();
    }

    /// <summary>Runs a full collection. What survives it no longer counts as growth.</summary>
    public void Collect()
    {
        collect();
        _smallestBytes = measureHeap();
    }
}

using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Serve;

/// <summary>
/// Collects the managed heap's garbage before it takes the process over its memory limit. The runtime lets the heap
/// double between full collections, and does not plan for the store's native memory.
/// </summary>
/// <param name="measureHeap">Returns the size of all objects, including garbage.</param>
/// <param name="isMemoryShort">Measures whether the process is close to its limit, which reads a file.</param>
/// <param name="collect">Collects all garbage and returns the free memory to the system.</param>
internal sealed class GarbageLimit(Func<long> measureHeap, Func<bool> isMemoryShort, Action collect)
{
    // Half of this is generation 0, which the runtime collects by itself.
    private const long GrowthBytesMax = 16 << 20;

    // A larger heap is left to the runtime, because the pause grows with the number of objects.
    private const long HeapBytesMax = 96 << 20;

    // The process is measured only after the heap has changed by this much.
    private const long StepBytes = 2 << 20;

    private long _smallestBytes = long.MaxValue;
    private long _measuredBytes;

    /// <summary>
    /// Checks this process's heap after each tick, on the node loop. A burst of large values can fill the limit before
    /// a busy thread pool runs a timer, and a collection pauses the node loop on whichever thread it runs.
    /// </summary>
    public static void Watch(IHostedMember member)
    {
        var limit = new GarbageLimit(
            static () => GC.GetTotalMemory(forceFullCollection: false),
            static () => ProcessMemory.MeasureHeadroomBytesNow() < 0,
            new IdleCollector.ProcessHeap().Collect);
        member.TryObserveStatus(limit.Check);
    }

    /// <summary>Collects if memory is short, and the heap has grown enough for that to help.</summary>
    public void Check()
    {
        var bytes = measureHeap();
        _smallestBytes = Math.Min(_smallestBytes, bytes);
        var canHelp = bytes - _smallestBytes >= GrowthBytesMax && _smallestBytes <= HeapBytesMax;
        if (!canHelp || Math.Abs(bytes - _measuredBytes) < StepBytes)
        {
            return;
        }

        _measuredBytes = bytes;
        if (isMemoryShort())
        {
            collect();

            // What survives no longer counts as growth.
            _smallestBytes = measureHeap();
            _measuredBytes = _smallestBytes;
        }
    }
}

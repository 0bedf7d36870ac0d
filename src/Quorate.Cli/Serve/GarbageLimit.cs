using Quorate.Node;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Cli.Serve;

/// <summary>
/// Collects the managed heap's garbage before it takes the process over its memory limit. The runtime lets the heap
/// double between full collections, and does not plan for the store's native memory.
/// </summary>
/// <param name="measureHeap">Returns the size of all objects, including garbage.</param>
/// <param name="measureSurvivors">Returns the size of the small objects that the last collection left.</param>
/// <param name="measureUse">Returns the resident share of the memory limit, which reads a file.</param>
/// <param name="collect">Collects all garbage and returns the free memory to the system.</param>
/// <param name="time">Times the pauses.</param>
internal sealed class GarbageLimit(
    Func<long> measureHeap, Func<long> measureSurvivors, Func<double> measureUse, Action collect, TimeProvider time)
{
    // Above this share of the limit, memory is short. A collection is then followed by a rest of RestFactor times its
    // pause, so that collections take about a tenth of the time.
    private const double ShortShare = 3.0 / 4;
    private const int RestFactor = 10;

    // Above this share, there is no rest.
    private const double UrgentShare = 7.0 / 8;

    // Less growth is not worth a collection. Half of this is generation 0, which the runtime collects by itself.
    private const long GrowthBytesMin = 16 << 20;

    // A heap with more small objects is left to the runtime, because the pause grows with their number.
    private const long SurvivorBytesMax = 96 << 20;

    // Below this limit, the headroom is too small for the freed blocks that the C library would keep.
    private const long SmallLimitBytes = 512 << 20;

    // The process is measured only after the heap has changed by this much.
    private const long StepBytes = 2 << 20;

    private long _smallestBytes = long.MaxValue;
    private long _measuredBytes;
    private long _restsUntil;

    /// <summary>
    /// Checks this process's heap after each tick, on the node loop. A burst of large values can fill the limit before
    /// a busy thread pool runs a timer, and a collection pauses the node loop on whichever thread it runs.
    /// </summary>
    public static void Watch(IHostedMember member, long? limitBytes)
    {
        if (limitBytes < SmallLimitBytes)
        {
            NativeHeap.StopKeepingLargeBlocks();
        }

        var limit = new GarbageLimit(
            static () => GC.GetTotalMemory(forceFullCollection: false), MeasureSurvivors,
            () => ProcessMemory.MeasureResidentShare(limitBytes), new IdleCollector.ProcessHeap().Collect,
            TimeProvider.System);
        member.TryObserveStatus(limit.Check);
    }

    /// <summary>Collects if memory is short, and the heap has grown enough for that to help.</summary>
    public void Check()
    {
        var bytes = measureHeap();
        _smallestBytes = Math.Min(_smallestBytes, bytes);
        var hasGrown = bytes - _smallestBytes >= GrowthBytesMin;
        var hasChangedSinceMeasured = Math.Abs(bytes - _measuredBytes) >= StepBytes;
        if (!hasGrown || !hasChangedSinceMeasured)
        {
            return;
        }

        _measuredBytes = bytes;
        var isResting = time.GetTimestamp() < _restsUntil;
        var shareMax = isResting ? UrgentShare : ShortShare;
        if (measureUse() > shareMax && measureSurvivors() <= SurvivorBytesMax)
        {
            Collect();
        }
    }

    private void Collect()
    {
        var began = time.GetTimestamp();
        collect();
        var ended = time.GetTimestamp();
        _restsUntil = ended + (RestFactor * (ended - began));

        // What survives no longer counts as growth.
        _smallestBytes = measureHeap();
        _measuredBytes = _smallestBytes;
    }

    // Large objects are left out. They are few, and the garbage of large values is among them until a full collection.
    private static long MeasureSurvivors()
    {
        var bytes = 0L;
        foreach (var generation in GC.GetGCMemoryInfo().GenerationInfo[..(GC.MaxGeneration + 1)])
        {
            bytes += generation.SizeAfterBytes - generation.FragmentationAfterBytes;
        }

        return bytes;
    }
}

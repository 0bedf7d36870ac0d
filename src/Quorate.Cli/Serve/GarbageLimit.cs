namespace Quorate.Cli.Serve;

/// <summary>
/// Keeps the managed heap's garbage within its share of the memory limit. The runtime lets the old generations double
/// before it collects them, and does not plan for the store's native memory. A small container has no space for that.
/// </summary>
/// <param name="garbageBytesMax">How much the old generations may grow between two full collections.</param>
/// <param name="measure">Returns the size of the old generations as of the last collection.</param>
/// <param name="collect">Collects all garbage and returns the free memory to the system.</param>
internal sealed class GarbageLimit(long garbageBytesMax, Func<long> measure, Action collect)
{
    // A larger heap is left to the runtime, because the pause grows with the number of objects.
    private const long OldBytesMax = 96 << 20;

    private long _smallestBytes = long.MaxValue;

    /// <summary>The size of generation 2 and of the large and pinned object heaps.</summary>
    public static long MeasureProcess()
    {
        var bytes = 0L;
        foreach (var generation in GC.GetGCMemoryInfo().GenerationInfo[GC.MaxGeneration..])
        {
            bytes += generation.SizeAfterBytes;
        }

        return bytes;
    }

    /// <summary>Runs a garbage collection if the old generations have grown too much.</summary>
    public void Check()
    {
        var bytes = measure();
        _smallestBytes = Math.Min(_smallestBytes, bytes);
        if (bytes - _smallestBytes >= garbageBytesMax && _smallestBytes + garbageBytesMax <= OldBytesMax)
        {
            collect();
            _smallestBytes = measure();
        }
    }
}

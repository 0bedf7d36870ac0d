namespace Quorate.Mvcc;

/// <summary>
/// Tracks which versions of the store are being read ("pinned"). A version is identified by the number of the write
/// batch that produced it. Each reader stores that number in a slot on its own cache line; a free slot holds 0. Slots
/// are never removed, so their count is the peak number of concurrent readers.
/// </summary>
internal sealed class PinTable
{
    private const int SlotsPerSegment = 64;
    private const int NumbersPerLine = 8;

    private readonly Segment _first = new();
    private int _hint;

    /// <summary>
    /// Claims a free slot to record that a reader is using the store as of the given write batch. Acts as a full memory
    /// fence.
    /// </summary>
    public Slot Take(long batch)
    {
        var start = Interlocked.Increment(ref _hint);
        for (var segment = _first; ; segment = segment.NextOrNew())
        {
            for (var i = 0; i < SlotsPerSegment; i++)
            {
                var at = ((start + i) & (SlotsPerSegment - 1)) * NumbersPerLine;
                if (Volatile.Read(ref segment.Pins[at]) == 0
                    && Interlocked.CompareExchange(ref segment.Pins[at], batch, 0) == 0)
                {
                    return new Slot(segment.Pins, at);
                }
            }
        }
    }

    /// <summary>
    /// Fills <paramref name="pins"/> with the store versions that readers are using, as ascending write batch numbers.
    /// </summary>
    public void Collect(List<long> pins)
    {
        pins.Clear();
        for (var segment = _first; segment is not null; segment = segment.Next)
        {
            for (var at = 0; at < segment.Pins.Length; at += NumbersPerLine)
            {
                var pin = Volatile.Read(ref segment.Pins[at]);
                if (pin != 0)
                {
                    pins.Add(pin);
                }
            }
        }

        pins.Sort();
    }

    /// <summary>
    /// Whether any batch from <paramref name="bornIn"/> up to but excluding <paramref name="retiredIn"/> is pinned.
    /// </summary>
    public static bool IsAnyPinned(List<long> pins, long bornIn, long retiredIn)
    {
        var low = 0;
        var high = pins.Count;
        while (low < high)
        {
            var middle = (low + high) >> 1;
            if (pins[middle] < bornIn)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low < pins.Count && pins[low] < retiredIn;
    }

    /// <summary>The table entry in which one reader records the version of the store that it is reading.</summary>
    internal readonly struct Slot(long[] pins, int at)
    {
        /// <summary>Records that the reader now reads another write batch, with a full memory fence.</summary>
        public void Move(long batch) => Interlocked.Exchange(ref pins[at], batch);

        /// <summary>Frees this slot for another reader. Acts as a full memory fence.</summary>
        public void Release() => Interlocked.Exchange(ref pins[at], 0);
    }

    private sealed class Segment
    {
        private Segment? _next;

        public long[] Pins { get; } = new long[SlotsPerSegment * NumbersPerLine];

        public Segment? Next => Volatile.Read(ref _next);

        public Segment NextOrNew() =>
            Next ?? Interlocked.CompareExchange(ref _next, new Segment(), null) ?? _next!;
    }
}

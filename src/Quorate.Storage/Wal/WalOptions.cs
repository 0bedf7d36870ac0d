namespace Quorate.Storage;

/// <summary>Settings of the log.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WalOptions
{
    /// <summary>The minimum segment size when frames are aligned to pages.</summary>
    public const int SegmentBytesMin = BlocksMin * FrameHeader.BlockMax;

    private const int BlocksMin = 4;

    /// <summary>
    /// The size of a segment, in whole blocks. A frame that does not fit gets a larger segment. Default 16 MiB.
    /// </summary>
    public int SegmentBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>
    /// Whether frames are aligned to 4 KiB pages, so that a torn write cannot damage an acknowledged frame. Disable
    /// this only if a power failure cannot tear writes. Default true.
    /// </summary>
    public bool WholePages { get; init; } = true;

    /// <summary>The number of preallocated segments. Default 2.</summary>
    public int SegmentsAhead { get; init; } = 2;

    /// <summary>
    /// How many bytes of a new segment each step of <see cref="Wal.PumpBackground"/> fills with zeros. Default 256 KiB.
    /// </summary>
    public int ZeroBytesPerStep { get; init; } = 256 * 1024;

    /// <summary>The maximum number of trimmed segments kept for recycling. Any others are deleted. Default 2.</summary>
    public int SpareSegmentsMax { get; init; } = 2;

    /// <summary>The alignment of frames in new segments.</summary>
    internal int Block => WholePages ? FrameHeader.BlockMax : FrameHeader.BlockMin;

    /// <summary>Returns an error message for each invalid setting.</summary>
    public IReadOnlyList<string> Validate()
    {
        var faults = new List<string>();
        Require(SegmentBytes >= BlocksMin * Block, $"SegmentBytes must be at least {BlocksMin * Block}");
        Require(SegmentBytes % Block == 0, $"SegmentBytes must be a multiple of {Block}");
        Require(SegmentsAhead >= 1, "SegmentsAhead must be at least 1");
        Require(ZeroBytesPerStep >= Block, $"ZeroBytesPerStep must be at least {Block}");
        Require(SpareSegmentsMax >= 0, "SpareSegmentsMax must not be negative");
        return faults;

        void Require(bool condition, string fault)
        {
            if (!condition)
            {
                faults.Add(fault);
            }
        }
    }
}

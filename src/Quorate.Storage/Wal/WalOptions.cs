namespace Quorate.Storage;

/// <summary>Settings of the log.</summary>
public sealed class WalOptions
{
    /// <summary>Bytes of the smallest segment that can be, in files whose blocks are pages.</summary>
    public const int SegmentBytesMin = BlocksMin * FrameHeader.BlockMax;

    private const int BlocksMin = 4;

    /// <summary>Bytes of a segment; a larger frame gets a larger one. Whole blocks. Default 16 MiB.</summary>
    public int SegmentBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>
    /// Whether a frame shares no page of 4 KiB with another one, so that a write which is torn takes nothing
    /// acknowledged along. Only a log that no power failure can tear does without. Default true.
    /// </summary>
    public bool WholePages { get; init; } = true;

    /// <summary>Segments made ahead of the writer. Default 2.</summary>
    public int SegmentsAhead { get; init; } = 2;

    /// <summary>Bytes zeroed by one step of <see cref="Wal.PumpBackground"/>. Default 256 KiB.</summary>
    public int ZeroBytesPerStep { get; init; } = 256 * 1024;

    /// <summary>Trimmed segments kept in the log to be recycled; more are removed. Default 2.</summary>
    public int SpareSegmentsMax { get; init; } = 2;

    /// <summary>What frames begin at multiples of in new segments.</summary>
    internal int Block => WholePages ? FrameHeader.BlockMax : FrameHeader.BlockMin;

    /// <summary>Lists every setting that cannot be; empty when all are good.</summary>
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

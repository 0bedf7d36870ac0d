namespace Quorate.Storage;

/// <summary>
/// The effects that a frame in flight will have on the log once it is durable. It refers to reused objects, so it is
/// valid only until the next frame is built.
/// </summary>
internal sealed class FramePlan
{
    public required FrameHeader Header { get; init; }

    /// <summary>The effects on each group in the frame, sorted by group.</summary>
    public required List<PartPlan> Parts { get; init; }

    /// <summary>
    /// The write to <see cref="StateSlots"/> that follows the frame's fsync; null for most frames, which need none.
    /// </summary>
    public required SyncedWrite? Slot { get; init; }

    /// <summary>
    /// Whether the frame is durable and only the state slot remains to be written. A retry must not write the frame
    /// again.
    /// </summary>
    public bool IsFrameSynced { get; set; }
}

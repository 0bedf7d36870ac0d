namespace Quorate.Storage;

/// <summary>
/// The effects that a frame in flight will have on the log once it is durable. It refers to reused objects, so it is
/// valid only until the next frame is built.
/// </summary>
internal sealed class FramePlan
{
    public required FrameHeader Header { get; init; }

    /// <summary>The effects on each Raft group in the frame, sorted by group.</summary>
    public required List<PartPlan> Parts { get; init; }

    /// <summary>
    /// What to write, after the frame's fsync, to the <see cref="StateSlots"/> file, which records how far the WAL is
    /// durable. Null for most frames, which do not update that file.
    /// </summary>
    public required SyncedWrite? Slot { get; init; }

    /// <summary>
    /// Whether the WAL frame has been fsynced. The write to the <c>StateSlots</c> file comes next and may fail. This
    /// flag keeps the retry from writing the frame again.
    /// </summary>
    public bool IsFrameSynced { get; set; }
}

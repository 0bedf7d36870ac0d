using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// Writes and syncs log frames off the node loop. At most one write is outstanding; its completion comes to an
/// <see cref="ILogDiskListener"/>.
/// </summary>
public interface ILogDisk
{
    /// <summary>Starts a write and its sync. Never blocks.</summary>
    void Submit(DiskWrite write);
}

/// <summary>Is notified of completed writes.</summary>
public interface ILogDiskListener
{
    /// <summary>The write is durable.</summary>
    void Written(DiskWrite write);

    /// <summary>
    /// The write or its sync failed. After a <see cref="DiskFullException"/> the whole write may be submitted again.
    /// After any other error the process must exit.
    /// </summary>
    void Failed(DiskWrite write, Exception fault);
}

/// <summary>A request from <see cref="Wal"/> to write one frame to disk.</summary>
/// <param name="File">The WAL segment file to write to.</param>
/// <param name="Offset">Where the frame goes.</param>
/// <param name="Buffers">The frame's bytes. The list and its buffers must not change until the write has ended.</param>
public sealed record DiskWrite(IFile File, long Offset, IReadOnlyList<ReadOnlyMemory<byte>> Buffers)
{
    /// <summary>
    /// For each Raft group in this frame, the id of the group's newest write that the frame makes durable.
    /// </summary>
    public IReadOnlyList<(GroupId Group, WriteId UpTo)> HandOvers { get; internal init; } = [];

    /// <summary>How many bytes go to the segment.</summary>
    public long Bytes { get; internal init; }

    /// <summary>How many entry records are in the frame.</summary>
    public int Records { get; internal init; }

    /// <summary>
    /// Whether this is the first frame of a segment, which leaves one fewer preallocated segment in reserve.
    /// </summary>
    public bool BeginsSegment { get; internal init; }

    /// <summary>
    /// How the log's state changes once the frame is durable. <see cref="Wal.Written"/> applies these changes.
    /// </summary>
    internal FramePlan? Plan { get; init; }

    /// <summary>
    /// Writes and syncs the frame, blocking until it is durable. Then, if the term or vote changed, a segment began or
    /// the log is going idle, updates the WAL's separate record of each Raft group's term, vote and last entry.
    /// </summary>
    public static void Run(DiskWrite write)
    {
        ArgumentNullException.ThrowIfNull(write);

        // The frame is already synced if this is a retry and only the write to the slots file failed.
        if (write.Plan is not { IsFrameSynced: true })
        {
            write.File.Write(write.Offset, write.Buffers);
            write.File.Sync();
        }

        if (write.Plan?.Slot is { } slot)
        {
            write.Plan.IsFrameSynced = true;
            slot.Run();
        }
    }

    /// <summary>
    /// Describes the write, starting with each Raft group and its write id: <c>g0 w7 12 records 4096 bytes at 512</c>.
    /// </summary>
    public override string ToString() =>
        string.Concat(HandOvers.Select(static part => $"{part.Group} {part.UpTo} "))
        + $"{Records} records {Bytes} bytes at {Offset}";
}

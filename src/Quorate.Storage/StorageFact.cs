using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>Something that happened to the files. Storage does not log: the shell logs and counts these.</summary>
public abstract record StorageFact
{
    private StorageFact()
    {
    }

    /// <summary>The log was read: its frames, segments, and of each group the entries.</summary>
    public sealed record WalRecovered(ulong Frames, int Segments, IReadOnlyList<(EntryId Before, EntryId Last)> Groups)
        : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() =>
            $"log recovered: {Frames} frames in {Segments} segments"
            + string.Concat(Groups.Select(static group => $", entries after {group.Before} up to {group.Last}"));
    }

    /// <summary>A write that a crash had torn was dropped. It had never been acknowledged.</summary>
    public sealed record WalTailCut(string Path, long Offset, ulong Batch) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"torn batch {Batch} truncated at {Path}:{Offset}";
    }

    /// <summary>One copy of a doubled frame is bad; the other one served.</summary>
    public sealed record FrameCopyBad(string Path, long Offset, ulong Batch) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"one of two copies of batch {Batch} is damaged at {Path}:{Offset}";
    }

    /// <summary>A segment was made and zeroed.</summary>
    public sealed record SegmentCreated(ulong Segment, long Bytes) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"segment {Segment} created, {Bytes} bytes";
    }

    /// <summary>A trimmed segment was taken for a new one.</summary>
    public sealed record SegmentRecycled(ulong From, ulong Segment) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"segment {From} recycled as {Segment}";
    }

    /// <summary>A trimmed segment was removed.</summary>
    public sealed record SegmentRemoved(ulong Segment) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"segment {Segment} removed";
    }

    /// <summary>The disk has no room for the next segment; it is tried again.</summary>
    public sealed record NoRoom(string Path) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"no space left for {Path}; free some space (retrying)";
    }

    /// <summary>A small file could not be written for want of room; it is tried again.</summary>
    public sealed record WriteWaits(string Path) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"a write to {Path} is waiting for disk space; free some space (retrying)";
    }

    /// <summary>There is room again.</summary>
    public sealed record RoomAgain : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => "disk space is available again";
    }

    /// <summary>The WAL is written through the page cache, because direct I/O failed. Reported once.</summary>
    internal sealed record DirectIoUnavailable(string Path, string Reason) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"direct I/O is unavailable for {Path}: {Reason}";
    }

    /// <summary>A file that a crash had left unfinished was removed.</summary>
    public sealed record TempFileRemoved(string Path) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"unfinished {Path} removed";
    }

    /// <summary>An unfinished file could not be removed; the next start removes it.</summary>
    public sealed record TempFileLeft(string Path) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"unfinished {Path} will be removed at the next startup";
    }

    /// <summary>A file that is not ours; it is left alone.</summary>
    public sealed record UnknownFile(string Path) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"ignored unknown file {Path}";
    }

    /// <summary>A file was damaged. The node goes on without it, and keeps it for whoever looks into it.</summary>
    public sealed record DamageFound(string Path, string Because) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"a damaged file is kept as {Path}: {Because}";
    }

    /// <summary>A checkpoint was given up, because a file could not be read or was not stored intact.</summary>
    internal sealed record SnapshotNotStored(DamageException Cause) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"failed to save a snapshot: {Cause.Path}: {Cause.What}";
    }

    /// <summary>A segment file is damaged, in a value or else in its index.</summary>
    internal sealed record SegmentDamaged(string Path, string Because, bool IsValue) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"segment {Path} is damaged: {Because}";
    }

    /// <summary>A file was damaged in one of its copies, and was written anew from the other.</summary>
    public sealed record DamageMended(string Path, string Because) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"repaired damaged file {Path}: {Because}";
    }

    /// <summary>
    /// One of the two slots beside the log is bad: a power failure can do that, and a disk. The next write replaces it.
    /// </summary>
    public sealed record SlotBad(string Path) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"one of the two slots of {Path} is damaged; using the other one";
    }

    /// <summary>A snapshot is of another node or format and was passed over.</summary>
    public sealed record SnapshotSkipped(string Path, string Because) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"skipped snapshot {Path}: {Because}";
    }

    /// <summary>A damaged snapshot was left out of a migration; the log and the other snapshots cover it.</summary>
    internal sealed record NotMigrated(string Reason) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"the migration dropped a damaged file that was not needed ({Reason})";
    }

    /// <summary>A snapshot is complete and durable.</summary>
    public sealed record SnapshotWritten(EntryId Last, long Bytes) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"snapshot {Last} written, {Bytes} bytes";
    }

    /// <summary>An old snapshot was removed.</summary>
    public sealed record SnapshotRemoved(EntryId Last) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"snapshot {Last} removed";
    }

    /// <summary>What belonged to another identity of the directory was removed.</summary>
    public sealed record LeftoverRemoved(string Path) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"{Path} of an earlier or unfinished identity removed";
    }

    /// <summary>
    /// What belonged to another identity of the directory could not be removed; the next start tries.
    /// </summary>
    public sealed record LeftoverStays(string Path, string Because) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"{Path} is not needed and could not be removed: {Because}";
    }

    /// <summary>The notes of recoveries cannot be read; they are shown to people only, so the node goes on.</summary>
    public sealed record RecoveryNotesUnreadable(string Path, string Because) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"cannot read the recovery history in {Path}: {Because}";
    }

    /// <summary>The noted addresses of members cannot be read; they only help to find each other.</summary>
    public sealed record AddressesUnreadable(string Path, string Because) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"cannot read the saved peer addresses in {Path}: {Because}";
    }
}

using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>A storage event. This assembly has no logger, so the node logs and counts the events.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record StorageFact
{
    private StorageFact()
    {
    }

    /// <summary>
    /// The WAL was recovered. Reports how many frames and segment files it has, and which entries each Raft group has.
    /// </summary>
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

    /// <summary>Recovery skipped the start of the WAL, which a checkpoint covers.</summary>
    /// <param name="Damage">Where the log is broken.</param>
    /// <param name="MayBeStale">Whether files left by an earlier copy of the directory would explain it.</param>
    internal sealed record WalPrefixSkipped(DamageException Damage, bool MayBeStale) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() =>
            (MayBeStale ? $"{Damage.Path} is stale or incomplete" : $"{Damage.Path} is damaged ({Damage.What})")
            + "; that part of the WAL is skipped, because a checkpoint covers it";
    }

    /// <summary>This startup or an earlier one found a WAL file missing; see <see cref="WalGaps"/>.</summary>
    internal sealed record WalGap(string Warning) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => Warning;
    }

    /// <summary>A WAL frame that was stored twice has one damaged copy. The other copy was used.</summary>
    public sealed record FrameCopyBad(string Path, long Offset, ulong Batch) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"one of two copies of batch {Batch} is damaged at {Path}:{Offset}";
    }

    /// <summary>A WAL segment file was created and filled with zeros.</summary>
    public sealed record SegmentCreated(ulong Segment, long Bytes) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"segment {Segment} created, {Bytes} bytes";
    }

    /// <summary>A WAL segment whose entries are no longer needed was reused as a new segment.</summary>
    public sealed record SegmentRecycled(ulong From, ulong Segment) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"segment {From} recycled as {Segment}";
    }

    /// <summary>A WAL segment whose entries are no longer needed was deleted.</summary>
    public sealed record SegmentRemoved(ulong Segment) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"segment {Segment} removed";
    }

    /// <summary>The disk has no space for the next segment. The allocation will be retried.</summary>
    public sealed record NoRoom(string Path) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"no space left for {Path}; free some space (retrying)";
    }

    /// <summary>
    /// A metadata file, such as the identity file, could not be written because the disk is full. The write will be
    /// retried.
    /// </summary>
    public sealed record WriteWaits(string Path) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"a write to {Path} is waiting for disk space; free some space (retrying)";
    }

    /// <summary>Disk space is available again.</summary>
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

    /// <summary>Checkpoints copy large values, because a WAL file could not be allocated or hard-linked.</summary>
    internal sealed record ValuesCopied(string Reason, bool IsUntilRestart) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() =>
            "falling back to copying large values instead of linking WAL files"
            + $"{(IsUntilRestart ? " until the next restart" : "")} ({Reason})";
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

    /// <summary>A file is damaged. The node continues without it, and keeps it for inspection.</summary>
    public sealed record DamageFound(string Path, string Because) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"a damaged file is kept as {Path}: {Because}";
    }

    /// <summary>The member cannot use its data, and leaves it in place until a peer can replace it.</summary>
    internal sealed record PeerAwaited(DamageException Cause) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() =>
            $"{Cause.Path} is damaged: {Cause.What}. This member waits for a peer with intact data, and only then sets "
            + "its own files aside and catches up from the leader. If no leader appears, stop the member and run "
            + "`quorate db verify DIR`";
    }

    /// <summary>A checkpoint was aborted, because a file could not be read or was not stored intact.</summary>
    internal sealed record SnapshotNotStored(DamageException Cause) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"failed to save a snapshot: {Cause.Path}: {Cause.What}";
    }

    /// <summary>A segment file is damaged: in a value if <c>IsValue</c> is true, otherwise in its index.</summary>
    internal sealed record SegmentDamaged(string Path, string Because, bool IsValue) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"segment {Path} is damaged: {Because}";
    }

    /// <summary>
    /// A file that stores its contents twice had one damaged copy, which was rewritten from the other.
    /// </summary>
    public sealed record DamageMended(string Path, string Because) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"repaired damaged file {Path}: {Because}";
    }

    /// <summary>
    /// The WAL records its state in a file with two slots. A power failure or a disk fault has damaged one slot, so the
    /// other is used. The next write to the file replaces the damaged slot.
    /// </summary>
    public sealed record SlotBad(string Path) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"one of the two slots of {Path} is damaged; using the other one";
    }

    /// <summary>A snapshot was skipped, because it belongs to another node or has another format.</summary>
    public sealed record SnapshotSkipped(string Path, string Because) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"skipped snapshot {Path}: {Because}";
    }

    /// <summary>
    /// A format migration skipped a damaged snapshot. Nothing is lost, because the log and the other snapshots hold the
    /// same data.
    /// </summary>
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

    /// <summary>
    /// A file left over from the node's earlier identity, or from an unfinished identity change, was removed.
    /// </summary>
    public sealed record LeftoverRemoved(string Path) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"{Path} of an earlier or unfinished identity removed";
    }

    /// <summary>A file that is no longer needed could not be removed. The next startup tries again.</summary>
    public sealed record LeftoverStays(string Path, string Because) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"{Path} is not needed and could not be removed: {Because}";
    }

    /// <summary>The recovery history cannot be read. It is only informational, so the node continues.</summary>
    public sealed record RecoveryNotesUnreadable(string Path, string Because) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"cannot read the recovery history in {Path}: {Because}";
    }

    /// <summary>The recorded peer addresses cannot be read. They are only hints, so the node continues.</summary>
    public sealed record AddressesUnreadable(string Path, string Because) : StorageFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"cannot read the saved peer addresses in {Path}: {Because}";
    }
}

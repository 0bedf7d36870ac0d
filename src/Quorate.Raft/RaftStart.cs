namespace Quorate.Raft;

/// <summary>The durable state, recovered from disk, that a core starts with.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RaftStart
{
    /// <summary>Term and vote.</summary>
    public HardState HardState { get; init; }

    /// <summary>The newest snapshot, or null. The log has the entries after it.</summary>
    public SnapshotMetadata? Snapshot { get; init; }

    /// <summary>
    /// The entry before the first one in <see cref="Entries"/>, or <see cref="EntryId.Zero"/> if the log starts at 1.
    /// It is the snapshot's last entry or an earlier one, because the log keeps some older entries for slow followers.
    /// </summary>
    public EntryId Before { get; init; }

    /// <summary>The headers of all entries in the log, consecutive; all durable.</summary>
    public IReadOnlyList<EntryHeader> Entries { get; init; } = [];

    /// <summary>The cluster configurations contained in the log's entries.</summary>
    public IReadOnlyList<ConfigEntry> Configs { get; init; } = [];

    /// <summary>The last entry applied to the state machine: that of its newest snapshot.</summary>
    public LogIndex Applied { get; init; }

    /// <summary>
    /// If this member's disk lost its log, the last entry that the log may have held; otherwise
    /// <see cref="EntryId.Zero"/>. See docs/raft/lost-log.md.
    /// </summary>
    public EntryId LastHeld { get; init; }

    /// <summary>
    /// A lower bound of the commit index, as recorded in the log. Entries up to it are applied without waiting for a
    /// leader, and are never truncated.
    /// </summary>
    public LogIndex Commit { get; init; }

    /// <summary>Set if recovery could not sync the end of the log, because the disk is full.</summary>
    internal PendingSync? PendingSync { get; init; }
}

/// <summary>
/// Indicates that the recovered term, vote and entries may not be durable yet. The Raft core issues a write at once to
/// make them durable. Until that write completes, the core holds back every message that depends on them.
/// </summary>
/// <param name="DurableUpTo">The last entry known to be on the disk; null if the whole log is.</param>
internal readonly record struct PendingSync(LogIndex? DurableUpTo);

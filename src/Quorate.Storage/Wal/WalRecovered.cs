using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// The state that recovery found in one Raft group's log. It is durable, unless a full disk has postponed recovery's
/// own writes; see <c>PendingSync</c>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WalRecovered
{
    /// <summary>Term and vote.</summary>
    public HardState HardState { get; init; }

    /// <summary>The newest snapshot whose installation is still recorded in the WAL, or null.</summary>
    public SnapshotMetadata? Install { get; init; }

    /// <summary>The entry before the first one in <see cref="Entries"/>.</summary>
    public EntryId Before { get; init; }

    /// <summary>The headers of all entries in the log, consecutive.</summary>
    public IReadOnlyList<EntryHeader> Entries { get; init; } = [];

    /// <summary>The cluster configurations contained in the log's entries.</summary>
    public IReadOnlyList<ConfigEntry> Configs { get; init; } = [];

    /// <summary>The last entry that is durable; <see cref="Before"/> in an empty log.</summary>
    public EntryId Mark { get; init; }

    /// <summary>An index known to be committed; at most that of <see cref="Mark"/>.</summary>
    public LogIndex CommitHint { get; init; }

    /// <summary>Set if a full disk has postponed the writes that make the end of the log durable.</summary>
    internal PendingSync? PendingSync { get; init; }

    /// <summary>The I/O error that kept recovery from reading entries up to <see cref="Before"/>, if any.</summary>
    internal DamageException? SkippedReadError { get; init; }

    /// <summary>The index that a snapshot must reach for this log to continue it.</summary>
    internal LogIndex SnapshotNeeded => LogIndex.Max(Before.Index, Install?.Last.Index ?? LogIndex.Zero);

    /// <summary>For example, <c>t3 vote=n1 log=(4@1)..9@3</c>.</summary>
    public override string ToString() => $"{HardState} log=({Before})..{Mark}";
}

using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>The state that one Raft group starts with, as recovered from the data directory.</summary>
/// <param name="Log">Its log.</param>
/// <param name="Checkpoints">Its snapshots and their segments.</param>
/// <param name="Machine">
/// Its state as of the newest snapshot. The apply loop applies the committed entries after that.
/// </param>
/// <param name="Snapshot">That snapshot, or null.</param>
internal sealed record RecoveredGroup(
    GroupLog Log, CheckpointStore Checkpoints, StateMachine Machine, SnapshotMetadata? Snapshot)
{
    /// <summary>If the member lost its log, the last entry that the log may have held.</summary>
    public EntryId LastHeld { get; init; }

    /// <summary>The last change of users or roles that is not known to be committed, or zero.</summary>
    public EntryId LastAuthChange { get; init; }

    /// <summary>
    /// Whether only the initial configuration was ever written, so the member is still bootstrapping.
    /// </summary>
    public bool IsFirstStart =>
        Snapshot is null && Log.Recovered.Entries.Count == 1 && Log.Recovered.HardState.Term.Value <= 1;

    /// <summary>Whether the member was restored from a backup, and has neither voted nor received an entry.</summary>
    public bool IsUnusedRestore =>
        Snapshot is { Last.Index.Value: 1 } && Log.Recovered is { Entries.Count: 0, HardState.Term.Value: 1 };

    /// <summary>Builds the initial state of the Raft core.</summary>
    public RaftStart ToRaftStart() => new()
    {
        HardState = Log.Recovered.HardState,
        Snapshot = Snapshot,
        Before = Log.Recovered.Before,
        Entries = Log.Recovered.Entries,
        Configs = Log.Recovered.Configs,
        Applied = new LogIndex(Machine.Applied.Index),
        Commit = Log.Recovered.CommitHint,
        LastHeld = LastHeld,
        PendingSync = Log.Recovered.PendingSync,
    };
}

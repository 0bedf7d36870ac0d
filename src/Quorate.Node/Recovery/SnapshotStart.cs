using System.Buffers;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Bootstraps a new cluster from an existing state. The state is saved as a snapshot whose last applied entry is a
/// configuration with the new members.
/// </summary>
internal static class SnapshotStart
{
    private const int StepBytes = 1024 * 1024;

    /// <summary>
    /// Applies the new configuration to the state as log entry <paramref name="entry"/>, and returns the initial
    /// contents of the new data directory.
    /// </summary>
    /// <param name="machine">The state.</param>
    /// <param name="entry">The id of the configuration entry.</param>
    /// <param name="config">The new members.</param>
    /// <param name="note">The record of a quorum recovery, kept for operators; otherwise null.</param>
    /// <param name="values">The backup that holds the values, if the state was loaded without them.</param>
    public static DirectoryStart Of(
        StateMachine machine, EntryId entry, ClusterConfig config, RecoveryNote? note, StateImport? values = null)
    {
        var snapshot = new SnapshotMetadata(entry, entry.Index, config);
        new LogReplay(machine).Apply(entry, EntryKind.ConfigChange, config.ToBytes());
        return new DirectoryStart
        {
            FirstFrame = FirstFrame(snapshot),
            WriteSnapshot = snapshots => Write(machine, values, snapshots, snapshot),
            Recovery = note,
        };
    }

    private static WalBatch FirstFrame(SnapshotMetadata snapshot)
    {
        var batch = new WalBatch(GroupId.First);
        batch.Begin(new WriteId(1), new HardState(snapshot.Last.Term, NodeId.None));
        batch.AddInstall(snapshot, keepSuffix: false);
        batch.CommitHint = snapshot.Last.Index;
        return batch;
    }

    private static void Write(
        StateMachine machine, StateImport? values, SnapshotDirectory snapshots, SnapshotMetadata metadata)
    {
        var store = new CheckpointStore(snapshots, new StateMachineOptions(), valueCacheBytes: 0);
        try
        {
            using var import = new CheckpointImport(store.StateOptions);
            if (values is null)
            {
                Copy(machine, import);
            }
            else
            {
                values.WriteSnapshot(machine, import.Feed);
            }

            store.Save(metadata, import.Complete());
        }
        catch (Exception fault) when (fault is StorageException or StateFormatException or InvalidDataException)
        {
            // Delete the segments written so far, because they may have filled the disk.
            while (store.DeleteGarbage())
            {
            }

            throw;
        }
    }

    private static void Copy(StateMachine machine, CheckpointImport import)
    {
        using var state = machine.BeginSnapshot();
        var buffer = new ArrayBufferWriter<byte>();
        while (state.WriteNext(buffer, StepBytes))
        {
            import.Feed(buffer.WrittenSpan);
            buffer.ResetWrittenCount();
        }
    }
}

using System.Buffers;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>How a new cluster begins with an old state: as a snapshot whose last entry names the new members.</summary>
internal static class SnapshotStart
{
    private const int StepBytes = 1024 * 1024;

    /// <summary>Applies the configuration as the given entry, and says what a data directory begins with.</summary>
    public static DirectoryStart Of(StateMachine machine, EntryId entry, ClusterConfig config, RecoveryNote? note)
    {
        var snapshot = new SnapshotMetadata(entry, entry.Index, config);
        new LogReplay(machine).Apply(entry, EntryKind.ConfigChange, config.ToBytes());
        return new DirectoryStart
        {
            FirstFrame = FirstFrame(snapshot),
            WriteSnapshot = snapshots => Write(machine, snapshots, snapshot),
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

    private static void Write(StateMachine machine, SnapshotDirectory snapshots, SnapshotMetadata metadata)
    {
        using var state = machine.BeginSnapshot();
        using var writer = snapshots.Create(metadata);
        var buffer = new ArrayBufferWriter<byte>();
        while (state.WriteNext(buffer, StepBytes))
        {
            writer.Append(buffer.WrittenSpan);
            buffer.ResetWrittenCount();
        }

        writer.Complete();
    }
}

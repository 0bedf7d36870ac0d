using System.Buffers;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>
/// Converts a stopped machine's checkpoints to the old data directory format 3, in which each snapshot is one file with
/// the whole state. The machine then has to migrate them at its next startup.
/// </summary>
internal static class WholeSnapshots
{
    /// <summary>Converts all checkpoints. Returns false if there is none, or one cannot be read.</summary>
    public static bool TryConvert(SimDisk disk, StateMachineOptions options, SimRandom random)
    {
        var process = new SimProcess();
        var files = new SimFileSystem(disk, process, new DiskFaults(random, new FaultTable()));
        try
        {
            using var directory = DataDirectory.Open(files, "/data");
            var store = new CheckpointStore(directory.OpenSnapshots(), options, valueCacheBytes: 0);
            var states = store.Snapshots.List().Select(root => (root, Bytes: Export(store, root))).ToList();
            if (states.Count == 0 || store.Snapshots.Damaged.Count > 0 || states.Any(static one => one.Bytes is null))
            {
                return false;
            }

            foreach (var (root, state) in states)
            {
                using var writer = store.Snapshots.Create(root);
                writer.Append(state!.WrittenSpan);
                writer.Complete();
            }

            store.Segments.ListClosed().ForEach(store.Segments.Delete);
            files.SyncDirectory(directory.SnapshotPath);
            return true;
        }
        catch (Exception fault) when (fault is DamageException or IdentityException or StateFormatException)
        {
            return false;
        }
    }

    // Serializes the whole state of a checkpoint. Returns null if the snapshot is already in the single-file format.
    private static ArrayBufferWriter<byte>? Export(CheckpointStore store, SnapshotMetadata root)
    {
        using var stored = store.Open(root.Last)!;
        if (stored.Checkpoint is null)
        {
            return null;
        }

        using var export = new CheckpointExport(stored.Checkpoint);
        var bytes = new ArrayBufferWriter<byte>();
        while (export.WriteNext(bytes, bytesMax: 64 * 1024))
        {
        }

        return bytes;
    }
}

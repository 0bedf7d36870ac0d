using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>Loads the state of a stopped member from its newest intact snapshot.</summary>
/// <param name="store">Its snapshots.</param>
/// <param name="stepBytes">How much of a file to read at a time.</param>
/// <param name="progress">Called with the bytes that have been read, and their total.</param>
internal sealed class StateRecovery(CheckpointStore store, int stepBytes, Action<long, long>? progress = null)
{
    /// <summary>
    /// If the newest snapshot is a single file from before directory format 4, converts it to a checkpoint. The
    /// checkpoint's root file replaces the old file in one rename, so a crash leaves one or the other. A failure
    /// changes nothing: the old file can still be loaded, with its values in memory.
    /// </summary>
    public void Migrate(ILogger logger)
    {
        try
        {
            if (store.Snapshots.List() is not [var newest, ..] || IsCheckpoint(newest))
            {
                return;
            }

            logger.ConvertingSnapshot(newest.Last.Index);
            store.Snapshots.RemoveUnfinished();
            using var import = new CheckpointImport(store.StateOptions);
            using (var stored = store.Open(newest.Last)!)
            {
                foreach (var done in stored.ReadWhole(import.Feed, stepBytes))
                {
                    progress?.Invoke(done, stored.Whole!.ContentLength);
                }
            }

            store.Save(newest, import.Complete());
        }
        catch (Exception fault) when (fault is DiskFullException or DamageException or StateFormatException)
        {
            logger.SnapshotNotConverted(
                fault is DamageException damage ? $"{damage.Path}: {damage.What}." : fault.Message);
        }
    }

    /// <summary>Loads the newest snapshot that is intact, or returns an empty state if there is none.</summary>
    /// <exception cref="StateFormatException">The snapshot is intact, but was written by a newer version.</exception>
    public (StateMachine Machine, SnapshotMetadata? Metadata) Load()
    {
        SnapshotInstaller? installer = null;
        try
        {
            using var newest = store.Snapshots.OpenNewest(candidate =>
            {
                installer?.Dispose();
                installer = null;
                installer = new SnapshotInstaller(store.Open(candidate.Metadata.Last)!, store.StateOptions, stepBytes);
                while (!installer.Step())
                {
                    progress?.Invoke(installer.Progress.Done, installer.Progress.Total);
                }
            });
            return newest is null
                ? (new StateMachine(store.StateOptions), null)
                : (installer!.Complete(), newest.Metadata);
        }
        finally
        {
            installer?.Dispose();
        }
    }

    // Returns true for a damaged file too, so that migration skips it and loading reports the damage.
    private bool IsCheckpoint(SnapshotMetadata snapshot)
    {
        try
        {
            using var reader = store.Snapshots.Open(snapshot.Last)!;
            return CheckpointRoot.ReadSegments(reader.ReadNext) is not null;
        }
        catch (DamageException)
        {
            return true;
        }
    }
}

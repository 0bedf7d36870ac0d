using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Erases purged key versions from this member's disk. They can remain in WAL, snapshot and segment files written
/// before the purge, so it requests checkpoints until no such file can contain them. If a restart interrupts the
/// erasure, it starts over. Owned by the background loop.
/// </summary>
internal sealed class PurgeEraser(CheckpointStore store, StateInUse state, Wal wal, int electionTicks, ILogger logger)
{
    private readonly BackOff _backOff = new(electionTicks);
    private long? _erasedPurges;
    private long _erasingPurges;

    // Segment files of the store (not the WAL) with this id or a higher one were written after the purge.
    private ulong _firstCleanId;

    // The log index and segment file ids of the newest checkpoint; null if that checkpoint may still hold purged
    // versions.
    private (LogIndex Index, ulong[] Segments)? _cleanCheckpoint;

    public bool IsErasing => _erasingPurges != 0;

    /// <summary>Advances time by one tick, and returns whether a checkpoint is needed.</summary>
    public bool Tick()
    {
        _backOff.Tick();
        if (_cleanCheckpoint is { } clean && !wal.IsErasing)
        {
            FinishIfGone(clean.Index, clean.Segments);
        }

        return IsErasing ? _backOff.IsOver : IsPending(state.Root.Tables.Floors.Purges);
    }

    public void OnBegun(StateCheckpoint checkpoint)
    {
        if (checkpoint.Purges != _erasingPurges && IsPending(checkpoint.Purges))
        {
            _firstCleanId = store.Segments.NextId;
            _erasingPurges = checkpoint.Purges;
            _cleanCheckpoint = null;
            _backOff.Succeeded();
            wal.BeginErasing();
        }

        checkpoint.FirstCleanId = IsErasing ? _firstCleanId : 0;
    }

    public void OnSaved(StateCheckpoint checkpoint, CheckpointRoot root)
    {
        if (!IsErasing)
        {
            return;
        }

        _cleanCheckpoint = checkpoint.MayHoldPurged
            ? null
            : (new LogIndex(checkpoint.Applied.Index), [.. root.Segments.Select(static segment => segment.Id)]);

        // A checkpoint rewrites only a few of the files that hold purged versions. If it made progress and more files
        // remain, request another checkpoint at once. Otherwise back off: any remaining files are blocked by the WAL, a
        // reader or a repair.
        if (_cleanCheckpoint is null && checkpoint.ReplacedBytes > 0)
        {
            _backOff.Succeeded();
        }
        else
        {
            _backOff.Failed();
        }
    }

    private bool IsPending(long purges) =>
        purges != 0 && purges != (_erasedPurges ??= ErasedPurges.Load(store.Snapshots));

    private void FinishIfGone(LogIndex checkpoint, ulong[] segments)
    {
        try
        {
            // Purged history may remain in an older snapshot, or in an old segment that the checkpoint no longer lists.
            var areOldFilesGone = store.Snapshots.List().All(snapshot => snapshot.Last.Index >= checkpoint)
                && store.Segments.ListFiles().Except(segments).All(id => id >= _firstCleanId);
            if (areOldFilesGone)
            {
                ErasedPurges.Save(store.Snapshots, _erasingPurges);
                _erasedPurges = _erasingPurges;
                _erasingPurges = 0;
                _cleanCheckpoint = null;
                if (_erasedPurges == state.Root.Tables.Floors.Purges)
                {
                    logger.PurgedHistoryErased();
                }
            }
        }
        catch (StorageException)
        {
            // Ignore the error and retry after the next checkpoint. If the disk is full or failing, that checkpoint
            // reports it.
            _cleanCheckpoint = null;
        }
    }
}

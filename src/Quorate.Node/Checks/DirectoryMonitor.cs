using Microsoft.Extensions.Logging;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Checks that a running member's files still exist, and records how far its WAL has got, so that the next startup can
/// check that they belong together. Owned by the background loop.
/// </summary>
internal sealed class DirectoryMonitor(DataDirectory directory, Wal wal, MemberOptions options, ILogger logger)
{
    private readonly List<(Scrubber Scrubber, Inbox Inbox)> _groups = [];
    private ulong _savedFrame;
    private bool? _hadConflict;
    private int _ticks;
    private volatile string? _missing;

    /// <summary>The path that was deleted or replaced, or null. It never changes back. Thread-safe.</summary>
    public string? Missing => _missing;

    /// <summary>The guard whose conflict is saved, so that a restart does not end it.</summary>
    public WipedNodeGuard? WipedNodeGuard { get; init; }

    /// <summary>Includes a group's checkpoints in the checks, and notifies its node loop if files are lost.</summary>
    public void Open(CheckpointStore checkpoints, Scrubber scrubber, Inbox inbox)
    {
        checkpoints.Saving = SaveWalPosition;
        _groups.Add((scrubber, inbox));
    }

    /// <summary>Advances the time by one tick. Thread-safe.</summary>
    public void Tick() => Interlocked.Increment(ref _ticks);

    /// <summary>Checks the files once a second, and records the first frame that this process has written.</summary>
    public void Step()
    {
        if (Volatile.Read(ref _ticks) >= options.Ticks(TimeSpan.FromSeconds(1)))
        {
            Volatile.Write(ref _ticks, 0);
            if (!DetectLostFiles())
            {
                // No file that the member depends on is gone. Other deleted files can be replaced while it runs.
                wal.MarkUnlinkedSegments();
                wal.Gaps.Update();
                _groups.ForEach(static group => group.Scrubber.RewriteDeletedCheckpoint());
            }
        }

        SaveConflict();

        // Only the first frame is recorded here. Checkpoints and the shutdown record the later positions.
        if (_savedFrame == 0)
        {
            SaveWalPosition();
        }
    }

    /// <summary>Checks the files now.</summary>
    public bool DetectLostFiles()
    {
        if (_missing is null && directory.FindUnlinked(wal) is { } path)
        {
            _missing = path;
            logger.FilesMissing(path, TypedCommand.StepsToRescue(options));
            _groups.ForEach(static group => group.Inbox.Post(new NodeInput.FilesMissing()));
        }

        return _missing is not null;
    }

    /// <summary>Records the WAL's last durable frame, unless the disk is full.</summary>
    public void SaveWalPosition()
    {
        var frame = wal.WrittenFrame;
        if (frame == _savedFrame || DetectLostFiles())
        {
            return;
        }

        try
        {
            _savedFrame = frame;
            directory.SaveWalPosition(frame);
        }
        catch (DiskFullException)
        {
            // The previous position is still true, and the next checkpoint saves another one.
        }
    }

    /// <summary>Records the final position. Call it after the loops have stopped.</summary>
    public void Stop()
    {
        try
        {
            SaveWalPosition();
            SaveConflict();
        }
        catch (StorageException fault)
        {
            logger.WalPositionNotSaved(fault.Message);
        }
    }

    private void SaveConflict()
    {
        var hasConflict = WipedNodeGuard?.Conflict is not null;
        if (WipedNodeGuard is null || hasConflict == _hadConflict || _missing is not null)
        {
            return;
        }

        try
        {
            directory.SetConflictMarker(hasConflict);
            _hadConflict = hasConflict;
        }
        catch (DiskFullException)
        {
            // The next step tries again.
        }
    }
}

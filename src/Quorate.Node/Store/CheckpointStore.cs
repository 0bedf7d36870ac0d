using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// The checkpoints of one Raft group; see docs/format/segment.md. A checkpoint consists of segment files, which hold
/// the values, and a small snapshot file that lists them, called the root. One thread saves checkpoints and deletes
/// garbage. Any thread may open a checkpoint.
/// </summary>
/// <remarks>
/// A root is renamed into place only after it and its segments are durable and have been read back. A segment is
/// deleted only when no root lists it, no unreadable root may still need it, and nothing has it open.
/// </remarks>
internal sealed class CheckpointStore
{
    // Deleting a whole segment file at once can stall the WAL's fsyncs for 10 ms, so each tick truncates it by only
    // this much. The limit is lifted when many files await deletion, because free space then matters more.
    private const int FreedBytesPerTick = 2 * 1024 * 1024;
    private const int PacedFilesMax = 256;

    // Opening a checkpoint reads its list of segment files, and then opens them. This lock prevents a listed file from
    // being deleted as garbage in between.
    private readonly Lock _gate = new();
    private readonly Queue<ulong> _garbage = new();
    private long _changes = 1;
    private long _cleanedAt;
    private int _pauseTicks;

    /// <param name="snapshots">The directory that holds the snapshot files and segment files.</param>
    /// <param name="options">The settings of the state machines.</param>
    /// <param name="valueCacheBytes">The size of each state machine's value cache.</param>
    /// <param name="sharedCacheBytes">See <see cref="StateMachineOptions.SharedCacheBytes"/>.</param>
    public CheckpointStore(
        SnapshotDirectory snapshots, StateMachineOptions options, long valueCacheBytes, long sharedCacheBytes = 0)
    {
        Snapshots = snapshots;
        Segments = new SegmentStore(snapshots);
        StateOptions = options.WithStore(Segments, valueCacheBytes, sharedCacheBytes, NativeHeap.Prefault);
    }

    /// <summary>The snapshot files. Each is the root of a checkpoint: it lists that checkpoint's segments.</summary>
    public SnapshotDirectory Snapshots { get; }

    /// <summary>The segment files, which hold the values.</summary>
    public SegmentStore Segments { get; }

    /// <summary>The settings for a state machine that keeps its values here.</summary>
    public StateMachineOptions StateOptions { get; }

    /// <summary>Called before a checkpoint's root is written.</summary>
    public Action? Saving { get; set; }

    /// <summary>Whether <see cref="DeleteGarbage"/> may have something to do. Thread-safe.</summary>
    public bool MayHaveGarbage => Interlocked.Read(ref _cleanedAt) != Changes;

    private long Changes => Interlocked.Read(ref _changes) + Segments.Closed;

    /// <summary>Opens the snapshot whose last log entry is the given one; null if there is none.</summary>
    /// <exception cref="DamageException">The snapshot file is damaged, or a segment is missing.</exception>
    public StoredState? Open(EntryId last)
    {
        lock (_gate)
        {
            return Snapshots.Open(last) is { } reader ? StoredState.Open(reader, StateOptions) : null;
        }
    }

    /// <summary>
    /// Writes a checkpoint's root (its snapshot file), and returns the size of the whole checkpoint. The segments that
    /// the root lists must already be durable.
    /// </summary>
    /// <exception cref="DiskFullException">There is no space for it.</exception>
    /// <exception cref="DamageException">The disk has not stored what was written.</exception>
    public long Save(SnapshotMetadata metadata, CheckpointRoot root)
    {
        Saving?.Invoke();
        Snapshots.Files.SyncDirectory(Snapshots.Location);
        using var writer = Snapshots.Create(metadata);
        foreach (var piece in root.Encode())
        {
            writer.Append(piece.Span);
        }

        writer.Complete(verifies: true);
        Interlocked.Increment(ref _changes);
        return writer.BytesWritten + root.SegmentBytes;
    }

    /// <inheritdoc cref="SnapshotDirectory.Retain"/>
    public void Retain(int count, LogIndex upTo)
    {
        Snapshots.Retain(count, upTo);
        Interlocked.Increment(ref _changes);
    }

    /// <summary>Advances the timer that limits how fast <c>DeleteGarbage</c> deletes files.</summary>
    public void Tick() => _pauseTicks = Math.Max(0, _pauseTicks - 1);

    /// <summary>
    /// Does one step of finding and deleting unused segment files. Returns false if there was nothing to do.
    /// </summary>
    /// <param name="isPaced">Whether to shrink large files gradually, by one step per <see cref="Tick"/>.</param>
    public bool DeleteGarbage(bool isPaced = false)
    {
        var changes = Changes;

        // Small files need no pacing, and a long backlog cannot afford it.
        var paces = isPaced && StateOptions.SegmentBytes > FreedBytesPerTick && _garbage.Count <= PacedFilesMax;
        var isClean = _garbage.Count == 0 && changes == _cleanedAt;
        if (isClean || (paces && _pauseTicks > 0))
        {
            return false;
        }

        try
        {
            if (_garbage.TryPeek(out var id))
            {
                _pauseTicks = 1;
                var isShortened = paces && Segments.TryShorten(id, FreedBytesPerTick);
                if (!isShortened)
                {
                    // If the segment keeps its values in a hard-linked WAL file, that file is freed all at once rather
                    // than gradually. Pause longer afterwards, to keep the average rate near FreedBytesPerTick.
                    if (paces && Segments.HasLinkFiles(id))
                    {
                        _pauseTicks += StateOptions.SegmentBytes / FreedBytesPerTick;
                    }

                    Segments.Delete(_garbage.Dequeue());
                }

                return true;
            }

            FindGarbage();
        }
        catch (StorageException fault)
        {
            // Leave the unused files for now. Deleting them is retried after the next checkpoint.
            Snapshots.Report(new StorageFact.LeftoverStays(fault.Path, fault.Message));
            _garbage.Clear();
        }

        if (_garbage.Count == 0)
        {
            Interlocked.Exchange(ref _cleanedAt, changes);
        }

        return true;
    }

    private void FindGarbage()
    {
        lock (_gate)
        {
            var closed = Segments.ListClosed();
            if (closed.Count > 0)
            {
                var listed = Snapshots.List().SelectMany(ListSegments).ToList();
                var reserved = Snapshots.ReservedSegmentIdMax;
                closed.Except(listed).Where(id => id > reserved).ToList().ForEach(_garbage.Enqueue);
            }
        }
    }

    private IEnumerable<ulong> ListSegments(SnapshotMetadata snapshot)
    {
        try
        {
            using var reader = Snapshots.Open(snapshot.Last);
            return reader is null || CheckpointRoot.ReadSegments(reader.ReadNext) is not { } segments
                ? []
                : segments.Select(static segment => segment.Id);
        }
        catch (Exception fault) when (fault is StateFormatException or DamageException { MayPass: false })
        {
            // A damaged snapshot can never be loaded, so its segment files need not be kept for it. Files that the
            // running state machine still needs are open, and open files are never deleted.
            return [];
        }
    }
}

using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Writes checkpoints of this member's state, one at a time and in bounded steps.
/// </summary>
/// <remarks>The log is trimmed only after the checkpoint is durable and every byte of it has been read back.</remarks>
internal sealed class SnapshotTaker(
    CheckpointStore store, StateInUse state, MemberOptions options, Inbox inbox, GroupLogger facts) : IDisposable
{
    // Rewriting needs more free space than the rest, so after a failure it is tried again later than the rest.
    private const int RewriteBackOffElections = 10;

    private readonly BackOff _backOff = new(options.ElectionTicks);
    private readonly BackOff _rewriteBackOff = new(RewriteBackOffElections * options.ElectionTicks);
    private readonly CheckpointPacer _pacer = new(options, store.StateOptions.SegmentBytes);
    private StateCheckpoint? _checkpoint;
    private SnapshotMetadata? _metadata;
    private bool _isWanted;

    /// <summary>Whether a step would do something.</summary>
    public bool HasWork => IsUnderWay && _pacer.MayStep;

    /// <summary>Whether a new one may begin.</summary>
    public bool MayBegin => !IsUnderWay && _backOff.IsOver;

    /// <summary>Whether the next one may rewrite sparse segments.</summary>
    public bool MayRewrite => _rewriteBackOff.IsOver;

    /// <summary>Whether the last one has failed.</summary>
    public bool HasFailed => _backOff.Failures > 0;

    /// <summary>Whether one is being written.</summary>
    public bool IsUnderWay => _checkpoint is not null;

    private long UnflushedBytes => state.Root.Stats.UnflushedBytes;

    /// <summary>Asks for one, however few entries came since the last, because something on disk is damaged.</summary>
    public void Want() => _isWanted = true;

    public void Begin(StateCheckpoint checkpoint, SnapshotMetadata metadata)
    {
        Invariant.Holds(!IsUnderWay, "one snapshot is taken at a time");
        (_checkpoint, _metadata, _isWanted) = (checkpoint, metadata, false);
        _pacer.Begin(UnflushedBytes);
    }

    public void Tick()
    {
        _backOff.Tick();
        _rewriteBackOff.Tick();
        if (_isWanted && MayBegin)
        {
            // Said with each tick until one begins: only the apply loop can begin one.
            inbox.Post(new NodeInput.SnapshotWanted());
        }

        if (IsUnderWay)
        {
            _pacer.Observe(UnflushedBytes);
        }

        _pacer.Tick();
    }

    /// <summary>Does one step. After the last it returns the checkpoint, for the apply loop to adopt.</summary>
    public StateCheckpoint? Step()
    {
        var checkpoint = _checkpoint!;
        try
        {
            if (checkpoint.Root is { } root)
            {
                Commit(checkpoint, root, _metadata!);
                _checkpoint = null;
                return checkpoint;
            }

            var before = checkpoint.WrittenBytes;
            _pacer.Observe(UnflushedBytes);
            checkpoint.Step(_pacer.StepBytes);
            _pacer.Wrote(checkpoint.WrittenBytes - before);
        }
        catch (DiskFullException full)
        {
            // The new files are removed, and the log is not trimmed. Logged once, however often it is tried again.
            if (_rewriteBackOff.Failures == 0)
            {
                facts.SnapshotHadNoRoom(full);
            }

            Fail();
        }
        catch (DamageException damage)
        {
            store.Snapshots.Report(new StorageFact.SnapshotNotStored(damage));
            Fail();
        }

        return null;
    }

    /// <summary>Gives up what is under way.</summary>
    public void Dispose()
    {
        _checkpoint?.Dispose();
        _checkpoint = null;
    }

    private void Commit(StateCheckpoint checkpoint, CheckpointRoot root, SnapshotMetadata metadata)
    {
        var bytes = store.Save(metadata, root);
        _backOff.Succeeded();
        if (checkpoint.Rewrites)
        {
            _rewriteBackOff.Succeeded();
        }

        // Older checkpoints would keep the segments that this one has replaced.
        var freesMuch = checkpoint.ReplacedBytes >= store.StateOptions.SegmentBytes / 4;
        var before = freesMuch ? metadata.Last.Index : SecondNewest(metadata);
        store.Retain(freesMuch ? 1 : options.SnapshotsRetained, metadata.Last.Index);
        facts.SnapshotTaken(metadata, bytes);
        inbox.Post(new NodeInput.SnapshotTaken(metadata, bytes, before));
    }

    private LogIndex SecondNewest(SnapshotMetadata newest) =>
        store.Snapshots.List().FirstOrDefault(older => older.Last.Index < newest.Last.Index)?.Last.Index
        ?? LogIndex.Zero;

    private void Fail()
    {
        Dispose();
        _backOff.Failed();
        _rewriteBackOff.Failed();
        Want();
    }
}

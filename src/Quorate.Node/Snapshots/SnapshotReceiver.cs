using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>A chunk of a snapshot, copied out of the peer connection's receive buffer.</summary>
internal sealed record ReceivedChunk(
    NodeId From, TransferId Transfer, long Offset, long Total, SnapshotMetadata? Metadata, byte[] Data);

/// <summary>
/// Writes a leader's snapshot to a checkpoint as it arrives. Chunks arrive in order or as duplicates. After a gap it
/// acknowledges what it has, and the sender resumes there. A newer transfer replaces the current one.
/// </summary>
/// <remarks>Invariant: a snapshot replaces the log only after all of it has been read back from disk.</remarks>
internal sealed class SnapshotReceiver(
    CheckpointStore store,
    MemberOptions options,
    ISnapshotLink link,
    Inbox inbox,
    GroupLogger facts,
    Action<long>? freeSpace = null) : IDisposable
{
    private const int WaitingMax = 128;
    private const int GiveUpElections = 10;
    private readonly Queue<ReceivedChunk> _waiting = new();
    private SnapshotMetadata? _metadata;
    private CheckpointImport? _import;
    private TransferId _current;
    private TransferId _completed;
    private NodeId _from;
    private int _quietTicks;
    private bool _hasTimedOut;

    /// <summary>Whether there is work to do.</summary>
    public bool HasWork => _waiting.Count > 0 || _hasTimedOut;

    /// <summary>Whether a snapshot is being received.</summary>
    public bool IsUnderWay => _import is not null;

    public void Arrived(ReceivedChunk chunk)
    {
        _quietTicks = 0;
        if (_waiting.Count < WaitingMax)
        {
            _waiting.Enqueue(chunk);
        }
    }

    public void Tick()
    {
        _quietTicks++;
        _hasTimedOut = _import is not null
            && _quietTicks >= TransferPatience.Ticks(options, GiveUpElections, _import.Length);
    }

    public void Step()
    {
        if (_hasTimedOut)
        {
            _hasTimedOut = false;
            CloseImport();
        }

        if (!_waiting.TryDequeue(out var chunk))
        {
            return;
        }

        try
        {
            HandleChunk(chunk);
        }
        catch (DiskFullException full)
        {
            facts.SnapshotHadNoSpace(full);
            Reject(chunk);
        }
        catch (StateFormatException unknown)
        {
            // This node cannot load the snapshot. Reject it before it is recorded in the log and replaces the state.
            facts.SnapshotRejected(_metadata!, unknown);
            Reject(chunk);
        }
        catch (DamageException damage)
        {
            // The data read back differs from what was written. The leader sends the snapshot again.
            store.Snapshots.Report(new StorageFact.SnapshotNotStored(damage));
            Reject(chunk);
        }
    }

    /// <summary>Aborts the transfer in progress.</summary>
    public void Dispose() => CloseImport();

    private void HandleChunk(ReceivedChunk chunk)
    {
        if (chunk.Transfer == _completed)
        {
            // The sender is still sending, so the final acknowledgement may have been lost.
            link.Send(chunk.From, new SnapshotAck(chunk.Transfer, (ulong)chunk.Total, SnapshotAckStatus.Complete));
            return;
        }

        if (_import is null || chunk.Transfer != _current)
        {
            // Only a first chunk can begin a transfer, and not if a later leader's transfer is in progress.
            if (!TryBegin(chunk))
            {
                link.Send(chunk.From, new SnapshotAck(chunk.Transfer, 0, SnapshotAckStatus.Continue));
                return;
            }
        }

        // A chunk that is out of order is ignored. The acknowledgement tells the sender where to continue.
        if (chunk.Offset == _import!.Length && chunk.From == _from)
        {
            _import.Feed(chunk.Data);
            if (_import.Length == chunk.Total)
            {
                Complete(chunk);
                return;
            }
        }

        var received = (ulong)_import.Length;
        link.Send(chunk.From, new SnapshotAck(chunk.Transfer, received, SnapshotAckStatus.Continue));
    }

    // A transfer from an older term never replaces one from a newer term.
    private bool TryBegin(ReceivedChunk chunk)
    {
        var isFromOlderTerm = _import is not null && chunk.Transfer.LeaderTerm < _current.LeaderTerm;
        if (chunk.Metadata is not { } metadata || chunk.Offset != 0 || isFromOlderTerm)
        {
            return false;
        }

        CloseImport();
        freeSpace?.Invoke(chunk.Total);
        _import = new CheckpointImport(store.StateOptions);
        _metadata = metadata;
        _current = chunk.Transfer;
        _from = chunk.From;
        return true;
    }

    private void Complete(ReceivedChunk last)
    {
        var metadata = _metadata!;
        var root = _import!.Complete();
        if (root.Meta.Applied.Index != metadata.Last.Index.Value)
        {
            throw new StateFormatException(
                $"The snapshot was offered as entry {metadata.Last}, but contains the state at {root.Meta.Applied}.");
        }

        store.Save(metadata, root);
        facts.SnapshotReceived(metadata, _import.Length);
        _completed = last.Transfer;
        CloseImport();
        inbox.Post(new NodeInput.SnapshotReceived(metadata));
        link.Send(last.From, new SnapshotAck(last.Transfer, (ulong)last.Total, SnapshotAckStatus.Complete));
    }

    private void Reject(ReceivedChunk chunk)
    {
        CloseImport();
        link.Send(chunk.From, new SnapshotAck(chunk.Transfer, 0, SnapshotAckStatus.Rejected));
    }

    private void CloseImport()
    {
        _import?.Dispose();
        _import = null;
        _metadata = null;
    }
}

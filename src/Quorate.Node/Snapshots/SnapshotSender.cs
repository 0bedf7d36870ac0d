using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Streams snapshots to peers with a sliding window and a rate limit. After a broken link it resumes from the last
/// acknowledged chunk. It aborts a transfer that makes no progress for too long.
/// </summary>
internal sealed class SnapshotSender(
    CheckpointStore store, MemberOptions options, ISnapshotLink link, Inbox inbox, Action requestCheckpoint)
    : IDisposable
{
    private const int GiveUpElections = 5;
    private const double BurstSeconds = 0.1;
    private readonly List<Transfer> _transfers = [];
    private readonly byte[] _chunk = new byte[Math.Min(options.SnapshotChunkBytes, SnapshotChunk.DataBytesMax)];
    private long _allowance = options.BytesPerTick(options.SnapshotSendBytesPerSecond);

    /// <summary>Whether there is work to do.</summary>
    public bool HasWork => _allowance > 0 && NextToServe() is not null;

    public bool IsIdle => _transfers.Count == 0;

    public void Begin(SnapshotToSend request)
    {
        End(_transfers.Find(transfer => transfer.To == request.To), succeeded: false, notify: false);
        _transfers.Add(new Transfer(request));
    }

    public void Arrived(NodeId from, SnapshotAck ack)
    {
        var transfer = _transfers.Find(known => known.To == from && known.Id == ack.Transfer);
        switch (ack.Status)
        {
            case SnapshotAckStatus.Continue when (long)ack.Offset < transfer?.Acknowledged:
                // The offset went backward, so the peer has restarted or abandoned the transfer. End the transfer; the
                // leader then offers its newest snapshot.
                End(transfer, succeeded: false);
                break;
            case SnapshotAckStatus.Continue when transfer is not null:
                transfer.Acknowledge((long)ack.Offset);
                break;
            case SnapshotAckStatus.Complete:
                End(transfer, succeeded: true);
                break;
            case SnapshotAckStatus.Rejected:
                End(transfer, succeeded: false);
                break;
        }
    }

    public void Tick()
    {
        RefillAllowance();
        for (var i = _transfers.Count - 1; i >= 0; i--)
        {
            var transfer = _transfers[i];

            // Time spent waiting for the rate limit does not count toward the peer's timeout. Blocked means that the
            // last chunk could not be read or sent; it is tried again after each tick.
            var awaitsAck = transfer.Sent > transfer.Acknowledged;
            if (transfer.Blocked || awaitsAck)
            {
                transfer.QuietTicks++;
            }

            transfer.Blocked = false;
            if (transfer.QuietTicks >= TransferPatience.Ticks(options, GiveUpElections, transfer.Acknowledged))
            {
                End(transfer, succeeded: false);
            }
            else if (awaitsAck && transfer.QuietTicks % options.ElectionTicks == 0)
            {
                // The chunks may be lost or only slow. The response to an empty chunk after them shows which.
                var total = (ulong)transfer.Source!.Length;
                transfer.IsProbing |= link.TrySend(transfer.To, new SnapshotChunk(transfer.Id, total, total, null, []));
            }
        }
    }

    public void Step()
    {
        if (NextToServe() is not { } transfer)
        {
            return;
        }

        // Transfers take turns, so that they share the rate limit.
        _transfers.Remove(transfer);
        _transfers.Add(transfer);
        try
        {
            SendNext(transfer);
        }
        catch (StorageException fault)
        {
            // Rename a damaged snapshot file to *.damaged. A damaged segment file needs no action here, because the
            // failed read has already marked it. In that case the leader keeps offering this snapshot until a new
            // checkpoint replaces it.
            if (fault.Path.EndsWith(SnapshotFormat.Extension, StringComparison.Ordinal))
            {
                store.Snapshots.SetAside(transfer.Id.Last, fault);
            }

            End(transfer, succeeded: false);

            // Request a new checkpoint to replace the unreadable snapshot, unless a segment file is damaged. Segment
            // repair requests its own checkpoint later, once a checkpoint can fix the damage.
            if (!store.Segments.Damaged.Any(file => file.Path == fault.Path))
            {
                requestCheckpoint();
            }
        }
    }

    /// <summary>Closes the snapshots being sent.</summary>
    public void Dispose() => _transfers.ForEach(static transfer => transfer.Source?.Dispose());

    // Refills the token bucket that limits the send rate. During a transfer, unused tokens carry over to later ticks.
    // Otherwise the pauses for the receiver's fsyncs would keep the rate below the configured one.
    private void RefillAllowance()
    {
        var perTick = options.BytesPerTick(options.SnapshotSendBytesPerSecond);
        var burst = _transfers.Count == 0 ? 0 : (long)(options.SnapshotSendBytesPerSecond * BurstSeconds);
        _allowance = Math.Min(_allowance, Math.Max(0, burst - perTick)) + perTick;
    }

    private void SendNext(Transfer transfer)
    {
        if (transfer.Source is null && store.Segments.Damaged.Any(static file => file.Damage == SegmentDamage.Value))
        {
            // Delay the transfer until the damaged value in the segment file is repaired. Reading it would fail.
            transfer.Blocked = true;
            return;
        }

        transfer.Source ??= store.Open(transfer.Id.Last) is { } stored ? new(stored, options.SnapshotStepBytes) : null;
        if (transfer.Source is not { } source)
        {
            // The requested snapshot was replaced by a newer one. Fail the transfer, so that the leader offers the
            // newer snapshot.
            End(transfer, succeeded: false);
            return;
        }

        var read = source.Read(transfer.Sent, transfer.Acknowledged, _chunk);
        if (read == 0)
        {
            // The next chunk is not ready yet. That delay is ours, so it does not count toward the peer's timeout.
            if (transfer.Sent == transfer.Acknowledged)
            {
                transfer.QuietTicks = 0;
            }

            return;
        }

        var metadata = transfer.Sent == 0 ? source.Metadata : null;
        var chunk = new SnapshotChunk(
            transfer.Id, (ulong)transfer.Sent, (ulong)source.Length, metadata, _chunk.AsSpan(0, read));
        if (link.TrySend(transfer.To, chunk))
        {
            transfer.Sent += read;
            _allowance -= read;
        }
        else
        {
            transfer.Blocked = true;
        }
    }

    private Transfer? NextToServe()
    {
        foreach (var transfer in _transfers)
        {
            if (!transfer.Blocked && transfer.MaySend(_chunk.Length * options.SnapshotWindow))
            {
                return transfer;
            }
        }

        return null;
    }

    private void End(Transfer? transfer, bool succeeded, bool notify = true)
    {
        if (transfer is null)
        {
            return;
        }

        _transfers.Remove(transfer);
        transfer.Source?.Dispose();
        if (notify)
        {
            inbox.Post(new NodeInput.SnapshotSent(transfer.To, transfer.Id.Last, succeeded));
        }
    }

    private sealed class Transfer(SnapshotToSend request)
    {
        public NodeId To { get; } = request.To;

        public TransferId Id { get; } = new(request.Term, request.Last);

        public SnapshotSource? Source { get; set; }

        public long Sent { get; set; }

        public long Acknowledged { get; private set; }

        public int QuietTicks { get; set; }

        public bool Blocked { get; set; }

        /// <summary>Whether an empty chunk has asked for the peer's offset, and there was no progress since.</summary>
        public bool IsProbing { get; set; }

        public bool MaySend(long window) =>
            Source is null || (Sent < Source.Length && Sent - Acknowledged < window);

        public void Acknowledge(long offset)
        {
            if (offset > Acknowledged)
            {
                Acknowledged = offset;
                Sent = Math.Max(Sent, offset);
                QuietTicks = 0;
            }
            else if (IsProbing)
            {
                // The probe has arrived but the chunks before it have not, so they are lost and must be sent again.
                Sent = Acknowledged;
            }

            IsProbing = false;
        }
    }
}

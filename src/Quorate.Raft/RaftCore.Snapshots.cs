namespace Quorate.Raft;

/// <summary>Snapshots: offered by a leader whose log no longer holds what a follower needs, installed by the follower;
/// see docs/raft/snapshots.md.</summary>
public sealed partial class RaftCore
{
    /// <summary>
    /// Reports that a snapshot was fully received and is durable. It is installed if and only if it ends after our
    /// commit index. An old term is no reason to reject it, because a snapshot holds only committed state.
    /// </summary>
    public void SnapshotReceived(SnapshotMetadata metadata)
    {
        ArgumentNullException.ThrowIfNull(metadata);
        if (metadata.Last.Index <= _commit)
        {
            Report(new RaftFact.SnapshotIgnored(metadata.Last, _commit));
            return;
        }

        if (metadata.Last.Term > _hard.Term)
        {
            BecomeFollower(metadata.Last.Term, NodeId.None, $"a snapshot ends in t{metadata.Last.Term}");
        }

        Install(metadata);
    }

    /// <summary>Reports that a snapshot transfer to a peer has succeeded or failed.</summary>
    /// <param name="to">The peer.</param>
    /// <param name="last">What was sent: the snapshot that was offered, or a newer one.</param>
    /// <param name="succeeded">Whether the peer has it durable.</param>
    public void SnapshotSent(NodeId to, EntryId last, bool succeeded)
    {
        if (_role is RoleState.Leader leader
            && leader.Peers.Find(to) is { State: ProgressState.Snapshot, IsStreaming: true } peer
            && last.Index >= peer.PendingSnapshot.Index)
        {
            // The peer stays in the Snapshot state until it acknowledges the snapshot. If the transfer failed, or that
            // acknowledgement is lost, the snapshot is offered again with the next heartbeat.
            peer.IsStreaming = false;
            Report(new RaftFact.SnapshotTransferEnded(to, last, succeeded));
        }
    }

    /// <summary>
    /// Returns how far the log may be trimmed without dropping entries that connected followers still need. If those
    /// were dropped while a follower installs a snapshot, it would need another snapshot and might never catch up.
    /// </summary>
    /// <param name="upTo">The index to trim up to if no follower needs earlier entries.</param>
    /// <param name="bytesMax">A follower that is more than this many bytes behind gets a snapshot instead.</param>
    public LogIndex SpareCatchingUp(LogIndex upTo, long bytesMax) => SpareCatchingUp(upTo, bytesMax, absentBytesMax: 0);

    /// <summary>
    /// Returns how far the log may be trimmed, like the public overload. Also keeps the entries for a disconnected
    /// member that is less than <paramref name="absentBytesMax"/> bytes behind.
    /// </summary>
    internal LogIndex SpareCatchingUp(LogIndex upTo, long bytesMax, long absentBytesMax)
    {
        if (_role is not RoleState.Leader leader)
        {
            return upTo;
        }

        foreach (var peer in leader.Peers.Peers)
        {
            // A peer that is getting a snapshot will need the entries after it.
            var peerLast = peer.State == ProgressState.Snapshot ? peer.PendingSnapshot.Index : peer.Match;
            if (peerLast.Next < _log.First)
            {
                // Its next entry is already trimmed, so it needs a snapshot anyway.
                continue;
            }

            var bytesBehind = _log.BytesBetween(peerLast, _log.LastIndex);

            // The second comparison is strict, so that a limit of 0 keeps nothing for a disconnected member.
            var isSpared = IsConnected(peer) ? bytesBehind <= bytesMax : bytesBehind < absentBytesMax;
            if (isSpared)
            {
                upTo = LogIndex.Min(upTo, peerLast);
            }
        }

        return upTo;
    }

    /// <summary>Drops log entries that a durable snapshot covers.</summary>
    /// <param name="upTo">
    /// The last index to drop. It may be before the snapshot's end, to keep entries for slow followers.
    /// </param>
    /// <param name="snapshot">The newest durable snapshot, the one to offer from now on.</param>
    public void TrimPrefix(LogIndex upTo, SnapshotMetadata snapshot)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(upTo, snapshot.Last.Index);
        Invariant.Holds(
            snapshot.Last.Index <= _applied,
            $"the snapshot ends at {snapshot.Last}, but entries are applied only up to {_applied}");
        if (_snapshot is null || snapshot.Last.Index > _snapshot.Last.Index)
        {
            _snapshot = snapshot;
        }

        _log.TrimPrefix(upTo, _snapshot.Last.Index);
    }

    private void Install(SnapshotMetadata snapshot)
    {
        var last = snapshot.Last;
        if (_log.Matches(last))
        {
            // Our log contains the snapshot's last entry, so the entries after it stay in the in-memory log. The log on
            // disk keeps its later entries only if the snapshot's last entry was already submitted for writing.
            // Otherwise, those on disk may be stale entries that have since been replaced in memory.
            Report(new RaftFact.SnapshotInstalled(last, KeptSuffix: true));
            _log.TrimPrefix(last.Index, last.Index);
        }
        else
        {
            RestartLogAfter(snapshot);
        }

        // Drop the pending event about appended entries if the snapshot covers the first of them.
        if (_unreportedFrom <= last.Index)
        {
            _unreportedFrom = LogIndex.Zero;
        }

        // The next Ready records the installation in the WAL, and has the state machine load the snapshot's tables.
        _install = new PendingInstall(snapshot, IsAlreadyLoaded: false);
        _snapshot = snapshot;
        _commit = last.Index;
        _handedToApply = last.Index;
        if (_role is RoleState.Follower follower)
        {
            // The snapshot's entries were committed in this term or earlier, so the current leader has them too (thesis
            // 3.6.3). Our log therefore matches the leader's up to the end of the snapshot.
            follower.Matched = LogIndex.Max(follower.Matched, last.Index);
            follower.IsResponseDue = true;
        }
    }

    private void RestartLogAfter(SnapshotMetadata snapshot)
    {
        if (_role is not RoleState.Follower)
        {
            // Our log lacks the snapshot's last entry, which is committed. The latest leader has every committed entry,
            // so this node cannot be that leader and must step down.
            BecomeFollower(_hard.Term, NodeId.None, $"our log lacks {snapshot.Last}");
        }

        Report(new RaftFact.SnapshotInstalled(snapshot.Last, KeptSuffix: false));
        _next.Noop = null;
        _writes.TruncateFrom(snapshot.Last.Index);
        var config = _log.Config;
        _log.RestartAfter(snapshot);
        if (!config.Equals(snapshot.Config))
        {
            Report(new RaftFact.ConfigInForce(snapshot.ConfigIndex, snapshot.Config));
        }
    }

    private void OnSnapshotRequest(Message.SnapshotRequest request)
    {
        var last = request.Metadata.Last;
        var isWanted = last.Index > _commit && !_log.Matches(last) && last.Term <= request.Term;
        if (!isWanted)
        {
            Report(new RaftFact.SnapshotRefused(request.From, last, _commit));
        }

        SendHeld(new Message.SnapshotResponse(_self, request.From, _hard.Term, last, isWanted));
    }

    // Handles a peer's response to a snapshot offer. The data is streamed only after the peer has accepted.
    private void OnSnapshotResponse(Message.SnapshotResponse response)
    {
        if (_role is not RoleState.Leader leader
            || leader.Peers.FindTrusted(response.From) is not { } peer)
        {
            return;
        }

        RecordContact(peer);

        var isOfferOpen = peer.State == ProgressState.Snapshot && !peer.IsStreaming;
        if (!isOfferOpen)
        {
            return;
        }

        // A peer that accepts an earlier offer gets the current snapshot. Otherwise no transfer would start while
        // snapshots are taken more often than once per round trip. An acceptance is thus stale only if the peer has
        // since reached that entry. Declining an earlier offer proves nothing about the current one.
        var isStale = response.Wanted ? response.Last.Index <= peer.Match : response.Last != peer.PendingSnapshot;
        if (isStale)
        {
            return;
        }

        if (response.Wanted)
        {
            peer.IsStreaming = true;
            peer.IsOfferDue = false;
            _next.SnapshotList.Add(new SnapshotToSend(peer.Id, _hard.Term, peer.PendingSnapshot));
        }
        else
        {
            // The peer declined the snapshot because it has the snapshot's last entry, or has committed past it. Its
            // log therefore matches ours up to that entry.
            StartProbe(peer, peer.PendingSnapshot.Index.Next, "it needs no snapshot");
        }
    }

    private void OfferSnapshot(Progress peer)
    {
        Invariant.Holds(
            _snapshot is not null,
            $"the log starts after {_log.Before}, but there is no snapshot to send to {peer.Id}");
        peer.BecomeSnapshot(_snapshot.Last);
        Report(new RaftFact.SnapshotOffered(peer.Id, _snapshot.Last));
    }

    private void SendOffer(Progress peer)
    {
        peer.IsOfferDue = false;
        SendNow(new Message.SnapshotRequest(_self, peer.Id, _hard.Term, _snapshot!));
    }

    private void OfferSnapshotsAgain(RoleState.Leader leader)
    {
        foreach (var peer in leader.Peers.Peers)
        {
            if (peer is { State: ProgressState.Snapshot, IsStreaming: false })
            {
                peer.BecomeSnapshot(_snapshot!.Last);
            }
        }
    }
}

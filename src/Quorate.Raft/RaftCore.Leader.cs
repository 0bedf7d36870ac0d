namespace Quorate.Raft;

/// <summary>
/// How a leader handles responses and ticks: follower progress, commit, check-quorum, and yielding on a stalled disk.
/// </summary>
public sealed partial class RaftCore
{
    private const int StallTransferHeartbeats = 3;

    // A write counts as stalled after one election timeout, plus another for each block of this many bytes.
    private const long WriteBytesPerTimeout = 16 * 1024 * 1024;

    /// <summary>
    /// Reports that the entries of an append to this peer could not be read, because the log no longer holds them.
    /// </summary>
    public void RangeGone(NodeId to)
    {
        if (_role is RoleState.Leader leader && leader.Peers.Find(to) is { State: not ProgressState.Snapshot } peer)
        {
            StartProbe(peer, peer.Match.Next, "entries are gone from our log");
        }
    }

    /// <summary>The link to this peer broke: what was in flight to it may be lost.</summary>
    public void PeerUnreachable(NodeId peer)
    {
        if (_role is RoleState.Leader leader
            && leader.Peers.Find(peer) is { State: ProgressState.Replicate } progress)
        {
            StartProbe(progress, progress.Match.Next, "its link broke");
        }
    }

    /// <summary>
    /// Reports whether the link to a peer has high latency. If so, appends and read rounds are pipelined instead of
    /// batched. After a change of role, the core assumes low latency until this is called.
    /// </summary>
    public void LineMeasured(NodeId peer, bool isLong)
    {
        if (_role is RoleState.Leader leader && leader.Peers.Find(peer) is { } progress)
        {
            progress.IsFar = isLong;
            var hasNearQuorum = leader.Peers.Agreed(Measure.IsNear, own: 1) != 0;
            leader.Reads.IsFar = !hasNearQuorum;
        }
        else if (_role is RoleState.Follower follower && follower.Following == peer)
        {
            follower.Reads.IsFar = isLong;
        }
    }

    /// <summary>
    /// Reports that a peer has lost state that it had acknowledged, which Raft never allows within a term. Its progress
    /// is discarded and its responses are ignored until the node calls <see cref="PeerReturned"/>.
    /// </summary>
    public void PeerWentBack(NodeId peer)
    {
        if (_role is RoleState.Leader leader && leader.Peers.FindTrusted(peer) is { } progress)
        {
            Report(new RaftFact.PeerWentBack(peer, progress.Match));
            leader.Peers.ForgetAcknowledged(peer, _log.LastIndex, _commit, _tick);
        }
    }

    /// <summary>Reports that a peer has reconnected and still has everything that it acknowledged.</summary>
    public void PeerReturned(NodeId peer)
    {
        if (_role is RoleState.Leader leader && leader.Peers.Find(peer) is { } progress)
        {
            progress.WentBack = false;

            // Send a heartbeat now, because a restarted member cannot serve reads until it hears from the leader.
            leader.IsHeartbeatDue = true;
        }
    }

    /// <summary>
    /// Reports whether a peer's link or disk is stalled. Such a peer does not count as connected when the leader checks
    /// a membership change or picks a successor.
    /// </summary>
    internal void PeerStalled(NodeId peer, bool isStalled) =>
        (_role as RoleState.Leader)?.Peers.Find(peer)?.IsStalled = isStalled;

    /// <summary>
    /// Gives up leadership without a transfer, which needs a working link. This member has the longest log and would
    /// win again, so it lets the others campaign first.
    /// </summary>
    internal void StepDown(string because)
    {
        if (_role is RoleState.Leader)
        {
            BecomeFollower(_hard.Term, NodeId.None, because);
            _timer.Postpone();
        }
    }

    private void BecomeLeader()
    {
        _earlyElectionCause = null;
        _lostElectionTicks = 0;
        _goneLeader = NodeId.None;
        var noop = new EntryId(_hard.Term, _log.LastIndex.Next);
        var peers = new ProgressTracker(_options, _log.Config, _log.LastIndex, _commit, _tick);
        _role = new RoleState.Leader(peers, noop.Index, _options.PendingReadsMax);

        // Thesis 3.6.2: an entry of an older term is never committed by counting its replicas. A new leader therefore
        // appends a no-op, whose commit also commits all earlier entries.
        AppendToLog(new EntryHeader(noop, EntryKind.Noop, ProposalId.None, _options.NoopBytes));
        _next.Noop = noop;
        Report(new RaftFact.ElectionWon(_hard.Term, noop));
    }

    private void TickLeader(RoleState.Leader leader)
    {
        leader.TicksSinceHeartbeat++;
        if (leader.TicksSinceHeartbeat >= _options.HeartbeatTicks)
        {
            leader.TicksSinceHeartbeat = 0;
            leader.IsHeartbeatDue = true;
            OfferSnapshotsAgain(leader);
            ForgetRemovedPeers(leader);
        }

        CheckQuorum(leader);
        if (ReferenceEquals(_role, leader))
        {
            TickTransfer(leader);
            CheckOwnDisk(leader);
        }
    }

    // Thesis 6.2: a leader that hears no quorum for an election timeout cannot lead any more.
    private void CheckQuorum(RoleState.Leader leader)
    {
        var heardAt = leader.Peers.Agreed(Measure.HeardAt, own: _tick);
        if (_tick - heardAt >= (ulong)_options.ElectionTicks)
        {
            BecomeFollower(_hard.Term, NodeId.None, "lost contact with a quorum for an election timeout");
        }
    }

    // Gives up leadership if our oldest write is stalled while a quorum of other voters has persisted its entries.
    // Heartbeat responses alone do not trigger this: if all disks stall (three nodes on one disk), no other leader
    // would do better.
    private void CheckOwnDisk(RoleState.Leader leader)
    {
        // With `own: 0`, Agreed returns the index that a quorum has persisted without this member.
        var isOnlyOwnDiskStalled = IsOldestWriteOverdue()
            && leader.Peers.Agreed(Measure.Match, own: 0) > _writes.Persisted.Value;
        if (!isOnlyOwnDiskStalled)
        {
            leader.StallTransferStartedAt = 0;
            return;
        }

        var isTransferStarted = leader.StallTransferStartedAt != 0;
        if (!isTransferStarted && leader.Peers.MostAdvancedVoter() is { } voter)
        {
            // Ask the most up-to-date voter to campaign at once. Step down only if that has no effect.
            leader.StallTransferStartedAt = _tick;
            Report(new RaftFact.GaveWay(voter.Id, _writes.Acknowledged.Next));
            SendNow(new Message.TimeoutNow(_self, voter.Id, _hard.Term));
        }
        else if (_tick - leader.StallTransferStartedAt >= (ulong)(_options.HeartbeatTicks * StallTransferHeartbeats))
        {
            BecomeFollower(_hard.Term, NodeId.None, "the local disk is stalled and no other member took over");
        }
    }

    // A write may take one election timeout, and one more for each WriteBytesPerTimeout of its size.
    private bool IsOldestWriteOverdue()
    {
        if (!_writes.TryOldest(out var since, out var bytes))
        {
            return false;
        }

        var timeoutsAllowed = 1 + (bytes / WriteBytesPerTimeout);
        return _tick - since >= (ulong)(_options.ElectionTicks * timeoutsAllowed);
    }

    // A peer that has lost entries it had acknowledged is not trusted, so its responses count for nothing.
    private void OnAppendResponse(Message.AppendResponse response)
    {
        if (_role is not RoleState.Leader leader || leader.Peers.FindTrusted(response.From) is not { } peer)
        {
            return;
        }

        if (response.Index > _log.LastIndex)
        {
            Reject(response, $"index {response.Index} is beyond the local log, which ends at {_log.Last}");
            return;
        }

        RecordContact(peer);
        if (response.Accepted)
        {
            OnAccepted(leader, peer, response.Index);
        }
        else
        {
            OnRejected(peer, response);
        }
    }

    // Records a peer's acknowledgement, and returns the peer to normal replication once its log is known to match.
    private void OnAccepted(RoleState.Leader leader, Progress peer, LogIndex acknowledged)
    {
        var hasAdvanced = peer.TryAdvance(acknowledged);
        if (hasAdvanced)
        {
            peer.AwaitingAckSince = _tick;
            leader.HasNewAcknowledgements = true;
        }

        // Track whether the peer keeps up with the log, as a learner must before it is promoted (thesis 4.2.1).
        peer.CheckCatchUpRound(_commit, _tick, (ulong)_options.ElectionTicks);
        var canReplicate = peer.State switch
        {
            // The follower accepted a probing append, so its log matches ours up to the acknowledged index. This holds
            // even if the append had no entries. An index below Match is from an older response.
            ProgressState.Probe => acknowledged >= peer.Match,

            // The follower has installed the snapshot or otherwise caught up, so our log has its next entry.
            ProgressState.Snapshot => peer.Match >= _log.Before.Index,
            _ => false,
        };

        if (canReplicate)
        {
            peer.BecomeReplicate();
            Report(new RaftFact.ReplicateStarted(peer.Id, peer.Next));
        }
    }

    private void OnRejected(Progress peer, Message.AppendResponse response)
    {
        // Ignore a rejection for an index that the follower has already acknowledged. While probing, also ignore one
        // that does not respond to the latest probe. A peer that waits for a snapshot is sent no appends, so its
        // rejections are all stale.
        var isStale = peer.State switch
        {
            ProgressState.Probe => response.Index.Next != peer.Next || response.Index <= peer.Match,
            ProgressState.Replicate => response.Index <= peer.Match,
            _ => true,
        };

        if (!isStale)
        {
            StartProbe(peer, NextAfterRejection(response), $"{response.Index} differs, it has {response.Conflict}");
        }
    }

    // Returns the next index to send after a rejection. Searches our log backward from the follower's conflict hint,
    // skipping entries with a higher term than the hint's, which cannot match; see docs/raft/probing.md.
    private LogIndex NextAfterRejection(Message.AppendResponse response)
    {
        var upTo = LogIndex.Min(response.Conflict.Index, response.Index);
        if (!_log.TryLastOfTermAtMost(response.Conflict.Term, upTo, out var meeting))
        {
            // No entry that is still in our log can match the follower's log, so the follower will need a snapshot.
            return LogIndex.Min(upTo.Next, _log.Before.Index);
        }

        return LogIndex.Min(meeting.Index.Next, response.Index);
    }

    private void StartProbe(Progress peer, LogIndex next, string because)
    {
        peer.BecomeProbe(next);
        Report(new RaftFact.ProbeStarted(peer.Id, peer.Next, because));
    }

    // A response echoes the heartbeat's read round. Echoes from a quorum confirm our leadership for the linearizable
    // reads that wait for that round. A peer that has lost acknowledged entries is not trusted, and is ignored.
    private void OnHeartbeatResponse(Message.HeartbeatResponse response)
    {
        if (_role is not RoleState.Leader leader || leader.Peers.FindTrusted(response.From) is not { } peer)
        {
            return;
        }

        if (response.ReadRound > leader.Reads.Round)
        {
            Reject(response, $"read round {response.ReadRound} was never started");
            return;
        }

        RecordContact(peer);
        peer.RecordCommit(response.Commit);
        peer.CheckCatchUpRound(_commit, _tick, (ulong)_options.ElectionTicks);
        if (response.ReadRound > peer.EchoedRound)
        {
            peer.EchoedRound = response.ReadRound;
            leader.HasNewEchoes = true;
        }

        ResendIfStalled(peer, response.Sent, response.Received);
    }

    // Uses a heartbeat response to detect lost appends or a lost acknowledgement, which would otherwise stall
    // replication forever. Only entries sent before that heartbeat can count as lost; later ones may still be in
    // flight. `sent` is the last index sent before the heartbeat, and `received` is the last one that the peer had
    // matched when it responded.
    private void ResendIfStalled(Progress peer, LogIndex sent, LogIndex received)
    {
        // Give the acknowledgement one heartbeat interval to arrive.
        if (_tick - peer.AwaitingAckSince < (ulong)_options.HeartbeatTicks)
        {
            return;
        }

        if (peer.State == ProgressState.Probe && sent == peer.Next.Previous)
        {
            // The peer responded to a heartbeat sent at the current probe position, but not to the probe, which may be
            // lost.
            peer.AllowProbe();
        }
        else if (peer.State == ProgressState.Replicate && peer.Inflights.Count > 0)
        {
            if (received < sent && sent > peer.Match)
            {
                // An append was lost, so resume after the last acknowledged entry.
                StartProbe(peer, peer.Match.Next, $"it received {received} of {sent}");
            }
            else if (received >= peer.Next.Previous)
            {
                // Everything arrived, so the acknowledgement may be lost. An empty append asks for another.
                peer.IsEmptyAppendDue = true;
                peer.AwaitingAckSince = _tick;
            }
        }
    }

    private void RecordContact(Progress peer)
    {
        peer.HeardAt = _tick;
        peer.WasHeard = true;
    }

    /// <summary>
    /// Advances the commit index to what a quorum has persisted, even if our own write is pending. This is the index
    /// that is sent to peers and used for linearizable reads.
    /// </summary>
    private void RecomputeCommit(RoleState.Leader leader)
    {
        if (!leader.HasNewAcknowledgements)
        {
            return;
        }

        leader.HasNewAcknowledgements = false;
        var agreed = new LogIndex(leader.Peers.Agreed(Measure.Match, own: _writes.Persisted.Value));

        // Thesis 3.6.2: only an entry of our own term is committed by counting replicas. Earlier entries commit with
        // it.
        if (agreed > _commit && _log.TryTermAt(agreed, out var term) && term == _hard.Term)
        {
            AdvanceCommit(agreed);
        }
    }
}

namespace Quorate.Raft;

/// <summary>What a leader does with answers and time: progress, commit, check-quorum, giving way.</summary>
public sealed partial class RaftCore
{
    private const int GiveWayBeats = 3;

    /// <summary>A range for this peer could not be resolved because the log no longer holds it.</summary>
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
    /// Says whether the line to this peer is long: then appends to it do not wait for each other's answers. A new
    /// leader takes every line to be short until it is told.
    /// </summary>
    public void LineMeasured(NodeId peer, bool isLong)
    {
        if (_role is RoleState.Leader leader && leader.Peers.Find(peer) is { } progress)
        {
            progress.IsFar = isLong;
        }
    }

    /// <summary>
    /// This peer has come back with less than it had acknowledged or promised. In one term an acknowledged entry never
    /// leaves a log, so what is known of it counts no more, nor does what still comes from it, until the shell says
    /// <see cref="PeerReturned"/>.
    /// </summary>
    public void PeerWentBack(NodeId peer)
    {
        if (_role is RoleState.Leader leader && leader.Peers.FindAnswering(peer) is { } progress)
        {
            Tell(new RaftFact.PeerWentBack(peer, progress.Match));
            leader.Peers.ForgetAcknowledged(peer, _log.LastIndex, _commit, _tick);
        }
    }

    /// <summary>A link with this peer is up again, and it holds all that it ever acknowledged.</summary>
    public void PeerReturned(NodeId peer)
    {
        if (_role is RoleState.Leader leader && leader.Peers.Find(peer) is { } progress)
        {
            progress.WentBack = false;

            // A restarted member cannot serve reads until it hears from the leader.
            leader.IsBeatDue = true;
        }
    }

    private void BecomeLeader()
    {
        _haste = null;
        _gone = NodeId.None;
        var noop = new EntryId(_hard.Term, _log.LastIndex.Next);
        var peers = new ProgressTracker(_options, _log.Config, _log.LastIndex, _commit, _tick);
        _role = new RoleState.Leader(peers, noop.Index, _options.PendingReadsMax);

        // Thesis 3.6.2: nothing of an older term commits by counting, so each term begins with an entry of its own.
        AppendToLog(new EntryHeader(noop, EntryKind.Noop, ProposalId.None, _options.NoopBytes));
        _next.Noop = noop;
        Tell(new RaftFact.ElectionWon(_hard.Term, noop));
    }

    private void TickLeader(RoleState.Leader leader)
    {
        leader.TicksSinceBeat++;
        if (leader.TicksSinceBeat >= _options.HeartbeatTicks)
        {
            leader.TicksSinceBeat = 0;
            leader.IsBeatDue = true;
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

    // While our oldest write hangs and a quorum of others has made durable what it brings, we hold up the cluster.
    // An echo proves nothing here: when all disks stall (three nodes on one disk) nobody would do better, and we stay.
    private void CheckOwnDisk(RoleState.Leader leader)
    {
        if (!_writes.TryOldestTick(out var since)
            || _tick - since < (ulong)_options.ElectionTicks
            || leader.Peers.Agreed(Measure.Match, own: 0) <= _writes.Persisted.Value)
        {
            leader.GaveWayAt = 0;
            return;
        }

        if (leader.GaveWayAt == 0 && leader.Peers.MostAdvancedVoter() is { } voter)
        {
            leader.GaveWayAt = _tick;
            Tell(new RaftFact.GaveWay(voter.Id, _writes.Acknowledged.Next));
            SendNow(new Message.TimeoutNow(_self, voter.Id, _hard.Term));
        }
        else if (_tick - leader.GaveWayAt >= (ulong)(_options.HeartbeatTicks * GiveWayBeats))
        {
            BecomeFollower(_hard.Term, NodeId.None, "the local disk is stalled and no other member took over");
        }
    }

    private void OnAppendResponse(Message.AppendResponse response)
    {
        if (_role is not RoleState.Leader leader || leader.Peers.FindAnswering(response.From) is not { } peer)
        {
            return;
        }

        if (response.Index > _log.LastIndex)
        {
            Reject(response, $"index {response.Index} is beyond the local log, which ends at {_log.Last}");
            return;
        }

        Hear(peer);
        if (response.Accepted)
        {
            OnAccepted(leader, peer, response.Index);
        }
        else
        {
            OnRefused(peer, response);
        }
    }

    private void OnAccepted(RoleState.Leader leader, Progress peer, LogIndex acknowledged)
    {
        if (peer.TryAdvance(acknowledged))
        {
            peer.MovedAt = _tick;
            leader.HasNewAcknowledgements = true;
        }

        peer.JudgeRound(_commit, _tick, (ulong)_options.ElectionTicks);
        var isBack = peer.State switch
        {
            // The probe was accepted, even if it was empty: the logs are equal up to it.
            ProgressState.Probe => acknowledged >= peer.Match,

            // The snapshot is in, or the follower got there by another way: the next entry is in our log again.
            ProgressState.Snapshot => peer.Match >= _log.Before.Index,
            _ => false,
        };

        if (isBack)
        {
            peer.BecomeReplicate();
            Tell(new RaftFact.ReplicateStarted(peer.Id, peer.Next));
        }
    }

    private void OnRefused(Progress peer, Message.AppendResponse response)
    {
        // An answer is old if it refuses what is known to be equal, or if it is not for the probe that is out.
        var isStale = peer.State switch
        {
            ProgressState.Probe => response.Index.Next != peer.Next || response.Index <= peer.Match,
            ProgressState.Replicate => response.Index <= peer.Match,
            _ => true,
        };

        if (!isStale)
        {
            StartProbe(peer, NextAfterRefusal(response), $"{response.Index} differs, it has {response.Conflict}");
        }
    }

    // The logs can meet at the follower's hint, or, where our own term there is higher, further down; see
    // docs/raft/probing.md.
    private LogIndex NextAfterRefusal(Message.AppendResponse response)
    {
        var upTo = LogIndex.Min(response.Conflict.Index, response.Index);
        if (!_log.TryLastOfTermAtMost(response.Conflict.Term, upTo, out var meeting))
        {
            // Below our first entry: only a snapshot can help.
            return LogIndex.Min(upTo.Next, _log.Before.Index);
        }

        return LogIndex.Min(meeting.Index.Next, response.Index);
    }

    private void StartProbe(Progress peer, LogIndex next, string because)
    {
        peer.BecomeProbe(next);
        Tell(new RaftFact.ProbeStarted(peer.Id, peer.Next, because));
    }

    private void OnHeartbeatResponse(Message.HeartbeatResponse response)
    {
        if (_role is not RoleState.Leader leader || leader.Peers.FindAnswering(response.From) is not { } peer)
        {
            return;
        }

        if (response.ReadRound > leader.Reads.Round)
        {
            Reject(response, $"read round {response.ReadRound} was never started");
            return;
        }

        Hear(peer);
        peer.LearntCommit(response.Commit);
        peer.JudgeRound(_commit, _tick, (ulong)_options.ElectionTicks);
        if (response.ReadRound > peer.EchoedRound)
        {
            peer.EchoedRound = response.ReadRound;
            leader.HasNewEchoes = true;
        }

        ReviveIfStalled(peer, response.Sent, response.Received);
    }

    // A window full of lost appends, or an acknowledgement that was lost, would otherwise stand for ever. An echo may
    // answer any older beat: what was sent after that one is not missing.
    private void ReviveIfStalled(Progress peer, LogIndex sent, LogIndex received)
    {
        if (_tick - peer.MovedAt < (ulong)_options.HeartbeatTicks)
        {
            return;
        }

        if (peer.State == ProgressState.Probe)
        {
            peer.AllowProbe();
        }
        else if (peer.State == ProgressState.Replicate && peer.Inflights.Count > 0)
        {
            if (received < sent)
            {
                StartProbe(peer, peer.Match.Next, $"it received {received} of {sent}");
            }
            else if (received >= peer.Next.Previous)
            {
                peer.IsNudgeDue = true;
                peer.MovedAt = _tick;
            }
        }
    }

    private void Hear(Progress peer)
    {
        peer.HeardAt = _tick;
        peer.WasHeard = true;
    }

    /// <summary>Follows the quorum, also without our own disk: what peers and read rounds are told.</summary>
    private void RecomputeCommit(RoleState.Leader leader)
    {
        if (!leader.HasNewAcknowledgements)
        {
            return;
        }

        leader.HasNewAcknowledgements = false;
        var agreed = new LogIndex(leader.Peers.Agreed(Measure.Match, own: _writes.Persisted.Value));

        // Thesis 3.6.2: only entries of our own term commit by counting; those before it commit with them.
        if (agreed > _commit && _log.TryTermAt(agreed, out var term) && term == _hard.Term)
        {
            AdvanceCommit(agreed);
        }
    }
}

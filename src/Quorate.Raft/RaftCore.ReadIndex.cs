namespace Quorate.Raft;

/// <summary>Linearizable reads without a log entry (thesis 6.4); see docs/raft/read-index.md.</summary>
public sealed partial class RaftCore
{
    private const int ReadRetryHeartbeats = 3;

    /// <summary>Asks for a confirmed commit index; the answer comes in <see cref="Ready.Reads"/>.</summary>
    public void ReadIndex(ReadId id)
    {
        // A leader confirms its queued reads with heartbeats, and a follower asks its leader. Without a leader, no read
        // can be confirmed.
        var queue = _role switch
        {
            RoleState.Leader leader => leader.Reads,
            RoleState.Follower follower when follower.Following != NodeId.None => follower.Reads,
            _ => null,
        };
        if (queue is null)
        {
            _next.ReadList.Add(new ReadAnswer(id, LogIndex.Zero, NoLeaderReason));
            return;
        }

        if (!queue.TryAdd(new WaitingRead(id, NodeId.None, 0)))
        {
            _next.ReadList.Add(new ReadAnswer(id, LogIndex.Zero, RefusalReason.Overloaded));
        }
    }

    /// <summary>
    /// Commits all durable entries without an election, if this member is the only voter of a committed configuration.
    /// Returns true if the commit index is now a valid read index.
    /// </summary>
    /// <remarks>
    /// Every future quorum includes this member, and it votes only for a log that has all of its entries. So they can
    /// never be replaced, and nothing can have been committed beyond them.
    /// </remarks>
    internal bool TryCommitAsSoleVoter()
    {
        // Startup may have found entries at the end of the log that it could not fsync. They may or may not have been
        // acknowledged before the restart. No read index is safe until a later log write has made them durable.
        var isTailUnknown = StartedWith is { DurableUpTo: not null } && _writes.Acknowledged == WriteId.None;

        // Once a leader's first entry, its no-op, is durable, the normal commit rule covers all earlier entries.
        var commitsAsLeader = _role is RoleState.Leader leader && leader.Noop <= _writes.Persisted;
        if (isTailUnknown || commitsAsLeader || !MayCampaign)
        {
            return false;
        }

        var isCommittedSoleVoter = _log.Configs[^1].Index <= _commit
            && _log.Config is { IsJoint: false, Voters: [var only] } && only == _self;
        if (!isCommittedSoleVoter)
        {
            return false;
        }

        AdvanceCommit(_writes.Persisted);
        return true;
    }

    // Gives a follower the index for its linearizable reads. If the two of us form a quorum, the request itself can
    // confirm our leadership. Otherwise it is queued for the next heartbeat round.
    private void OnReadIndexRequest(Message.ReadIndexRequest request)
    {
        var read = new WaitingRead(default, request.From, request.Number);
        if (_role is not RoleState.Leader leader)
        {
            RespondToRead(read, LogIndex.Zero, RefusalReason.NotLeader);
        }
        else if (ConfirmsLeadership(leader, request))
        {
            RespondToRead(read, _commit, rejected: null);
        }
        else if (!leader.Reads.TryAdd(read))
        {
            RespondToRead(read, LogIndex.Zero, RefusalReason.Overloaded);
        }
    }

    // Whether a follower's read index request confirms our leadership without a heartbeat round. It does if the request
    // has our term, and that follower and this leader form a quorum. The follower sent the request after its reads
    // arrived, so for those reads it proves as much as a heartbeat response would.
    private bool ConfirmsLeadership(RoleState.Leader leader, Message.ReadIndexRequest request) =>
        request.Term == _hard.Term && leader.Noop <= _commit && leader.Peers.IsQuorumWith(request.From);

    private void OnReadIndexResponse(Message.ReadIndexResponse response)
    {
        // Comparing with the current leader is enough, because pending requests are dropped when the leader changes. A
        // number above our latest belongs to an earlier process.
        if (_role is not RoleState.Follower follower || follower.Following != response.From
            || response.Term != _hard.Term || response.Number > follower.Reads.Round)
        {
            return;
        }

        while (follower.Reads.TryEndRound(response.Number, out var round))
        {
            RespondToRound(follower.Reads, round, response.Index, response.Refused);
        }
    }

    // Reads wait until an entry of our own term commits. Before that, we do not know what earlier leaders committed.
    private bool CanStartRound(RoleState.Leader leader) => leader.Reads.CanStart(_tick) && _commit >= leader.Noop;

    /// <summary>Completes the read rounds that a quorum has confirmed, and starts the next one if it is due.</summary>
    private void AdvanceReadRounds(RoleState.Leader leader)
    {
        leader.HasNewEchoes = false;
        var reads = leader.Reads;
        ConfirmRounds(leader);
        if (CanStartRound(leader))
        {
            reads.Start(reads.Round + 1, _commit, _tick);
            leader.IsHeartbeatDue = true;
            ConfirmRounds(leader);
        }
    }

    private void ConfirmRounds(RoleState.Leader leader)
    {
        var reads = leader.Reads;
        var confirmed = reads.IsRoundInFlight ? leader.Peers.Agreed(Measure.EchoedRound, own: reads.Round) : 0;
        while (reads.TryEndRound(confirmed, out var round))
        {
            Report(new RaftFact.ReadRoundConfirmed(round.Number, round.Commit, round.Reads));
            RespondToRound(reads, round, round.Commit, rejected: null);
        }
    }

    private void RespondToRound(ReadQueue reads, ReadRound round, LogIndex index, RefusalReason? rejected)
    {
        for (var i = 0; i < round.Reads; i++)
        {
            RespondToRead(reads.Take(), index, rejected);
        }
    }

    private void RespondToRead(WaitingRead read, LogIndex index, RefusalReason? rejected)
    {
        if (read.Asker == NodeId.None)
        {
            _next.ReadList.Add(new ReadAnswer(read.Local, index, rejected));
        }
        else
        {
            SendNow(new Message.ReadIndexResponse(_self, read.Asker, _hard.Term, read.Number, index, rejected));
        }
    }

    // A retry does not cancel the earlier requests, so a slow response still counts.
    private bool CanAskLeader(RoleState.Follower follower) =>
        follower.Reads.CanStart(_tick)
        || follower.Reads.IsOverdue(_tick, _options.HeartbeatTicks * ReadRetryHeartbeats);

    private void AskLeader(RoleState.Follower follower)
    {
        if (follower.Following != NodeId.None && CanAskLeader(follower))
        {
            _readNumber++;
            follower.Reads.Start(_readNumber, _commit, _tick);
            SendNow(new Message.ReadIndexRequest(_self, follower.Following, _hard.Term, _readNumber));
        }
    }

    /// <summary>Rejects the pending reads, because the role is changing.</summary>
    private void RejectPendingReads(RefusalReason why)
    {
        var reads = (_role as RoleState.Leader)?.Reads ?? (_role as RoleState.Follower)?.Reads;
        foreach (var read in reads?.Abandon() ?? [])
        {
            RespondToRead(read, LogIndex.Zero, read.Asker == NodeId.None ? why : RefusalReason.NotLeader);
        }
    }
}

namespace Quorate.Raft;

/// <summary>Linearizable reads without a log entry (thesis 6.4); see docs/raft/read-index.md.</summary>
public sealed partial class RaftCore
{
    private const int ReadRetryBeats = 3;

    /// <summary>Asks for a confirmed commit index; the answer comes in <see cref="Ready.Reads"/>.</summary>
    public void ReadIndex(ReadId id)
    {
        RefusalReason? refused = _role switch
        {
            RoleState.Leader leader =>
                leader.Reads.TryAdd(new WaitingRead(id, NodeId.None, 0)) ? null : RefusalReason.Overloaded,
            RoleState.Follower follower when follower.Following != NodeId.None =>
                follower.Reads.TryAdd(id) ? null : RefusalReason.Overloaded,
            _ => WhyNoLeader,
        };

        if (refused is { } why)
        {
            _next.ReadList.Add(new ReadAnswer(id, LogIndex.Zero, why));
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
        var commitsAsLeader = _role is RoleState.Leader leader && leader.Noop <= _writes.Persisted;
        if (isTailUnknown || commitsAsLeader || !MayRun || _log.Configs[^1].Index > _commit
            || _log.Config is not { IsJoint: false, Voters: [var only] } || only != _self)
        {
            return false;
        }

        AdvanceCommit(_writes.Persisted);
        return true;
    }

    private void OnReadIndexRequest(Message.ReadIndexRequest request)
    {
        var read = new WaitingRead(default, request.From, request.Number);
        if (_role is not RoleState.Leader leader)
        {
            AnswerRead(read, LogIndex.Zero, RefusalReason.NotLeader);
        }
        else if (IsItsOwnEcho(leader, request))
        {
            AnswerRead(read, _commit, refused: null);
        }
        else if (!leader.Reads.TryAdd(read))
        {
            AnswerRead(read, LogIndex.Zero, RefusalReason.Overloaded);
        }
    }

    // Whether a follower's read index request confirms our leadership without a heartbeat round. It does if the request
    // has our term, and that follower and this leader form a quorum. The follower sent the request after its reads
    // arrived, so for those reads it proves as much as a heartbeat response would.
    private bool IsItsOwnEcho(RoleState.Leader leader, Message.ReadIndexRequest request) =>
        request.Term == _hard.Term && leader.Noop <= _commit && leader.Peers.IsQuorumWith(request.From);

    private void OnReadIndexResponse(Message.ReadIndexResponse response)
    {
        // A response must match its request's leader, term and request number. Comparing with the current leader is
        // enough, because pending requests are dropped when the leader changes.
        if (_role is RoleState.Follower follower
            && follower.Following == response.From
            && response.Term == _hard.Term)
        {
            follower.Reads.TryAnswer(response.Number, response.Index, response.Refused, _next.ReadList);
        }
    }

    // Reads wait until an entry of our own term commits. Before that, we do not know what earlier leaders committed.
    private bool CanStartRound(RoleState.Leader leader) => leader.Reads.CanStart && _commit >= leader.Noop;

    /// <summary>
    /// Completes the current read round if a quorum has confirmed it, and then starts the next round at once.
    /// </summary>
    private void TurnReadRounds(RoleState.Leader leader)
    {
        leader.HasNewEchoes = false;
        var reads = leader.Reads;
        ConfirmRound(leader);
        if (CanStartRound(leader))
        {
            reads.Start(_commit);
            leader.IsBeatDue = true;
            ConfirmRound(leader);
        }
    }

    private void ConfirmRound(RoleState.Leader leader)
    {
        var reads = leader.Reads;
        if (!reads.IsRoundOut || leader.Peers.Agreed(Measure.EchoedRound, own: reads.Round) < reads.Round)
        {
            return;
        }

        Tell(new RaftFact.ReadRoundConfirmed(reads.Round, reads.Index, reads.Out.Count));
        foreach (var read in reads.Out)
        {
            AnswerRead(read, reads.Index, refused: null);
        }

        reads.EndRound();
    }

    private void AnswerRead(WaitingRead read, LogIndex index, RefusalReason? refused)
    {
        if (read.Asker == NodeId.None)
        {
            _next.ReadList.Add(new ReadAnswer(read.Local, index, refused));
        }
        else
        {
            SendNow(new Message.ReadIndexResponse(_self, read.Asker, _hard.Term, read.Number, index, refused));
        }
    }

    private void AskLeader(RoleState.Follower follower)
    {
        if (follower.Following != NodeId.None && follower.Reads.CanAsk)
        {
            _readNumber++;
            follower.Reads.Ask(_readNumber, _tick);
            SendNow(new Message.ReadIndexRequest(_self, follower.Following, _hard.Term, _readNumber));
        }
    }

    /// <summary>Rejects the pending reads, because the role is changing.</summary>
    private void EndReads(RefusalReason why)
    {
        switch (_role)
        {
            case RoleState.Leader leader:
                foreach (var read in leader.Reads.Abandon())
                {
                    AnswerRead(read, LogIndex.Zero, read.Asker == NodeId.None ? why : RefusalReason.NotLeader);
                }

                break;
            case RoleState.Follower follower:
                follower.Reads.RefuseAll(why, _next.ReadList);
                break;
        }
    }
}

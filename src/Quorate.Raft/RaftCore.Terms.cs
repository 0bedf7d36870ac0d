namespace Quorate.Raft;

/// <summary>The term check: the one place that handles a higher or lower term in any message.</summary>
public sealed partial class RaftCore
{
    // The highest term or index accepted from a peer: far above what any cluster reaches, and far from overflow.
    private const ulong NumberMax = 1UL << 62;

    /// <summary>Processes a message from a peer. The outcome says which of its entries were appended.</summary>
    public StepOutcome Step(Message message)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (message.To != _self || message.From == _self || message.From == NodeId.None
            || message.Term.Value > NumberMax)
        {
            Reject(message, "invalid sender, receiver or term");
            return StepOutcome.None;
        }

        return PassesGate(message) ? Dispatch(message) : StepOutcome.None;
    }

    private StepOutcome Dispatch(Message message)
    {
        switch (message)
        {
            case Message.AppendRequest request:
                return OnAppendRequest(request);
            case Message.ForwardedProposals request:
                return HandleForwards(request, rejected: null);
            case Message.AppendResponse response:
                OnAppendResponse(response);
                break;
            case Message.HeartbeatRequest request:
                OnHeartbeatRequest(request);
                break;
            case Message.HeartbeatResponse response:
                OnHeartbeatResponse(response);
                break;
            case Message.CommitNews news:
                OnCommitNews(news);
                break;
            case Message.ReadIndexRequest request:
                OnReadIndexRequest(request);
                break;
            case Message.ReadIndexResponse response:
                OnReadIndexResponse(response);
                break;
            case Message.ProposalsRefused rejected:
                _next.RejectedList.Add(rejected);
                break;
            case Message.PreVoteRequest request:
                OnPreVoteRequest(request);
                break;
            case Message.PreVoteResponse response:
                OnPreVoteResponse(response);
                break;
            case Message.VoteRequest request:
                OnVoteRequest(request);
                break;
            case Message.VoteResponse response:
                OnVoteResponse(response);
                break;
            case Message.SnapshotRequest request:
                OnSnapshotRequest(request);
                break;
            case Message.SnapshotResponse response:
                OnSnapshotResponse(response);
                break;
            case Message.TimeoutNow order:
                OnTimeoutNow(order);
                break;
            case Message.TransferRequest request:
                OnTransferRequest(request);
                break;
        }

        return StepOutcome.None;
    }

    // Returns whether the message's term allows handling it. A higher term may make this member a follower first.
    private bool PassesGate(Message message) => message switch
    {
        Message.VoteRequest request => PassesVoteGate(request, request.Transfer),
        Message.PreVoteRequest request => PassesPreVoteGate(request),
        Message.AppendRequest or Message.HeartbeatRequest or Message.SnapshotRequest => PassesLeaderGate(message),

        // Accept these only from the current leader in the current term. A stale sender gets no response.
        Message.CommitNews or Message.TimeoutNow => message.Term == _hard.Term && LeaderId == message.From,

        // A granted pre-vote carries the requested term, which has not started yet.
        Message.PreVoteResponse { Granted: true } => message.Term == _hard.Term.Next,
        Message.PreVoteResponse or Message.VoteResponse or Message.AppendResponse or Message.HeartbeatResponse
            or Message.SnapshotResponse => PassesResponseGate(message),

        // Forwarded proposals and reads are handled according to our role, whatever their term.
        _ => true,
    };

    // Returns whether to consider a vote request. While a leader is active, a higher term is ignored, so that it cannot
    // depose that leader (thesis 4.2.3). A transfer is exempt, because the leader asked for the election.
    private bool PassesVoteGate(Message.VoteRequest request, bool transfer)
    {
        if (request.Term < _hard.Term)
        {
            // The rejection gives the stale candidate our term. SendHeld waits until that term is durable.
            SendHeld(new Message.VoteResponse(_self, request.From, _hard.Term, Granted: false));
            return false;
        }

        if (request.Term > _hard.Term)
        {
            if (!transfer && IsLeaderHeard)
            {
                Report(new RaftFact.VoteRequestIgnored(request.From, request.Term, LeaderId));
                return false;
            }

            BecomeFollower(request.Term, NodeId.None, $"{request.From} requested a vote in t{request.Term}");
        }

        return true;
    }

    private bool PassesPreVoteGate(Message.PreVoteRequest request)
    {
        if (request.Term < _hard.Term)
        {
            SendHeld(new Message.PreVoteResponse(_self, request.From, _hard.Term, Granted: false));
            return false;
        }

        if (request.Term > _hard.Term && IsLeaderHeard)
        {
            Report(new RaftFact.VoteRequestIgnored(request.From, request.Term, LeaderId));
            return false;
        }

        return true;
    }

    // Checks the term of a message that only a leader sends. Returns true if we now follow its sender.
    private bool PassesLeaderGate(Message message)
    {
        if (message.Term < _hard.Term)
        {
            RespondToLowerTerm(message);
            return false;
        }

        if (message.Term > _hard.Term || _role is RoleState.PreCandidate or RoleState.Candidate)
        {
            BecomeFollower(message.Term, message.From, $"{message.From} is the leader of t{message.Term}");
        }
        else if (_role is RoleState.Follower follower && follower.Following == NodeId.None)
        {
            follower.Following = message.From;
            Report(new RaftFact.LeaderFollowed(message.From, _hard.Term));
        }

        // A term has only one leader, so a correct peer never causes this.
        if (LeaderId != message.From)
        {
            Reject(message, $"{LeaderId} leads this term");
            return false;
        }

        RecordLeaderContact();
        return true;
    }

    // Responds with our term, so that a stale leader steps down. An append response always waits for pending fsyncs
    // (SendHeld). A heartbeat response need not, because it promises nothing about our disk.
    private void RespondToLowerTerm(Message message)
    {
        switch (message)
        {
            case Message.AppendRequest request:
                SendHeld(new Message.AppendResponse(
                    _self, request.From, _hard.Term, Accepted: false, request.Previous.Index, EntryId.Zero));
                break;
            case Message.HeartbeatRequest request:
                SendNow(new Message.HeartbeatResponse(
                    _self, request.From, _hard.Term, ReadRound: 0, request.Sent, LogIndex.Zero, LogIndex.Zero));
                break;
            case Message.SnapshotRequest request:
                // Report our term with a HeartbeatResponse, because a SnapshotResponse could be misread. If the sender
                // has since become the leader of our term, it would conclude that we need no snapshot.
                SendNow(new Message.HeartbeatResponse(
                    _self, request.From, _hard.Term, ReadRound: 0, LogIndex.Zero, LogIndex.Zero, LogIndex.Zero));
                break;
        }
    }

    private bool PassesResponseGate(Message message)
    {
        if (message.Term > _hard.Term)
        {
            BecomeFollower(message.Term, NodeId.None, $"{message.From} is in t{message.Term}");
            return false;
        }

        return message.Term == _hard.Term;
    }

    // Thesis 4.2.3: a leader, or a member that has recently heard from one, ignores disruptive vote requests.
    private bool IsLeaderHeard =>
        _role is RoleState.Leader
        || (_leaderHeardAt != 0 && _tick - _leaderHeardAt < (ulong)_options.ElectionTicks);

    private void RecordLeaderContact()
    {
        _leaderHeardAt = _tick;
        _contactAt = _tick;
        _isTimeoutReported = false;
        _earlyElectionCause = null;
        _lostElectionTicks = 0;
        _goneLeader = NodeId.None;
        RestartTimerUnderLeader();
    }

    /// <summary>Becomes a follower in the current or a higher term. <paramref name="leader"/> may be none.</summary>
    private void BecomeFollower(Term term, NodeId leader, string because)
    {
        Invariant.Holds(term >= _hard.Term, $"the term falls from {_hard.Term} to {term}");
        RejectPendingReads(RefusalReason.NoLeader);
        if (_role is RoleState.Leader led)
        {
            // For a former leader, the last contact with the cluster is when it last heard from a quorum.
            _contactAt = led.Peers.Agreed(Measure.HeardAt, own: _tick);
        }

        // A follower's timer keeps running, so that a candidate that cannot win does not delay its campaign.
        if (_role is not RoleState.Follower)
        {
            Report(new RaftFact.SteppedDown(_role.Role, term, because));
            RestartTimer();
        }

        AdoptTermIfHigher(term);
        _leaderHeardAt = 0;
        _role = new RoleState.Follower(leader, _options.PendingReadsMax);
        if (leader != NodeId.None)
        {
            Report(new RaftFact.LeaderFollowed(leader, term));
        }
    }

    private void AdoptTermIfHigher(Term term)
    {
        if (term > _hard.Term)
        {
            Report(new RaftFact.TermChanged(_hard.Term, term));
            _hard = new HardState(term, NodeId.None);
            _termSince = _tick;
        }
    }

    private void Reject(Message message, string because) =>
        Report(new RaftFact.MessageRejected(message.From, message.GetType().Name, because));
}

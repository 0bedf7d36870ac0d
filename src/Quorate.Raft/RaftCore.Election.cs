namespace Quorate.Raft;

/// <summary>Pre-vote, campaign, casting and counting votes (thesis 3.4, 9.6).</summary>
public sealed partial class RaftCore
{
    /// <summary>
    /// Tells this follower that the leader's process has exited although its host is up, so that an election starts
    /// sooner. Like a timeout, this affects only liveness: a late, false or duplicate call costs at most an election.
    /// </summary>
    public void LeaderGone(Term term)
    {
        if (term != _hard.Term || _role is not RoleState.Follower { Following: var leader } || _leaderHeardAt == 0)
        {
            return;
        }

        _leaderHeardAt = 0;
        _earlyElectionCause = ElectionCause.LeaderGone;
        _goneLeader = leader;
        RestartTimer();
        Report(new RaftFact.LeaderReportedGone(leader, term));
    }

    // Starts the first election timer. If HastensFirstElection is set, the timeout is short, and a sole voter does not
    // wait at all. This cannot disrupt an existing leader: its followers reject the pre-vote, and its first heartbeat
    // restores the normal timeout.
    private void StartFirstElectionTimer()
    {
        _earlyElectionCause = _options.HastensFirstElection ? ElectionCause.Start : null;
        RestartTimer();
        if (_earlyElectionCause is not null && _log.Config is { IsJoint: false, Voters: [var only] } && only == _self)
        {
            _timer.FireSoon();
        }
    }

    // Restarts the election timer. While there seems to be no leader, the timeout is short, so that a failed election
    // is retried soon: the vote may have been split, or peers may have been starting or still following the old leader.
    // Early retries are harmless, because a pre-vote does not change the peers' state.
    private void RestartTimer()
    {
        if (_earlyElectionCause is null)
        {
            _timer.Restart();
            return;
        }

        var (place, places) = PlaceAmongVoters(_self, without: _goneLeader);
        _timer.Hasten(place, places, _lostElectionTicks);
    }

    private void RestartTimerUnderLeader()
    {
        if (_options.StaggersElections && IsVoter)
        {
            var (place, places) = PlaceAmongVoters(_self, without: Leader);
            var first = _options.RotatesElections ? PlaceAmongVoters(Leader, without: Leader).Place : 0;
            _timer.Stagger((place - first + places) % places, places);
        }
        else
        {
            _timer.Restart();
        }
    }

    // Returns the member's zero-based rank by id, and the number of voters (at least 1). Neither counts `without`.
    private (int Place, int Places) PlaceAmongVoters(NodeId member, NodeId without)
    {
        var place = 0;
        var places = 0;
        foreach (var voter in _log.Config.AllVoters())
        {
            if (voter == without)
            {
                continue;
            }

            places++;
            if (voter.CompareTo(member) < 0)
            {
                place++;
            }
        }

        return (place, Math.Max(1, places));
    }

    /// <summary>
    /// Stops this member from campaigning. Called when peers report that its removal is committed, since the removal
    /// entry may never reach its own log. Elections can succeed without this member, because every future leader's
    /// configuration excludes it.
    /// </summary>
    public void ToldRemoved()
    {
        if (_isReportedRemoved)
        {
            return;
        }

        _isReportedRemoved = true;
        Report(new RaftFact.RemovalTold());
        if (_role is RoleState.PreCandidate or RoleState.Candidate)
        {
            BecomeFollower(_hard.Term, NodeId.None, "it was removed");
        }
    }

    // Learners, unconfigured nodes and removed members never campaign. A member that has lost its log waits until a
    // leader has restored it.
    private bool MayCampaign => IsVoter && !_isReportedRemoved && IsLogComplete;

    private bool IsLogComplete => _log.Last >= _lastHeld;

    // Starts a pre-vote when the election timeout expires, if this member may campaign.
    private void TickElection()
    {
        if (!_timer.Tick())
        {
            return;
        }

        if (!MayCampaign)
        {
            _timer.Restart();
            return;
        }

        // A campaign starts only after the term and vote of the previous one are durable.
        if (_writes.DurableHardState == _hard)
        {
            StartPreVote(_earlyElectionCause ?? ElectionCause.Silence);
        }
        else if (!_isTimeoutReported)
        {
            // The timer stays expired, so each tick tries again. Report the delay only once.
            _isTimeoutReported = true;
            Report(new RaftFact.CampaignPostponed(_hard));
        }
    }

    private void StartPreVote(ElectionCause because)
    {
        RejectPendingReads(RefusalReason.NoLeader);
        _isTimeoutReported = false;
        _leaderHeardAt = 0;
        var asked = _hard.Term.Next;
        var candidate = new RoleState.PreCandidate();
        _role = candidate;
        Report(new RaftFact.PreVoteStarted(asked, because));
        RestartTimer();
        candidate.Votes.TryRecord(_self, granted: true);
        foreach (var voter in _log.Config.AllVoters())
        {
            if (voter != _self)
            {
                SendNow(new Message.PreVoteRequest(_self, voter, asked, _log.Last));
            }
        }

        CountPreVotes(candidate);
    }

    private void CountPreVotes(RoleState.PreCandidate candidate)
    {
        switch (candidate.Votes.Tally(_log.Config))
        {
            case VoteResult.Won:
                Report(new RaftFact.PreVoteWon(_hard.Term.Next));
                Campaign(transfer: false);
                break;
            case VoteResult.Lost:
                Report(new RaftFact.ElectionLost(_hard.Term.Next, RaftRole.PreCandidate));
                BecomeFollower(_hard.Term, NodeId.None, "a quorum would not elect it");
                break;
        }
    }

    // Vote requests are sent only after the new term and this member's own vote are fsynced. Otherwise it could win on
    // the others' votes, append entries, crash, forget the term, and win the same term again with different entries.
    private void Campaign(bool transfer)
    {
        RejectPendingReads(RefusalReason.NoLeader);
        var from = _hard.Term;
        _hard = new HardState(from.Next, _self);
        _termSince = _tick;
        _leaderHeardAt = 0;
        var candidate = new RoleState.Candidate();
        _role = candidate;
        Report(new RaftFact.TermChanged(from, _hard.Term));
        Report(new RaftFact.Campaigned(_hard.Term, transfer));
        foreach (var voter in _log.Config.AllVoters())
        {
            if (voter != _self)
            {
                SendHeld(new Message.VoteRequest(_self, voter, _hard.Term, _log.Last, transfer));
            }
        }
    }

    /// <summary>
    /// Counts the candidate's own vote and restarts the election timer. Called once its term and vote are durable and
    /// its vote requests have been sent.
    /// </summary>
    private void OnOwnVoteDurable(RoleState.Candidate candidate)
    {
        candidate.IsVoteDurable = true;
        _timer.Restart();
        candidate.Votes.TryRecord(_self, granted: true);
        CountVotes(candidate);
    }

    private void CountVotes(RoleState.Candidate candidate)
    {
        // The vote requests are released only once our own vote is durable. Until then, that vote must not count.
        if (!candidate.IsVoteDurable)
        {
            return;
        }

        // A former leader whose process has exited counts as a rejection, so the election does not wait for it.
        switch (candidate.Votes.Tally(_log.Config, _goneLeader))
        {
            case VoteResult.Won:
                BecomeLeader();
                break;
            case VoteResult.Lost:
                Report(new RaftFact.ElectionLost(_hard.Term, RaftRole.Candidate));

                // This estimates the round-trip time. Early retries are staggered by it, to avoid another split vote.
                _lostElectionTicks = (int)Math.Min(_tick - _termSince, (ulong)_options.ElectionTicks / 2);
                BecomeFollower(_hard.Term, NodeId.None, "a quorum refused its vote");
                break;
        }
    }

    private void OnPreVoteRequest(Message.PreVoteRequest request)
    {
        var (granted, because) = DecideVote(request.From, request.Term, request.Last);
        Report(new RaftFact.PreVoteCast(request.From, request.Term, granted, because));
        SendHeld(new Message.PreVoteResponse(
            _self, request.From, granted ? request.Term : _hard.Term, granted));
    }

    private void OnVoteRequest(Message.VoteRequest request)
    {
        var (granted, because) = DecideVote(request.From, request.Term, request.Last);
        Report(new RaftFact.VoteCast(request.From, request.Term, granted, because));
        if (granted)
        {
            if (_role is RoleState.PreCandidate)
            {
                BecomeFollower(_hard.Term, NodeId.None, $"votes for {request.From}");
            }

            _hard = _hard with { Vote = request.From };
            _timer.Restart();
        }

        SendHeld(new Message.VoteResponse(_self, request.From, _hard.Term, granted));
    }

    // Thesis 3.6.1: a vote goes only to a log at least as up to date as ours; thesis 3.4: one vote in each term.
    private (bool Granted, string Because) DecideVote(NodeId candidate, Term term, EntryId last)
    {
        // Only a pre-vote can name a higher term here, and our vote in that term is still free. A candidate that
        // already has our vote may ask again.
        if (term == _hard.Term && _hard.Vote != candidate)
        {
            if (_hard.Vote != NodeId.None)
            {
                return (false, $"already voted for {_hard.Vote}");
            }

            if (LeaderId != NodeId.None)
            {
                return (false, $"{LeaderId} leads this term");
            }
        }

        // If this member has lost its log, compare the candidate's log with the last entry held before the loss.
        var own = IsLogComplete ? _log.Last : _lastHeld;
        return last >= own
            ? (true, $"log {last} is up to date")
            : (false, $"log {last} is behind {own}");
    }

    private void OnPreVoteResponse(Message.PreVoteResponse response)
    {
        // A response from the former leader shows that it is running again. Stop treating it as gone, because the
        // election may depend on its vote.
        _goneLeader = response.From == _goneLeader ? NodeId.None : _goneLeader;
        if (_role is RoleState.PreCandidate candidate
            && candidate.Votes.TryRecord(response.From, response.Granted))
        {
            CountPreVotes(candidate);
        }
    }

    private void OnVoteResponse(Message.VoteResponse response)
    {
        if (_role is RoleState.Candidate candidate
            && candidate.Votes.TryRecord(response.From, response.Granted))
        {
            CountVotes(candidate);
        }
    }

    // Starts an election at once, for a leadership transfer (Raft thesis 3.10). The message has already been verified
    // to come from the leader of the current term. Unlike MayCampaign, this ignores a reported removal: stopping a
    // removed member's campaigns is not needed for safety, and here the leader asked for one.
    private void OnTimeoutNow(Message.TimeoutNow order)
    {
        if (!IsVoter)
        {
            Reject(order, "this member is not a voter");
            return;
        }

        if (!IsLogComplete)
        {
            Reject(order, "this member's log is lost");
            return;
        }

        // As in TickElection, no campaign starts while a term or vote is being written, so that a slow disk cannot
        // queue up several; see docs/raft/durability.md.
        if (_writes.DurableHardState != _hard)
        {
            Reject(order, "this member's term is not durable yet");
            return;
        }

        Campaign(transfer: true);
    }
}

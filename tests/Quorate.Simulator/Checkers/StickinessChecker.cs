using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Checks leader stickiness (Raft thesis 4.2.3): a follower that is in contact with its leader must ignore vote
/// requests. The check fails if such a follower raises its term and immediately grants a vote. That is allowed during a
/// leadership transfer, or if the follower has started a pre-vote or was notified that its leader is dead. It is also
/// allowed if the follower was sent a response with at least the new term, because the checker cannot tell which
/// message raised the term.
/// </summary>
internal sealed class StickinessChecker(int electionTicks)
{
    private readonly Dictionary<ulong, ulong> _highestAnswer = [];
    private readonly Dictionary<ulong, Term> _doubted = [];
    private (ulong Node, Term From, Term To, RaftStatus Before)? _raised;

    /// <summary>Called for each message that a member sends.</summary>
    public void Sent(Message message)
    {
        if (message is Message.VoteResponse or Message.PreVoteResponse or Message.AppendResponse
            or Message.HeartbeatResponse or Message.SnapshotResponse)
        {
            var highest = _highestAnswer.GetValueOrDefault(message.To.Value);
            _highestAnswer[message.To.Value] = Math.Max(highest, message.Term.Value);
        }
    }

    /// <summary>
    /// Called for each Raft event on a member. <paramref name="before"/> is the last status that the member published
    /// before the event.
    /// </summary>
    public void FactHappened(RaftStatus before, RaftFact fact, bool isTransfer)
    {
        var self = before.Self.Value;
        if (fact is RaftFact.VoteCast { Granted: true } vote && _raised is { } raised && raised.Node == self
            && vote.Term == raised.To && !isTransfer)
        {
            Judge(raised.Before, vote);
        }

        _raised = fact is RaftFact.TermChanged changed ? (self, changed.From, changed.To, before) : null;
        if (fact is RaftFact.LeaderReportedGone or RaftFact.PreVoteStarted)
        {
            _doubted[self] = before.HardState.Term;
        }
    }

    private void Judge(RaftStatus before, RaftFact.VoteCast vote)
    {
        var hears = before.Role == RaftRole.Follower && before.Leader != NodeId.None
            && before.TicksSinceLeader >= 0 && before.TicksSinceLeader < electionTicks - 1
            && before.HardState.Term < vote.Term;
        var isClear = _highestAnswer.GetValueOrDefault(before.Self.Value) < vote.Term.Value
            && _doubted.GetValueOrDefault(before.Self.Value) != before.HardState.Term;
        if (hears && isClear)
        {
            throw new CheckerException("Stickiness",
                $"{before.Self} heard {before.Leader} {before.TicksSinceLeader} ticks ago and votes for "
                + $"{vote.Candidate} in term {vote.Term}");
        }
    }
}

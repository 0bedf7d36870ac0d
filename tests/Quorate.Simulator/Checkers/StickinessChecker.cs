using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Thesis 4.2.3: a vote request must not raise the term of a member that is in contact with a leader. Raft events do
/// not show which message raised a term. So a vote request is blamed only if the member grants a vote right after the
/// term change, and was sent no response that could have raised its term. The check is skipped if the member had been
/// notified that its leader was dead, or had started a pre-vote.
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
    /// Called for each event from a Raft core. <paramref name="before"/> is its last published status.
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

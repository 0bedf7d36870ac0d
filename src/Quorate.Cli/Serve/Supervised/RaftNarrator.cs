using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Cli.Serve.Supervised;

/// <summary>Explains the events of one node's Raft core to someone who is learning Raft.</summary>
/// <param name="name">The node's name.</param>
internal sealed class RaftNarrator(string name)
{
    public const string Commit = "commit";

    private const string Election = "election";
    private const string Log = "log";

    // The election events that have already been explained. A node without a majority retries its pre-vote forever, so
    // repeats are suppressed until a leader is known.
    private readonly HashSet<(Type Kind, NodeId Peer, Term Term, bool Granted)> _explained = [];

    // The first log index that ExplainCommits has not reported yet. Set only while this node is the leader.
    private LogIndex? _unexplained;
    private LogIndex _firstOfTerm;

    /// <summary>Returns null for an event that is routine or repeats an earlier one.</summary>
    public TracedEvent? Explain(RaftFact fact, ClusterConfig config, Func<NodeId, string> nameOf)
    {
        if (fact is RaftFact.ElectionWon or RaftFact.LeaderFollowed)
        {
            _explained.Clear();
        }

        switch (fact)
        {
            case RaftFact.ElectionWon won:
                _unexplained = _firstOfTerm = won.Noop.Index;
                return new(
                    "leader", $"{name} wins the election and leads term {won.Term}.",
                    $"It has the votes of a majority ({Majority(config)}). Each node votes once per term, so a term "
                    + "has at most one leader.");
            case RaftFact.SteppedDown { From: RaftRole.Leader } down:
                _unexplained = null;
                return ExplainStepDown(down, nameOf);
            default:
                return ExplainElection(fact, config, nameOf) ?? ExplainReplication(fact, nameOf);
        }
    }

    /// <summary>
    /// Whether this node is the leader and has commits that <see cref="ExplainCommits"/> has not reported yet.
    /// </summary>
    public bool HasCommits(LogIndex commit) => _unexplained is { } first && commit >= first;

    /// <summary>Returns one event that explains all committed entries that have not been explained yet.</summary>
    public TracedEvent ExplainCommits(LogIndex commit, ClusterConfig config)
    {
        var first = _unexplained!.Value;
        _unexplained = commit.Next;
        return new(
            Commit, $"{name} commits {CoreText.OfEntries(first, commit)}.",
            first == _firstOfTerm
                ? "A new leader starts with an empty entry. Committing it also commits all earlier entries in its log."
                : $"A majority ({Majority(config)}) has stored {(first == commit ? "it" : "them")} on disk in the "
                    + $"leader's own term, so every future leader will have {(first == commit ? "it" : "them")} too.");
    }

    private static string Majority(ClusterConfig config) =>
        $"{(config.Voters.Length / 2) + 1} of {config.Voters.Length}";

    private static string WhyRejected(string because) =>
        because.StartsWith("log ", StringComparison.Ordinal)
            ? "The candidate's log is behind its own. This rule keeps committed entries from being lost."
            : "It has already voted in this term, perhaps for itself, or knows the term's leader. If no candidate gets "
                + "a majority, another election follows.";

    private bool IsNew(RaftFact fact, NodeId peer, Term term, bool granted = false) =>
        _explained.Add((fact.GetType(), peer, term, granted));

    private TracedEvent ExplainStepDown(RaftFact.SteppedDown down, Func<NodeId, string> nameOf) =>
        down.Because.Contains("quorum", StringComparison.Ordinal)
            ? new(
                Election, $"{name} steps down because it cannot reach a majority.",
                "A leader without a majority cannot commit anything, so it gives up after an election timeout.")
            : new(
                Election, $"{name} steps down: {CoreText.Of(down.Because, nameOf).Replace("\"", "")}.",
                "A leader becomes a follower as soon as it sees a newer term or can no longer do its job.");

    private TracedEvent? ExplainElection(RaftFact fact, ClusterConfig config, Func<NodeId, string> nameOf) =>
        fact switch
        {
            RaftFact.PreVoteStarted started when IsNew(fact, NodeId.None, started.Asked) => new(
                Election,
                started.Because switch
                {
                    ElectionCause.LeaderGone => $"{name} sees that the leader's process is gone and starts a pre-vote.",
                    ElectionCause.Start => $"{name} has just started, knows no leader and starts a pre-vote.",
                    ElectionCause.Asked => $"{name} is asked to hold an election and starts a pre-vote.",
                    _ => $"{name} hears no heartbeat for an election timeout and starts a pre-vote.",
                },
                $"It asks whether a majority ({Majority(config)}) would elect it, and keeps asking. Until then its "
                + "term stays the same, so it cannot disrupt a working leader."),
            RaftFact.PreVoteCast { Granted: false } cast when IsNew(fact, cast.Candidate, cast.Asked) => new(
                Election, $"{name} rejects the pre-vote of {nameOf(cast.Candidate)}.", WhyRejected(cast.Because)),
            RaftFact.VoteRequestIgnored ignored when IsNew(fact, ignored.Candidate, ignored.Term) => new(
                Election, $"{name} ignores the campaign of {nameOf(ignored.Candidate)}.",
                $"As far as it knows, {nameOf(ignored.Leader)} is still a working leader."),
            RaftFact.Campaigned campaign => new(
                Election, $"{name} becomes a candidate in term {campaign.Term}.",
                $"{(campaign.Transfer ? "The leader handed over to it" : "Its pre-vote succeeded")}, so it starts a "
                + "new term, votes for itself and requests the other votes."),
            RaftFact.VoteCast { Granted: true } cast => new(
                Election, $"{name} votes for {nameOf(cast.Candidate)} in term {cast.Term}.",
                "It has voted for no other node in this term, and the candidate's log is at least as up to date as "
                + "its own."),
            RaftFact.VoteCast cast => new(
                Election, $"{name} does not vote for {nameOf(cast.Candidate)} in term {cast.Term}.",
                WhyRejected(cast.Because)),
            RaftFact.ElectionLost { As: RaftRole.Candidate } lost => new(
                Election, $"{name} loses the election for term {lost.Term}.",
                "A majority rejected it. Timeouts are random, so the next election is unlikely to be a tie."),
            RaftFact.LeaderFollowed followed => new(
                "follower", $"{name} follows {nameOf(followed.Leader)} in term {followed.Term}.",
                "It received a message from the leader. Each heartbeat now resets its election timer."),
            RaftFact.TransferStarted transfer => new(
                Election, $"{name} hands leadership over to {nameOf(transfer.To)}.",
                "It brings that node's log up to date and then asks it to start an election at once."),
            _ => null,
        };

    private TracedEvent? ExplainReplication(RaftFact fact, Func<NodeId, string> nameOf) => fact switch
    {
        RaftFact.AppendRefused rejected when IsNew(fact, rejected.Leader, rejected.Previous.Term) => new(
            Log, $"{name} rejects an append because its log does not match at entry {rejected.Previous.Index}.",
            $"{nameOf(rejected.Leader)} goes back to the last entry on which they agree and sends "
            + "everything after it."),
        RaftFact.LogTruncated cut => new(
            Log, $"{name} discards {CoreText.OfEntries(cut.From, cut.To)}.",
            "The leader's log differs there and takes precedence. Only uncommitted entries are ever discarded."),
        RaftFact.SnapshotInstalled installed => new(
            Log, $"{name} installs a snapshot up to entry {installed.Last.Index}.",
            "The leader had already compacted the missing entries, so it sent its whole state instead."),
        _ => null,
    };
}

using Quorate.Cli.Serve.Supervised;
using Quorate.Node;
using Quorate.Raft;
using Shared;

namespace Quorate.Cli.Learn;

/// <summary>
/// Explains the events of the cores. It uses the live view's <see cref="RaftNarrator"/>, and adds the routine steps
/// that would flood a live timeline.
/// </summary>
internal sealed class LabNarrator(Scenario scenario, ClientRequests clients)
{
    private readonly Dictionary<RaftCore, RaftNarrator> _narrators = [];
    private readonly HashSet<(RaftCore Follower, Term Term)> _explainedLosses = [];

    /// <summary>Joins names, as in <c>n1, n2 and n3</c>.</summary>
    public static string List(IEnumerable<string> names) => names.ToArray() switch
    {
        [_, _, ..] all => $"{string.Join(", ", all[..^1])} and {all[^1]}",
        var one => string.Concat(one),
    };

    /// <summary>Whether a core that reports a commit or a transfer has just stepped down as a removed leader.</summary>
    public static bool HasRemovedItself(RaftCore core) =>
        core.Leader == NodeId.None && !core.Config.Config.Contains(core.Self);

    public static LabEvent Explain(SafetyViolation violation) => new(
        "violation", $"Safety is broken: {violation.Evidence}",
        "Raft's proof assumes that a node never forgets what it has stored on disk.", "Persisted", "went-back");

    /// <summary>Returns null for an event that needs no explanation.</summary>
    public LabEvent? Explain(SimulatedMember member, ScenarioEvent happened)
    {
        if (happened is ScenarioEvent.ChangeRejected(var reason))
        {
            return new("fault", $"{member.Id} rejects the membership change.", WhyOf(reason), "ProposeConfig", "joint");
        }

        if (happened is not ScenarioEvent.Reported(var fact))
        {
            return null;
        }

        var core = member.Running;
        switch (fact)
        {
            case RaftFact.AppendRefused or RaftFact.MessageRejected when HasLostEntries(core.Self, core.Leader):
                return _explainedLosses.Add((core, core.Term)) ? ExplainLoss(core) : null;
            case RaftFact.ProbeStarted probe when HasLostEntries(probe.Peer, core.Self):
                return null;
        }

        _narrators.TryAdd(core, new RaftNarrator($"{member.Id}"));
        var live = _narrators[core].Explain(fact, core.Config.Config, id => $"{id}");
        if (fact is RaftFact.LogTruncated && scenario.Violations.Count > 0)
        {
            live = live! with { Why = "The leader's log takes precedence. With safety broken, this can lose writes." };
        }

        if (fact is RaftFact.ElectionLost { As: RaftRole.Candidate } && !scenario.HasRandomTimeouts)
        {
            live = live! with { Why = "A majority rejected it. With seed=0 all timeouts are equal, so ties repeat." };
        }

        var (method, note) = SourceOf(fact, core);
        return (live ?? ExplainRoutine(fact, core)) is { } found
            ? new(found.Kind, found.Text, found.Why, method, note)
            : null;
    }

    private static LabEvent ExplainLoss(RaftCore core) => new(
        "fault", $"{core.Self} has lost entries that it acknowledged, so {core.Leader} cannot repair its log.",
        "A leader never sends acknowledged entries again. A real cluster rejects such a member as rolled back, and it "
        + "must rejoin as a new member. Here it stays behind until a new leader or a snapshot reaches it.",
        "PeerWentBack", "went-back");

    // Whether a follower's log ends before the last entry that it has acknowledged to the leader of its term.
    private bool HasLostEntries(NodeId followerId, NodeId leaderId) =>
        CoreOf(followerId) is { } follower && CoreOf(leaderId) is { } leader && follower.Term == leader.Term
        && leader.Status().Followers.Any(peer => peer.Id == followerId && peer.Match > follower.LastIndex);

    private RaftCore? CoreOf(NodeId id) => scenario.Members.FirstOrDefault(member => member.Id == id)?.Core;

    private TracedEvent? ExplainRoutine(RaftFact fact, RaftCore core) => fact switch
    {
        RaftFact.PreVoteStarted => new(
            "election", $"{core.Self} starts another pre-vote, and stays in term {core.Term}.",
            "Its last one found no majority. Only a successful pre-vote raises the term."),
        RaftFact.PreVoteCast { Granted: true } cast => new(
            "election", $"{core.Self} would vote for {cast.Candidate}.",
            "It hears no leader, and the other log is at least as up to date as its own. A pre-vote is no promise."),
        RaftFact.EntriesAppended { Entries: var range } => new(
            "log", $"{core.Self} appends {CoreText.OfEntries(range.First, range.Last)}{LabelOf(range, core)}.",
            core.Role is RoleState.Leader
                ? "The leader writes to its own disk while it sends to the followers."
                : "Its log matches the leader's up to there. It acknowledges only after its fsync."),
        RaftFact.CommitAdvanced commit when core.Role is RoleState.Leader => ExplainCommit(commit, core),
        RaftFact.CommitAdvanced commit when HasRemovedItself(core) => new(
            "commit", $"{core.Self} commits {CoreText.OfEntries(commit.From.Next, commit.To)}.",
            "A leader that removes itself keeps leading until a majority of the new voters has stored the change."),
        RaftFact.CommitAdvanced commit => new(
            "follower", $"{core.Self} learns that the log is committed up to entry {commit.To}.",
            "Only the leader counts copies. A follower waits to be told, and then applies the entries."),
        RaftFact.ProbeStarted probe => new(
            "log", $"{core.Self} goes back, to send {probe.Peer} everything from entry {probe.Next}.",
            "The follower lacks what was sent before. The leader probes until their logs match."),
        RaftFact.SnapshotOffered offer => new(
            "log", $"{core.Self} offers {offer.Peer} a snapshot up to entry {offer.Last.Index}.",
            "The entries that the follower needs are no longer in the leader's log."),
        RaftFact.ConfigInForce { Config: var config } => new(
            "log", $"{core.Self} now uses {Describe(config)}.",
            config.IsJoint
                ? "Until the change is finished, each decision needs a majority of the old and of the new voters."
                : "A configuration takes effect as soon as it is in the log, even before it is committed."),
        RaftFact.ProposalsDropped dropped => new(
            "log", $"{core.Self} ignores a late write from {dropped.From}.",
            "It has already seen a newer write from that node, so it treats this one as a repeat."),
        RaftFact.ReadRoundConfirmed round => new(
            "leader", $"A majority confirms that {core.Self} is still the leader.",
            $"No newer leader existed when the read began, so its commit index, {round.Index}, was current."),
        RaftFact.GaveWay way => new(
            "election", $"{core.Self} asks {way.To} to take over.", "Only its own disk is stalled."),
        _ => null,
    };

    private static TracedEvent ExplainCommit(RaftFact.CommitAdvanced commit, RaftCore core)
    {
        var status = core.Status();
        var holders = status.Followers.Where(peer => !peer.IsLearner && peer.Match >= commit.To)
            .Select(peer => peer.Id).Concat(status.Persisted >= commit.To ? [core.Self] : []).Order();
        return new(
            "commit", $"{core.Self} commits {CoreText.OfEntries(commit.From.Next, commit.To)}.",
            $"Entry {commit.To} is from its own term and is on the disks of {List(holders.Select(id => $"{id}"))}, a "
            + $"majority.{(commit.From.Next < commit.To ? " That commits all earlier entries too." : "")}");
    }

    private string LabelOf(EntryRange range, RaftCore core) =>
        range.Count == 1 && core.Log.Holds(range.Last) && clients.LabelOf(core.HeaderAt(range.Last)) is [_, ..] label
            ? $" ({label})"
            : "";

    private static string Describe(ClusterConfig config)
    {
        return (config.IsJoint
                ? $"a joint configuration of {Set(config.OutgoingVoters)} and {Set(config.Voters)}"
                : $"the voters {Set(config.Voters)}")
            + (config.Learners.IsEmpty ? "" : $" with the learners {Set(config.Learners)}");

        static string Set(ReadOnlySpan<NodeId> ids) => $"{{{string.Join(", ", ids.ToArray())}}}";
    }

    private static string WhyOf(ConfigRefusal reason) => reason switch
    {
        ConfigRefusal.NotLeader => "Only the leader can change the configuration.",
        ConfigRefusal.NotReady => "A new leader must first commit an entry of its own term.",
        ConfigRefusal.ChangeUnderWay => "The previous change is not finished. Changes happen one at a time.",
        ConfigRefusal.LastVoter => "A cluster needs at least one voter.",
        ConfigRefusal.NotALearner => "A new node must join as a learner, and catch up before it votes.",
        ConfigRefusal.StillAVoter => "A voter cannot become a learner.",
        ConfigRefusal.NotCaughtUp => "The learner has not caught up with the log yet.",
        ConfigRefusal.WouldLoseQuorum => "Too few of the new voters are connected to form a majority.",
        _ => "It is overloaded, or is handing over the leadership.",
    };

    private static (string Method, string Note) SourceOf(RaftFact fact, RaftCore core) => fact switch
    {
        RaftFact.PreVoteStarted => ("StartPreVote", "elections"),
        RaftFact.PreVoteCast or RaftFact.VoteCast => ("DecideVote", "elections"),
        RaftFact.VoteRequestIgnored => ("PassesGate", "elections"),
        RaftFact.Campaigned => ("Campaign", "elections"),
        RaftFact.ElectionLost => ("CountVotes", "elections"),
        RaftFact.ElectionWon => ("BecomeLeader", "elections"),
        RaftFact.SteppedDown => ("BecomeFollower", "elections"),
        RaftFact.LeaderFollowed => ("PassesLeaderGate", "elections"),
        RaftFact.TransferStarted => ("TransferLeadership", "elections"),
        RaftFact.GaveWay => ("CheckOwnDisk", "stalls"),
        RaftFact.EntriesAppended => ("AppendToLog", "durability"),
        RaftFact.CommitAdvanced => (core.Role is RoleState.Leader ? "RecomputeCommit" : "AdvanceCommit", "durability"),
        RaftFact.AppendRefused => ("RejectAppend", "probing"),
        RaftFact.ProbeStarted => ("StartProbe", "probing"),
        RaftFact.LogTruncated => ("TruncateFrom", "probing"),
        RaftFact.SnapshotOffered => ("OfferSnapshot", "snapshots"),
        RaftFact.SnapshotInstalled => ("SnapshotReceived", "snapshots"),
        RaftFact.ConfigInForce => ("PutInForce", "joint"),
        RaftFact.ProposalsDropped => ("HandleForwards", "forwarding"),
        RaftFact.ReadRoundConfirmed => ("ConfirmRounds", "read-index"),
        _ => ("Step", "README"),
    };
}

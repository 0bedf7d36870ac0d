using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Checks every node against Raft's invariants and the abstract model. Each change since the previous check must be a
/// sequence of steps that <see cref="AbstractRules"/> allow in the cluster's state.
/// </summary>
/// <remarks>Checks are incremental: their cost depends on the size of the change, not of the state.</remarks>
internal sealed partial class ClusterChecker(int machines, int electionTicks, HistoryChecker history)
{
    private readonly Dictionary<ulong, int> _nodeOf = [];
    private readonly NodeId[] _idOf = new NodeId[machines];
    private readonly ConfigBook _configs = new();
    private readonly HashSet<ulong> _members = [];
    private readonly NodeShadow[] _shadows = Enumerable.Range(0, machines).Select(_ => new NodeShadow()).ToArray();
    private readonly DurableLog[] _disks = Enumerable.Range(0, machines).Select(_ => new DurableLog()).ToArray();
    private readonly Dictionary<ulong, DurableLog> _lostDisks = [];
    private readonly DurableFrame?[] _underWay = new DurableFrame?[machines];
    private readonly Dictionary<EntryId, Term> _termBefore = [];
    private readonly Dictionary<EntryId, Operation?> _entries = [];
    private readonly Dictionary<ulong, (int Node, TermList Log, LogIndex Noop)> _leaders = [];
    private readonly Dictionary<(ulong Term, ulong Voter), ulong> _votes = [];
    private readonly Dictionary<(ulong Term, ulong Candidate), (EntryId Last, bool IsTransfer)> _campaigns = [];
    private readonly Dictionary<(ulong Term, ulong Candidate), HashSet<ulong>> _preVotes = [];
    private readonly Dictionary<(ulong Term, ulong Candidate), EntryId> _preVotesAsked = [];
    private readonly Dictionary<ulong, ulong> _hashes = [];
    private readonly TermList _committed = new();
    private readonly StickinessChecker _stickiness = new(electionTicks);
    private readonly EchoChecker _echoes = new();

    /// <summary>Finds the operation that a command's bytes belong to; null for none.</summary>
    public required Func<ReadOnlyMemory<byte>, Operation?> FindOperation { get; init; }

    /// <summary>The requested membership changes.</summary>
    public ChangeBook Changes { get; } = new();

    /// <summary>Checks that no lease expires early.</summary>
    public required LeaseChecker Leases { get; init; }

    /// <summary>Checks lease expiry against the time during which there was a leader.</summary>
    public required LeaseTimeChecker LeaseTimes { get; init; }

    /// <summary>Users, roles and authorization; null in workloads without them.</summary>
    public AuthChecker? Auth { get; init; }

    /// <summary>The feature level in force.</summary>
    public required FeatureBook Features { get; init; }

    /// <summary>Checks revision timestamps, retained history and prefix limits; null if unused.</summary>
    public RevisionChecker? Revisions { get; init; }

    /// <summary>The highest committed index.</summary>
    public LogIndex Committed => new((ulong)_committed.Last);

    /// <summary>The configuration of the highest committed index.</summary>
    public ClusterConfig CommittedConfig => _configs.At(_committed, _committed.Last).Config;

    /// <summary>
    /// Whether any committed configuration has included the node, even as a member that was registered but had not
    /// started.
    /// </summary>
    public bool WasMember(NodeId id) => _members.Contains(id.Value);

    /// <summary>Whether the node was a member, but is not in the latest committed configuration.</summary>
    public bool IsRemoved(NodeId id) => WasMember(id) && Roster.Of(CommittedConfig).Find(id) is null;

    /// <summary>Whether a node's log has a configuration entry at or after the given index.</summary>
    public bool HasConfigFrom(int node, LogIndex from) =>
        _configs.At(_shadows[node].Log, _shadows[node].Log.Last).Index >= from;

    /// <summary>
    /// Records the loss of a machine's data directory. The member's earlier acknowledgements still count toward a
    /// commit quorum. That is safe because it never votes again, so every later election quorum includes another node
    /// that holds the committed entries.
    /// </summary>
    public void Forget(int node)
    {
        var member = _idOf[node].Value;
        _lostDisks[member] = _disks[node].OrNewer(_lostDisks.GetValueOrDefault(member));
        _idOf[node] = NodeId.None;
        _shadows[node] = new NodeShadow();
        _disks[node] = new DurableLog();
    }

    /// <summary>The machine that runs this member; null if there is none.</summary>
    public int? MachineOf(NodeId id) =>
        _nodeOf.TryGetValue(id.Value, out var node) && _idOf[node] == id ? node : null;

    /// <summary>The machine that runs or last ran this member; null if there is none.</summary>
    public int? LastMachineOf(NodeId id) => _nodeOf.TryGetValue(id.Value, out var node) ? node : null;

    /// <summary>The machines that led a term and the next one, if a transfer of leadership began the latter.</summary>
    public (int From, int To)? FindTransfer(ulong term) =>
        _leaders.TryGetValue(term, out var from) && _leaders.TryGetValue(term + 1, out var to)
        && _campaigns.GetValueOrDefault((term + 1, _idOf[to.Node].Value)).IsTransfer ? (from.Node, to.Node) : null;

    public DurableLog DiskOf(int node) => _disks[node];

    /// <summary>Whether a machine has recovered all entries that its disk lost.</summary>
    public bool IsWhole(int node) =>
        !_lostDisks.TryGetValue(_idOf[node].Value, out var lost) || _disks[node].Last >= lost.Last;

    /// <summary>Called when a node submits a write to its disk.</summary>
    public void WriteBegins(int node, DurableFrame frame)
    {
        _underWay[node] = frame;
        if (_unconfirmed[node] is { } recovered)
        {
            (_disks[node], _unconfirmed[node]) = (recovered, null);
            NoteVote(node, recovered.HardState);
        }
    }

    /// <summary>Records an entry that is being written to a disk.</summary>
    public void EntrySeen(EntryHeader header, ReadOnlyMemory<byte> payload)
    {
        if (!_entries.ContainsKey(header.Id))
        {
            _entries[header.Id] = header.Kind == EntryKind.Command ? FindOperation(payload) : null;
            if (header.Kind == EntryKind.Command)
            {
                Features.EntrySeen(header.Id, payload);
                Auth?.EntrySeen(header.Id, payload.Span);
                Revisions?.EntrySeen(header.Id, payload.Span);
            }

            if (header.Kind == EntryKind.ConfigChange && ClusterConfig.TryRead(payload.Span, out var config))
            {
                _configs.Add(header.Id, config);
            }
        }
    }

    /// <summary>Called when a node's disk has synced the pending write.</summary>
    public void WriteEnds(int node)
    {
        _disks[node].Apply(_underWay[node]!);
        _underWay[node] = null;
        NoteVote(node, _disks[node].HardState);
    }

    /// <summary>Called for each event from a node's Raft core, after its state has changed.</summary>
    public void FactHappened(int node, RaftCore core, RaftStatus before, RaftFact fact)
    {
        _stickiness.FactHappened(before, fact, fact is RaftFact.VoteCast vote && IsTransfer(vote));
        _echoes.FactHappened(core.Self, fact);
        switch (fact)
        {
            case RaftFact.PreVoteCast { Granted: true } cast:
                CheckPreVote(node, cast);
                PreVotesFor(cast.Asked.Value, cast.Candidate.Value).Add(core.Self.Value);
                break;
            case RaftFact.Campaigned campaigned:
                Campaigned(node, core, campaigned);
                break;
            case RaftFact.ElectionWon won:
                Elected(node, core, won);
                break;
            case RaftFact.ReadRoundConfirmed confirmed:
                CheckReadQuorum(core, before, confirmed.Round);
                break;
            case RaftFact.LogTruncated or RaftFact.SnapshotInstalled:
                _shadows[node].IsTruncated = true;
                break;
        }
    }

    /// <summary>Checks a node after its node loop has run.</summary>
    public void Pumped(int node, RaftCore core)
    {
        var shadow = _shadows[node];
        var log = core.Log;
        if (shadow.HardState != core.HardState)
        {
            CheckHardState(node, shadow, core);
        }

        if (shadow.IsTruncated || shadow.Log.LastId != log.Last)
        {
            CheckLog(node, shadow, core);
        }

        if (shadow.Commit != core.CommitIndex)
        {
            CheckCommit(node, shadow, core);
        }

        shadow.HardState = core.HardState;
        shadow.Role = core.Role.Role;
    }

    /// <summary>
    /// Checks a node's log and commit index when its process crashes. The crash may interrupt an iteration of the node
    /// loop that has already sent messages.
    /// </summary>
    public void Crashed(int node, RaftCore core)
    {
        var shadow = _shadows[node];
        if (_leaders.TryGetValue(core.HardState.Term.Value, out var leader) && leader.Node == node)
        {
            CheckLog(node, shadow, core);
        }

        if (shadow.Commit != core.CommitIndex)
        {
            CheckCommit(node, shadow, core);
        }
    }

    /// <summary>The state hash of uncorrupted members at an index; null if none was observed.</summary>
    public ulong? HashAt(ulong index) => _hashes.TryGetValue(index, out var hash) ? hash : null;

    /// <summary>Checks a node after its apply loop has run.</summary>
    public void Applied(int node, ReadView view, bool mayDiffer)
    {
        var (index, hash) = (view.Applied.Index, view.Hash);
        var shadow = _shadows[node];
        if (index == shadow.Applied.Value)
        {
            return;
        }

        Demand(index > shadow.Applied.Value, "Apply", $"node {node} applied {index} behind {shadow.Applied}");
        Demand(index <= Committed.Value, "Apply", $"node {node} applied {index}; {Committed} is committed");
        Demand(index <= _disks[node].LastIndex.Value, "Apply",
            $"node {node} applied {index}; its disk holds {_disks[node]}");
        Features.Applied(node, index, view.Root.FeatureLevel);
        Auth?.Applied(node, view);
        Revisions?.Applied(node, view);
        shadow.Applied = new LogIndex(index);
        if (!mayDiffer && !_hashes.TryAdd(index, hash))
        {
            Demand(_hashes[index] == hash, "StateHash", $"node {node} has another state at {index} than others had");
        }
    }

    private void NoteVote(int node, HardState hardState)
    {
        if (hardState.Vote == NodeId.None)
        {
            return;
        }

        var key = (hardState.Term.Value, _idOf[node].Value);
        if (!_votes.TryAdd(key, hardState.Vote.Value))
        {
            Demand(_votes[key] == hardState.Vote.Value, "ElectionSafety",
                $"node {node} votes twice in term {hardState.Term}");
        }
    }

    private void CheckHardState(int node, NodeShadow shadow, RaftCore core)
    {
        var (before, after) = (shadow.HardState, core.HardState);
        Demand(after.Term >= before.Term, "Trace", $"the term of node {node} goes from {before} to {after}");
        if (after.Term == before.Term)
        {
            Demand(AbstractRules.IsFreeToVote(before.Vote.Value, after.Vote.Value), "Trace",
                $"the vote of node {node} goes from {before} to {after}");
        }

        if (after.Vote == NodeId.None || after.Vote == core.Self)
        {
            return;
        }

        Demand(_campaigns.TryGetValue((after.Term.Value, after.Vote.Value), out var campaign), "Trace",
            $"node {node} votes for {after.Vote}, which does not ask for term {after.Term}");
        var last = campaign.Last;

        // The candidate's log must be at least as up to date as the voter's log at the time of the vote. Compare it
        // with the voter's log from the previous check, which can only have grown unless it was truncated. If it was
        // truncated, skip the comparison.
        var ours = shadow.Log.LastId;
        Demand(
            shadow.IsTruncated || AbstractRules.IsUpToDate(
                last.Term.Value, (int)last.Index.Value, ours.Term.Value, (int)ours.Index.Value),
            "Trace", $"node {node} votes for a log that ends at {last}; its own ends at {ours}");
    }

    private void CheckLog(int node, NodeShadow shadow, RaftCore core)
    {
        shadow.IsTruncated = false;
        var before = shadow.Log.Copy();
        TakeLog(shadow, core.Log);
        var term = core.HardState.Term.Value;
        var isOneTerm = shadow.HardState.Term.Value == term;
        if (!isOneTerm || !AbstractRules.Holds(before.View, CommonBase(core), core.Log.Before.Term.Value))
        {
            // Skip the remaining checks if the term has changed since the previous check, or if a snapshot replaced the
            // whole log (Raft, figure 13). TakeLog has already checked the Log Matching property.
            return;
        }

        Demand(_leaders.TryGetValue(term, out var leader), "Trace",
            $"{core.Self} follows a leader of term {term}; there is none");
        if (leader.Node == node)
        {
            CheckLeaderAppends(before, shadow.Log, core);
        }
        else
        {
            Demand(AbstractRules.MayFollow(before.View, shadow.Log.View, leader.Log.View, CommonBase(core)), "Trace",
                $"the log of {core.Self} changes otherwise than by an append of term {term}: "
                + $"{before.LastId} to {shadow.Log.LastId}");
        }
    }

    private static int CommonBase(RaftCore core) => (int)core.Log.Before.Index.Value;

    private void CheckLeaderAppends(TermList before, TermList after, RaftCore core)
    {
        var term = core.HardState.Term.Value;
        var (_, log, noop) = _leaders[term];
        Demand(after.Last >= before.Last, "Trace", $"the leader {core.Self} cuts its log");
        for (var index = log.Last + 1; index <= after.Last; index++)
        {
            Demand(after.TermAt(index) == term, "Trace",
                $"the leader {core.Self} of term {term} appends an entry of term {after.TermAt(index)}");
            CheckConfigAppended(log, index, noop, core);
            log.Add(term);
        }
    }

    // Thesis 9.6: a node increments its term only after winning a pre-vote, unless the election was forced.
    private void Campaigned(int node, RaftCore core, RaftFact.Campaigned campaigned)
    {
        var term = campaigned.Term.Value;
        _campaigns[(term, core.Self.Value)] = (core.Log.Last, campaigned.Transfer);
        var granted = PreVotesFor(term, core.Self.Value);
        granted.Add(core.Self.Value);
        var (index, config) = _configs.At(core.Log, _committed, core.Log.LastIndex);
        Demand(
            config.IsVoter(core.Self)
            || (index > core.CommitIndex
                && _configs.At(core.Log, _committed, index.Previous).Config.IsVoter(core.Self)),
            "Membership", $"{core.Self} campaigns, and is no voter of {config}");
        Demand(campaigned.Transfer || ConfigBook.IsQuorum(config, id => granted.Contains(id.Value)), "PreVote",
            $"{core.Self} campaigns for term {term}; {granted.Count} would elect it, no quorum of {config}");
    }

    private void CheckPreVote(int node, RaftFact.PreVoteCast cast)
    {
        var shadow = _shadows[node];
        Demand(_preVotesAsked.TryGetValue((cast.Asked.Value, cast.Candidate.Value), out var last), "PreVote",
            $"node {node} would vote for {cast.Candidate}, which does not ask for term {cast.Asked}");
        Demand(shadow.IsTruncated || last >= shadow.Log.LastId, "PreVote",
            $"node {node} would vote for a log that ends at {last}; its own ends at {shadow.Log.LastId}");
    }

    private bool IsTransfer(RaftFact.VoteCast vote) =>
        _campaigns.TryGetValue((vote.Term.Value, vote.Candidate.Value), out var campaign) && campaign.IsTransfer;

    private HashSet<ulong> PreVotesFor(ulong term, ulong candidate)
    {
        if (!_preVotes.TryGetValue((term, candidate), out var granted))
        {
            _preVotes[(term, candidate)] = granted = [];
        }

        return granted;
    }

    private void Elected(int node, RaftCore core, RaftFact.ElectionWon won)
    {
        var term = won.Term.Value;
        var config = _configs.At(core.Log, _committed, core.Log.LastIndex).Config;
        Demand(
            ConfigBook.IsQuorum(config, id =>
                _votes.TryGetValue((term, id.Value), out var vote) && vote == core.Self.Value),
            "Trace", $"{core.Self} leads term {term} without the durable votes of a quorum of {config}");
        Demand(!_leaders.TryGetValue(term, out var other) || other.Node == node, "ElectionSafety",
            $"nodes {other.Node} and {node} both lead term {term}");

        _leaders[term] = (node, new TermList(), won.Noop.Index);
        if (core.Role.Role != RaftRole.Leader || core.HardState.Term != won.Term)
        {
            // The node won the election and lost leadership in one iteration of its loop, for example after a process
            // pause. It sent nothing as leader, so there is nothing more to check.
            return;
        }

        Demand(
            won.Noop.Index <= core.Log.LastIndex && core.Log.IdAt(won.Noop.Index) == won.Noop, "Trace",
            $"{core.Self} leads term {term}, which does not begin with an entry of its own");
        var last = _committed.LastId;
        Demand(won.Term < last.Term || core.Log.Before.Index >= last.Index || core.Log.Matches(last),
            "LeaderCompleteness", $"{core.Self} leads term {term} without the committed entry {last}");
        TakeLog(_shadows[node], core.Log);
        _leaders[term] = (node, _shadows[node].Log.Copy(), won.Noop.Index);
    }

    private void CheckCommit(int node, NodeShadow shadow, RaftCore core)
    {
        var commit = core.CommitIndex;
        Demand(commit > shadow.Commit, "Commit", $"the commit index of node {node} falls to {commit}");
        Demand(commit <= core.Log.LastIndex, "Commit", $"node {node} commits {commit}, behind its log");
        var known = LogIndex.Min(commit, Committed);
        Demand(
            known <= core.Log.Before.Index || core.Log.IdAt(known).Term.Value == _committed.TermAt((int)known.Value),
            "Commit", $"node {node} commits another entry at {known} than others did");
        if (commit > Committed)
        {
            Extend(node, shadow, core, commit);
        }

        shadow.Commit = commit;
    }

    private void Extend(int node, NodeShadow shadow, RaftCore core, LogIndex commit)
    {
        var last = core.Log.IdAt(commit);
        _configs.Learn(core.Log);
        Demand(IsHeldByQuorum(shadow.Log, last), "Commit",
            $"node {node} commits {last}, which no quorum of {_configs.At(shadow.Log, shadow.Log.Last).Config} holds");

        // A sole voter may commit its durable entries without an election, because no other node can overwrite them.
        // The LeaderCompleteness check verifies that they are kept.
        var isSoleVoter = _configs.At(shadow.Log, shadow.Log.Last) is var (at, config) && at <= Committed
            && config is { IsJoint: false, Voters: [var only] } && only == core.Self;
        Demand(isSoleVoter || TermLed(shadow, core) == last.Term.Value, "Commit",
            $"node {node} commits {last} first, and did not lead its term");
        DemandQuorumOfConfigs(shadow.Log, core, commit);
        for (var index = Committed.Next; index <= commit; index = index.Next)
        {
            var id = core.Log.IdAt(index);
            Demand(_entries.TryGetValue(id, out var operation), "Commit", $"{id} is committed and was never written");
            _committed.Add(id.Term.Value);
            NoteMembers(index);
            Features.Committed(id);
            Auth?.Committed(id);
            history.Committed(index.Value, operation);
            Revisions?.Committed(id);
            Leases.Committed(index.Value, operation);
            LeaseTimes.Committed(index.Value, operation);
        }
    }

    // Whether a quorum has the entry on disk. A leader counts the quorum with the latest configuration in its log (Raft
    // thesis 4.1), but it may have appended another one between the commit and this check. So try the configuration
    // that was in effect at the entry, and every later one.
    private bool IsHeldByQuorum(TermList log, EntryId last)
    {
        for (var upTo = log.Last; ;)
        {
            var (index, config) = _configs.At(log, upTo);
            if (ConfigBook.IsQuorum(config, voter => IsHeldBy(voter, last)))
            {
                return true;
            }

            if (index <= last.Index)
            {
                return false;
            }

            upTo = (int)index.Value - 1;
        }
    }

    private bool IsHeldBy(NodeId voter, EntryId entry) =>
        (MachineOf(voter) is { } machine && _disks[machine].Holds(entry))
        || (_lostDisks.TryGetValue(voter.Value, out var lost) && lost.Holds(entry));

    // Checks that each newly committed configuration entry is stored by a quorum of the voters that it lists. A joint
    // configuration needs both majorities. This is required even if one iteration of the node loop also appended and
    // committed the next configuration.
    private void DemandQuorumOfConfigs(TermList log, RaftCore core, LogIndex commit)
    {
        for (var (index, config) = _configs.At(log, (int)commit.Value); index > Committed;)
        {
            var id = core.Log.IdAt(index);
            Demand(
                ConfigBook.IsQuorum(config, voter => IsHeldBy(voter, id)),
                "Membership", $"{core.Self} commits {config} at {id}, which no quorum of it holds");
            (index, config) = _configs.At(log, (int)index.Value - 1);
        }
    }

    // A leader may append a configuration entry only after the previous configuration is committed (Raft thesis 4.1). A
    // later correction to the thesis adds that the leader must also have committed an entry of its own term.
    private void CheckConfigAppended(TermList log, int index, LogIndex noop, RaftCore core)
    {
        log.Add(core.HardState.Term.Value);
        var (at, config) = _configs.At(log, index);
        log.CutBehind(index - 1);
        if (at.Value != (ulong)index)
        {
            return;
        }

        var before = _configs.At(log, index - 1);
        Demand(noop <= core.CommitIndex, "Membership",
            $"{core.Self} appends {config} at {index} before its first entry, {noop}, is committed");
        Demand(before.Index <= core.CommitIndex, "Membership",
            $"{core.Self} appends {config} at {index} while {before.Config} at {before.Index} is not committed");
    }

    private void NoteMembers(LogIndex index)
    {
        var (at, config) = _configs.At(_committed, _committed.Last);
        if (at != index)
        {
            return;
        }

        foreach (var member in Roster.Of(config).Members)
        {
            _members.Add(member.Id.Value);
        }

        Changes.Committed(config);
    }

    // Records that a machine has a new member ID. An existing data directory may get a new ID only if it has not taken
    // part in Raft, so its log may hold at most the bootstrap entry. A directory that was reset is exempt.
    private void BecomesMember(int node, NodeId self, bool isTakenOver)
    {
        var shadow = _shadows[node];
        Demand(
            !isTakenOver || shadow.Log.Last == 0 || (shadow.Log.Last == 1 && shadow.HardState.Term.Value <= 1),
            "Membership", $"machine {node} becomes member {self} with a log that ends at {shadow.Log.LastId}");
        _idOf[node] = self;
        _nodeOf[self.Value] = node;
        _shadows[node] = new NodeShadow();
        _disks[node] = new DurableLog();
    }

    // The term in which the node is leader, or was at the previous check; otherwise 0. The previous check matters
    // because a leader may commit and step down in the same iteration of the node loop.
    private static ulong TermLed(NodeShadow shadow, RaftCore core) => core.Role.Role == RaftRole.Leader
        ? core.HardState.Term.Value
        : shadow.Role == RaftRole.Leader ? shadow.HardState.Term.Value : 0;

    // Updates the checker's copy of a node's log. Also checks Raft's Log Matching property: an entry has the same
    // predecessor on every node.
    private void TakeLog(NodeShadow shadow, RaftLog log)
    {
        var kept = Math.Min(shadow.Log.Last, (int)log.LastIndex.Value);
        var bound = (int)log.Before.Index.Value;
        while (kept > bound && shadow.Log.TermAt(kept) != log.IdAt(new LogIndex((ulong)kept)).Term.Value)
        {
            kept--;
        }

        shadow.Log.CutBehind(kept);
        if (bound > 0 && !shadow.Log.Holds(log.Before))
        {
            // A snapshot covers only committed entries, so rebuild that part of the log from the committed log.
            shadow.Log.CutBehind(0);
            while (shadow.Log.Last < bound)
            {
                shadow.Log.Add(_committed.TermAt(shadow.Log.Last + 1));
            }
        }

        for (var index = shadow.Log.Last + 1; index <= (int)log.LastIndex.Value; index++)
        {
            var id = log.IdAt(new LogIndex((ulong)index));
            var previous = new Term(shadow.Log.TermAt(index - 1));
            if (!_termBefore.TryAdd(id, previous))
            {
                Demand(_termBefore[id] == previous, "LogMatching",
                    $"{id} stands behind an entry of term {previous} here, and of {_termBefore[id]} elsewhere");
            }

            shadow.Log.Add(id.Term.Value);
        }
    }

    private static void Demand(
        bool condition, string checker, [InterpolatedStringHandlerArgument(nameof(condition))] Because because)
    {
        if (!condition)
        {
            throw new CheckerException(checker, because.ToString());
        }
    }
}

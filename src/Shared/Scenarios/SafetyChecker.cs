using Quorate.Raft;

namespace Shared;

/// <summary>Raft's safety properties (thesis, figure 3.2), and that of linearizable reads.</summary>
internal enum SafetyProperty
{
    ElectionSafety,
    LeaderAppendOnly,
    LogMatching,
    LeaderCompleteness,
    StateMachineSafety,
    LinearizableReads,
}

/// <summary>A safety property that does not hold, and a sentence with the evidence.</summary>
internal sealed record SafetyViolation(SafetyProperty Property, string Evidence);

/// <summary>
/// Checks the safety properties across the members of a cluster. A lying disk can break them, so a violation is
/// reported and the run can continue. Rules that only a bug in the core can break are invariants, and throw.
/// </summary>
internal sealed class SafetyChecker(Action<SafetyViolation> report)
{
    // Each term's leader, and the end of its log when it was last seen.
    private readonly Dictionary<Term, (NodeId Id, EntryId Last)> _leaders = [];

    // By index, the entry that was applied first, and the term of the member that applied it.
    private readonly List<(EntryHeader Entry, Term AppliedIn)> _committed = [default];
    private readonly Dictionary<ReadId, EntryId> _readFloors = [];
    private readonly HashSet<ProposalId> _proposals = [];

    // Log matching: an entry has the same content and predecessor in every log.
    private readonly Dictionary<EntryId, (EntryHeader Header, EntryId Before)> _entries = [];

    // The content of each configuration entry, in any log.
    private readonly Dictionary<EntryId, ClusterConfig> _configs = [];

    public void OnApply(SimulatedMember member, EntryHeader header)
    {
        Invariant.Holds(
            member.Disk.IsSynced(header), $"{member.Id} applies entry {header.Id}, which is not on its disk");
        var index = (int)header.Id.Index.Value;
        if (index < _committed.Count)
        {
            CheckCommitted(member.Id, header.Id, isSame: _committed[index].Entry == header);
            return;
        }

        Invariant.Holds(
            index == _committed.Count, $"{member.Id} applies index {index} before index {_committed.Count}");
        _committed.Add((header, member.Running.Term));
        if (header.Proposal != ProposalId.None && !_proposals.Add(header.Proposal))
        {
            report(new(SafetyProperty.StateMachineSafety, $"{member.Id} applies a write twice, now at index {index}."));
        }
    }

    public void OnInstall(SimulatedMember member, SnapshotMetadata snapshot) => CheckCommitted(
        member.Id, snapshot.Last, isSame: _committed[(int)snapshot.Last.Index.Value].Entry.Id == snapshot.Last);

    /// <summary>
    /// Checks that a leader accepts a membership change only after the previous configuration and an entry of its own
    /// term are committed, so that changes happen one at a time.
    /// </summary>
    public void OnChange(RaftCore core, ConfigOutcome outcome)
    {
        if (outcome.Refused is not null)
        {
            return;
        }

        var before = core.ConfigAt(outcome.Entry.Index.Previous);
        Invariant.Holds(
            !before.Config.IsJoint && before.Index <= core.CommitIndex,
            $"configuration change {outcome.Entry} starts before the one at index {before.Index} has finished");
        Invariant.Holds(
            core.Term == core.Log.IdAt(core.CommitIndex).Term,
            $"configuration change {outcome.Entry} starts before an entry of term {core.Term} is committed");
    }

    public void OnReadAsked(ReadId id) => _readFloors[id] = _committed[^1].Entry.Id;

    public void OnReadAnswered(SimulatedMember member, ReadAnswer answer)
    {
        Invariant.Holds(_readFloors.Remove(answer.Id, out var floor), $"read {answer.Id} gets a second response");
        var core = member.Running;
        var isStale = answer.Index < floor.Index || (floor.Index <= core.Commit && Lacks(core, floor));
        if (answer.Refused is null && isStale)
        {
            report(new(
                SafetyProperty.LinearizableReads,
                $"A read at {member.Id} misses {Name(floor)}, which was committed before the read began."));
        }
    }

    public void CheckLog(RaftCore core)
    {
        var before = core.Log.Before;
        for (var index = core.Log.First; index <= core.Log.LastIndex; index = index.Next)
        {
            var header = core.Log.HeaderAt(index);
            if (!_entries.TryAdd(header.Id, (header, before)) && _entries[header.Id] != (header, before))
            {
                ReportMismatch(core.Self, header.Id);
            }

            if (index <= core.CommitIndex && (int)index.Value < _committed.Count)
            {
                CheckCommitted(core.Self, header.Id, isSame: _committed[(int)index.Value].Entry == header);
            }

            before = header.Id;
        }

        foreach (var config in core.Log.Configs.Where(config => config.Index > core.Log.Before.Index))
        {
            var id = core.Log.IdAt(config.Index);
            if (!_configs.TryAdd(id, config.Config) && !_configs[id].Equals(config.Config))
            {
                ReportMismatch(core.Self, id);
            }
        }
    }

    public void CheckLeader(RaftCore core)
    {
        if (core.Role is not RoleState.Leader)
        {
            return;
        }

        var (self, term) = (core.Self, core.Term);
        if (!_leaders.TryGetValue(term, out var known))
        {
            // A candidate whose votes were delayed can win a term that is already over. It need not have what later
            // terms committed.
            var last = _committed.FindLast(one => one.AppliedIn <= term).Entry.Id;
            if (Lacks(core, last))
            {
                report(new(
                    SafetyProperty.LeaderCompleteness, $"{self} leads term {term} without committed {Name(last)}."));
            }
        }
        else if (known.Id != self)
        {
            report(new(SafetyProperty.ElectionSafety, $"Both {known.Id} and {self} were elected in term {term}."));
        }
        else if (Lacks(core, known.Last))
        {
            report(new(SafetyProperty.LeaderAppendOnly, $"{self} leads term {term} but lost {Name(known.Last)}."));
        }

        _leaders[term] = (self, core.Last);
    }

    private static bool Lacks(RaftCore core, EntryId id) => id.Index >= core.Log.Before.Index && !core.Log.Matches(id);

    private static string Name(EntryId id) => $"entry {id.Index} of term {id.Term}";

    private void ReportMismatch(NodeId member, EntryId id) => report(new(
        SafetyProperty.LogMatching, $"{member} and another log both have {Name(id)}, but they differ up to there."));

    private void CheckCommitted(NodeId member, EntryId id, bool isSame)
    {
        if (!isSame)
        {
            var other = _committed[(int)id.Index.Value].Entry.Id;
            report(new(
                SafetyProperty.StateMachineSafety,
                $"{member} commits {Name(id)}, but a different entry of term {other.Term} was applied at that index."));
        }
    }
}

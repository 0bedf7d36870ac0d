namespace Quorate.Raft;

/// <summary>
/// The invariants of a core's state and of its transitions. Cheap ones are also asserted where they could break; tests
/// and the simulator check all of them after every step.
/// </summary>
internal static class RaftInvariants
{
    /// <summary>
    /// Part of a Raft core's state, captured before and after a step so that the two can be compared.
    /// </summary>
    public readonly record struct Mark(
        HardState HardState, LogIndex Commit, LogIndex Applied, RaftRole Role, EntryId Last, WriteId Acknowledged);

    /// <summary>Captures the current state for a later comparison.</summary>
    public static Mark MarkOf(RaftCore core) => new(
        core.HardState, core.CommitIndex, core.AppliedIndex, core.Role.Role, core.Log.Last, core.Writes.Acknowledged);

    /// <summary>Checks the invariants of a state.</summary>
    public static void Check(RaftCore core)
    {
        var log = core.Log;
        var writes = core.Writes;
        Invariant.Holds(
            core.AppliedIndex <= core.HandedToApply,
            $"applied index {core.AppliedIndex} is beyond the last index released for apply, {core.HandedToApply}");
        Invariant.Holds(
            core.HandedToApply <= core.CommitIndex,
            $"index {core.HandedToApply} is released for apply, but the commit index is {core.CommitIndex}");
        Invariant.Holds(
            core.CommitIndex <= log.LastIndex,
            $"commit index {core.CommitIndex} is beyond the last log index {log.LastIndex}");
        Invariant.Holds(
            log.Before.Index <= core.CommitIndex,
            $"the log is trimmed up to {log.Before}, but the commit index is {core.CommitIndex}");
        Invariant.Holds(
            log.Last.Term <= core.HardState.Term,
            $"entry {log.Last} is newer than the current term {core.HardState.Term}");
        Invariant.Holds(
            writes.Persisted <= log.LastIndex,
            $"durable index {writes.Persisted} is beyond the last log index {log.LastIndex}");
        Invariant.Holds(
            writes.Handed <= log.LastIndex,
            $"index {writes.Handed} is submitted to the disk, but the log ends at {log.LastIndex}");
        Invariant.Holds(
            writes.DurableHardState.Term <= core.HardState.Term,
            $"durable term {writes.DurableHardState.Term} is newer than the current term {core.HardState.Term}");
        Invariant.Holds(
            log.Configs[^1].Index <= log.LastIndex,
            $"the configuration at index {log.Configs[^1].Index} is beyond the last log index {log.LastIndex}");
        switch (core.Role)
        {
            case RoleState.Leader leader:
                CheckLeader(core, leader);
                break;
            case RoleState.Follower follower:
                Invariant.Holds(
                    follower.Matched <= log.LastIndex,
                    $"match index {follower.Matched} is beyond the last log index {log.LastIndex}");
                break;
            default:
                Invariant.Holds(
                    core.Role is RoleState.PreCandidate || core.HardState.Vote == core.Self,
                    $"candidate {core.Self} has voted for {core.HardState.Vote}");
                break;
        }
    }

    /// <summary>Checks the invariants that relate a Raft core's state before a step to its state after it.</summary>
    public static void CheckStep(Mark before, Mark after)
    {
        Invariant.Holds(
            after.HardState.Term >= before.HardState.Term,
            $"the term fell from {before.HardState.Term} to {after.HardState.Term}");
        Invariant.Holds(
            after.HardState.Term > before.HardState.Term || before.HardState.Vote == NodeId.None
            || before.HardState.Vote == after.HardState.Vote,
            $"the vote in term {after.HardState.Term} changed from {before.HardState.Vote} to {after.HardState.Vote}");
        Invariant.Holds(after.Commit >= before.Commit, $"the commit index fell from {before.Commit} to {after.Commit}");
        Invariant.Holds(
            after.Applied >= before.Applied, $"the applied index fell from {before.Applied} to {after.Applied}");
        Invariant.Holds(
            after.Acknowledged >= before.Acknowledged,
            $"the last acknowledged write fell from {before.Acknowledged} to {after.Acknowledged}");
        Invariant.Holds(
            before.Role != RaftRole.Leader || after.Role != RaftRole.Leader
            || before.HardState.Term != after.HardState.Term || after.Last >= before.Last,
            $"the leader truncated its log from {before.Last} to {after.Last}");
    }

    // Checks that at most one membership change is uncommitted. This applies only after the leader has committed an
    // entry of its own term, because only then does it know the outcome of all earlier changes.
    private static void CheckChange(RaftCore core, RoleState.Leader leader)
    {
        if (core.CommitIndex < leader.Noop)
        {
            return;
        }

        var uncommitted = 0;
        foreach (var config in core.Log.Configs)
        {
            uncommitted += config.Index > core.CommitIndex ? 1 : 0;
        }

        Invariant.Holds(uncommitted <= 1, $"{uncommitted} configuration changes are uncommitted at the same time");
    }

    private static void CheckLeader(RaftCore core, RoleState.Leader leader)
    {
        CheckChange(core, leader);
        Invariant.Holds(core.HardState.Vote == core.Self, $"leader {core.Self} has voted for {core.HardState.Vote}");
        Invariant.Holds(
            core.Writes.DurableHardState == core.HardState,
            $"the leader has term and vote {core.HardState}, but only {core.Writes.DurableHardState} is durable");
        foreach (var peer in leader.Peers.Peers)
        {
            Invariant.Holds(
                peer.Match < peer.Next, $"{peer.Id} has match index {peer.Match}, but its next index is {peer.Next}");
            Invariant.Holds(
                peer.Next <= core.Log.LastIndex.Next,
                $"{peer.Id} has next index {peer.Next}, but the log ends at {core.Log.LastIndex}");
            Invariant.Holds(
                peer.State == ProgressState.Replicate || peer.Inflights.Count == 0,
                $"{peer.Id} has {peer.Inflights.Count} appends in flight in state {peer.State}");
            Invariant.Holds(
                peer.EchoedRound <= leader.Reads.Round,
                $"{peer.Id} has confirmed read round {peer.EchoedRound}, but the latest is {leader.Reads.Round}");
        }
    }
}

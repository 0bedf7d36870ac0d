namespace Quorate.Raft;

/// <summary>A member's current role.</summary>
public enum RaftRole : byte
{
    /// <summary>Follows a leader, or waits for one.</summary>
    Follower,

    /// <summary>Runs a pre-vote to find out whether it would be elected.</summary>
    PreCandidate,

    /// <summary>Asks for votes.</summary>
    Candidate,

    /// <summary>Leads the current term.</summary>
    Leader,
}

/// <summary>How the leader treats a follower.</summary>
public enum ProgressState : byte
{
    /// <summary>Searches for the last matching entry, one append at a time.</summary>
    Probe,

    /// <summary>Sends appends without waiting for each acknowledgement.</summary>
    Replicate,

    /// <summary>The leader waits until the follower has received a snapshot.</summary>
    Snapshot,
}

/// <summary>One follower as its leader sees it.</summary>
/// <param name="Id">The follower.</param>
/// <param name="Match">The highest index that is durable on the follower and matches the leader's log.</param>
/// <param name="Next">The next index to send.</param>
/// <param name="State">The replication state.</param>
/// <param name="IsLearner">Whether it is a non-voting member.</param>
/// <param name="TicksSinceContact">Ticks since its last message in this term; -1 if there was none.</param>
/// <param name="LagBytes">Bytes of our log that it is not known to hold.</param>
public readonly record struct FollowerStatus(
    NodeId Id, LogIndex Match, LogIndex Next, ProgressState State, bool IsLearner, int TicksSinceContact, long LagBytes)
{
    /// <summary>Formats the id, match index, next index and state, as in <c>n2 40→43 replicate</c>.</summary>
    public override string ToString() => $"{Id} {Match}→{Next} {State.ToString().ToLowerInvariant()}";
}

/// <summary>An immutable view of a core, for status, dashboard and tests.</summary>
public sealed record RaftStatus
{
    /// <summary>This member.</summary>
    public required NodeId Self { get; init; }

    /// <summary>This member's role.</summary>
    public required RaftRole Role { get; init; }

    /// <summary>Term and vote.</summary>
    public required HardState HardState { get; init; }

    /// <summary>The leader that this member knows of in this term, or none.</summary>
    public required NodeId Leader { get; init; }

    /// <summary>First index in the log.</summary>
    public required LogIndex First { get; init; }

    /// <summary>Last entry of the log.</summary>
    public required EntryId Last { get; init; }

    /// <summary>Highest index durable on this disk.</summary>
    public required LogIndex Persisted { get; init; }

    /// <summary>The highest index known to be committed.</summary>
    public required LogIndex Commit { get; init; }

    /// <summary>Highest index applied.</summary>
    public required LogIndex Applied { get; init; }

    /// <summary>The current configuration.</summary>
    public required ClusterConfig Config { get; init; }

    /// <summary>The log index of the current configuration.</summary>
    public required LogIndex ConfigIndex { get; init; }

    /// <summary>The target of the leadership transfer in progress, or none.</summary>
    public NodeId TransferTarget { get; init; }

    /// <summary>Whether a change of the configuration is not finished.</summary>
    public bool IsChanging => Config.IsJoint || ConfigIndex > Commit;

    /// <summary>
    /// Ticks since this member last heard from a leader, which bounds how stale its state may be. It is 0 on the
    /// leader, and -1 if there has been no contact since startup. A leader that has stepped down counts from its last
    /// contact with a quorum.
    /// </summary>
    public required int TicksSinceLeader { get; init; }

    /// <summary>Ticks since this member entered its term, or since startup if that is later.</summary>
    public long TicksInTerm { get; init; }

    /// <summary>
    /// Ticks until this member starts an election unless it hears from a leader; null if its election timer is not
    /// running.
    /// </summary>
    public int? TicksToElection { get; init; }

    /// <summary>On a (pre-)candidate: how many voters have said yes; else 0.</summary>
    public int VotesGranted { get; init; }

    /// <summary>On a leader: its followers, sorted by id.</summary>
    public IReadOnlyList<FollowerStatus> Followers { get; init; } = [];

    /// <summary>
    /// For example, <c>n1 leader t3 log=1..42@3 commit=40 applied=40 {n2 40→43 replicate, n3 0→43 probe}</c>.
    /// </summary>
    public override string ToString()
    {
        var text = $"{Self} {NameOf(Role)} t{HardState.Term} log={First}..{Last} commit={Commit} applied={Applied}";
        return Followers.Count > 0 ? $"{text} {{{string.Join(", ", Followers)}}}" : text;
    }

    internal static string NameOf(RaftRole role) => role switch
    {
        RaftRole.PreCandidate => "pre-candidate",
        RaftRole.Candidate => "candidate",
        RaftRole.Leader => "leader",
        _ => "follower",
    };
}

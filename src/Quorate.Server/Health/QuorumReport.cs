using Quorate.Client.Admin;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server;

/// <summary>Whether a cluster has a quorum, and which members are down or stalled.</summary>
internal sealed class QuorumReport
{
    private readonly List<NodeReport> _members;
    private readonly IReadOnlyList<StalledMemberStatus> _reported;
    private readonly bool _isLeaderUnreachable;
    private readonly bool _isStalled;

    /// <param name="members">One report for each member.</param>
    public QuorumReport(IReadOnlyList<NodeReport> members)
    {
        _members = [.. members];
        var leader = members.Where(member => member.Status?.Role == "leader").MaxBy(member => member.Status!.Term)
            ?? members.FirstOrDefault(member => member.IsLeaderIndirectly);
        Leader = leader?.Name;
        _isLeaderUnreachable = leader is { Status: null };
        var witness = leader?.Status ?? members.Select(member => member.Status)
            .FirstOrDefault(status => leader is not null && status?.Leader?.Name == leader.Name);
        _reported = witness?.Stalled ?? [];

        var voters = _members.FindAll(static member => !member.Member!.IsLearner);
        var config = new ClusterConfig(voters.Select(IdOf));
        var health = ClusterHealth.Of(config, IdOf(leader), [.. members.Where(IsUp).Select(FactsOf)]);
        Voters = voters.Count;
        Up = health.Working.Count(config.IsVoter);
        _isStalled = health.Stalls.BlocksQuorum && voters.Count(IsUp) >= Needed;
        Down = [.. members.Where(member => !IsUp(member) && !member.IsUnstarted).Select(member => member.Name)];
        Stalled = [.. health.Stalls.Members.Select(Describe)];
        BrokenLinks = [.. health.BrokenLinks.Select(pair => $"{NameOf(pair.Item1)} and {NameOf(pair.Item2)}")];
    }

    public string? Leader { get; }

    public int Voters { get; }

    public int Needed => (Voters / 2) + 1;

    /// <summary>The number of voters that are up and not stalled.</summary>
    public int Up { get; }

    /// <summary>The names of the voters and learners that are down.</summary>
    public IReadOnlyList<string> Down { get; }

    /// <summary>The members that are up, but do not keep up with the log.</summary>
    public IReadOnlyList<StalledMemberStatus> Stalled { get; }

    /// <summary>The pairs of members that reach the leader but not each other, as in "n2 and n3".</summary>
    public IReadOnlyList<string> BrokenLinks { get; }

    /// <summary>Whether any member is down or stalled.</summary>
    public bool IsDegraded => Down.Count + Stalled.Count > 0;

    // If we cannot reach the leader but a follower still reports it, assume that there is a quorum. A leader without a
    // quorum would have stepped down.
    public bool HasQuorum => Leader is not null && !_isStalled && (Up >= Needed || _isLeaderUnreachable);

    /// <summary>The machine-readable state.</summary>
    public string State => HasQuorum ? "ok" : _isStalled ? "stalled" : Up >= Needed ? "no-leader" : "lost";

    /// <summary>A summary for the user. It contains the names of members, which may need escaping.</summary>
    public string Verdict
    {
        get
        {
            var title = !HasQuorum ? (_isStalled ? "Quorum stalled" : Up >= Needed ? "No leader" : "Quorum lost")
                : Up == Needed && Up < Voters && !_isLeaderUnreachable ? "Quorum at risk"
                : "Quorum OK";
            var voters = Voters == 1 ? "1 voter" : $"{Voters} voters";
            var count = $"{Up} of {voters} {(Up == 1 || Voters == 1 ? "is" : "are")} up ({Needed} needed)";
            var leader = HasQuorum ? $"; the leader is {Leader}" : "";
            var down = Down.Count == 0 ? ""
                : $"; {(_isLeaderUnreachable ? "down or not reachable from here" : "down")}: {string.Join(", ", Down)}";
            var stalled = string.Concat(Stalled.Select(one => $" {one.Name} {one.Description}."));
            return $"{title}: {count}{leader}{down}.{stalled}";
        }
    }

    // If the cluster has a leader, a member that reports no leader is partitioned, so it counts as down. So does one
    // without its files, which no longer votes, and one with an identity conflict.
    private bool IsUp(NodeReport member) => member.IsAliveIndirectly
        || (member.Status is { FilesMissing: false, IdentityConflict: false } status
            && (Leader is null || !string.IsNullOrEmpty(status.Leader?.Name)));

    // Any distinct ids will do, so they are the positions in the list.
    private NodeId IdOf(NodeReport? member) => new((ulong)(_members.FindIndex(one => one == member) + 1));

    private string NameOf(NodeId id) => _members[(int)id.Value - 1].Name;

    private StalledMemberStatus? FindReported(string name) => _reported.FirstOrDefault(one => one.Name == name);

    private MemberFacts FactsOf(NodeReport member) => new(IdOf(member))
    {
        CannotStore = member.Status is { NoSpace: true, Leader.Name: [_, ..] },
        Progress = FindReported(member.Name) switch
        {
            null => null,
            { Cause: var text } when Enum.TryParse(text, ignoreCase: true, out StallCause cause) => cause,
            _ => StallCause.Behind,
        },
        Connected = member is { Member.IsLearner: false, Status.Connected: [_, ..] names }
            ? [.. _members.Where(other => names.Contains(other.Name)).Select(IdOf)]
            : null,
    };

    private StalledMemberStatus Describe(StalledMember member) => FindReported(NameOf(member.Id))
        ?? new() { Name = NameOf(member.Id), Cause = "disk", Description = member.Description };
}

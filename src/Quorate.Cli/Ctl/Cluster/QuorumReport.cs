using Quorate.Cli.Text;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>Whether a cluster has a quorum, and which members are down or stalled.</summary>
internal sealed class QuorumReport
{
    private readonly bool _isLeaderUnreachable;
    private readonly int _stalledVoters;

    /// <param name="members">One report for each member.</param>
    public QuorumReport(IReadOnlyList<NodeReport> members)
    {
        var leader = members.Where(member => member.Status?.Role == "leader").MaxBy(member => member.Status!.Term)
            ?? members.FirstOrDefault(member => member.IsLeaderIndirectly);
        var voters = members.Where(member => !member.Member!.IsLearner).ToArray();
        (Leader, _isLeaderUnreachable) = (leader?.Name, leader is { Status: null });
        var witness = leader?.Status ?? members.Select(member => member.Status)
            .FirstOrDefault(status => leader is not null && status?.Leader?.Name == leader.Name);
        Stalled = [.. witness?.Stalled.Where(one => members.Any(m => m.Name == one.Name && IsUp(m))) ?? []];
        _stalledVoters = voters.Count(voter => Stalled.Any(one => one.Name == voter.Name && one.Cause != "forwarding"));
        (Voters, Up) = (voters.Length, voters.Count(IsUp) - _stalledVoters);
        Down = [.. members.Where(member => !IsUp(member) && !member.IsUnstarted).Select(member => member.Name)];

        // If the cluster has a leader, a member that reports no leader is partitioned, so it counts as down. So does
        // one without its files, which no longer votes.
        bool IsUp(NodeReport member) => member.IsAliveIndirectly
            || (member.Status is { FilesMissing: false } status
                && (leader is null || !string.IsNullOrEmpty(status.Leader?.Name)));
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

    /// <summary>Whether any member is down or stalled.</summary>
    public bool IsDegraded => Down.Count + Stalled.Count > 0;

    // If we cannot reach the leader but a follower still reports it, assume that there is a quorum. A leader without a
    // quorum would have stepped down.
    public bool HasQuorum => Leader is not null && (Up >= Needed || (_isLeaderUnreachable && !IsStalled));

    /// <summary>The machine-readable state.</summary>
    public string State => HasQuorum ? "ok" : IsStalled ? "stalled" : Up >= Needed ? "no-leader" : "lost";

    /// <summary>A one-line summary for the user.</summary>
    public string Verdict
    {
        get
        {
            var title = !HasQuorum ? (IsStalled ? "Quorum stalled" : Up >= Needed ? "No leader" : "Quorum lost")
                : Up == Needed && Up < Voters && !_isLeaderUnreachable ? "Quorum at risk"
                : "Quorum OK";
            var count = $"{Up} of {Plural.Of(Voters, "voter")} {(Up == 1 ? "is" : "are")} up ({Needed} needed)";
            var leader = HasQuorum ? $"; the leader is {Leader}" : "";
            var down = Down.Count == 0 ? ""
                : $"; {(_isLeaderUnreachable ? "down or not reachable from here" : "down")}: {string.Join(", ", Down)}";
            var stalled = string.Concat(Stalled.Select(one => $" {one.Name} {one.Description}."));
            return TerminalText.Escape($"{title}: {count}{leader}{down}.{stalled}");
        }
    }

    private bool IsStalled => Up < Needed && Up + _stalledVoters >= Needed;
}

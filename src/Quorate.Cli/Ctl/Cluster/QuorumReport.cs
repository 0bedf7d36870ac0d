using Quorate.Cli.Common;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>Whether a cluster has a quorum, and which members are down.</summary>
internal sealed class QuorumReport
{
    private readonly bool _isLeaderUnreachable;

    /// <param name="members">One report for each member.</param>
    public QuorumReport(IReadOnlyList<NodeReport> members)
    {
        var leader = members.Where(member => member.Status?.Role == "leader").MaxBy(member => member.Status!.Term)
            ?? members.FirstOrDefault(member => member.IsLeaderIndirectly);
        var voters = members.Where(member => !member.Member!.IsLearner).ToArray();
        (Leader, _isLeaderUnreachable) = (leader?.Name, leader is { Status: null });
        (Voters, Up) = (voters.Length, voters.Count(IsUp));
        Down = [.. members.Where(member => !IsUp(member) && !member.IsUnstarted).Select(member => member.Name)];

        // If the cluster has a leader, a member that reports no leader is partitioned, so it counts as down.
        bool IsUp(NodeReport member) => member.IsAliveIndirectly
            || (member.Status is { } status && (leader is null || !string.IsNullOrEmpty(status.Leader?.Name)));
    }

    public string? Leader { get; }

    public int Voters { get; }

    public int Needed => (Voters / 2) + 1;

    /// <summary>The number of voters that are up.</summary>
    public int Up { get; }

    /// <summary>The names of the voters and learners that are down.</summary>
    public IReadOnlyList<string> Down { get; }

    // If we cannot reach the leader but a follower still reports it, assume that there is a quorum. A leader without a
    // quorum would have stepped down.
    public bool HasQuorum => Leader is not null && (Up >= Needed || _isLeaderUnreachable);

    /// <summary>The machine-readable state.</summary>
    public string State => HasQuorum ? "ok" : Up >= Needed ? "no-leader" : "lost";

    /// <summary>A one-line summary for the user.</summary>
    public string Verdict
    {
        get
        {
            var title = !HasQuorum ? (Up >= Needed ? "No leader" : "Quorum lost")
                : Up == Needed && Up < Voters && !_isLeaderUnreachable ? "Quorum at risk"
                : "Quorum OK";
            var count = $"{Up} of {Plural.Of(Voters, "voter")} {(Up == 1 ? "is" : "are")} up ({Needed} needed)";
            var leader = HasQuorum ? $"; the leader is {Leader}" : "";
            var down = Down.Count == 0 ? ""
                : $"; {(_isLeaderUnreachable ? "down or not reachable from here" : "down")}: {string.Join(", ", Down)}";
            return TerminalText.Escape($"{title}: {count}{leader}{down}.");
        }
    }
}

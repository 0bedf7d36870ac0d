using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Wipes a voter's disk once or twice per run, if the other voters form a quorum. Until the wiped member is replaced,
/// the simulated administrator makes no other membership change, because Raft cannot recover from a lost quorum.
/// </summary>
internal sealed class DiskLoss(SimCluster cluster, SimRandom random)
{
    // Long enough for all earlier membership requests to complete or leave the network.
    private const long QuietUs = 10_000_000;
    private const int TriesMax = 10;
    private long _askedUs = -QuietUs;
    private int _tries;

    /// <summary>
    /// True from shortly before a member's disk is wiped until that member is removed from the cluster.
    /// </summary>
    public bool IsUnderWay { get; private set; }

    /// <summary>Schedules a disk wipe at a random time, if the seed enables this fault.</summary>
    public void Begin()
    {
        IsUnderWay = false;
        _tries = 0;
        if (cluster.Plan.Has(FaultKind.VoterWiped))
        {
            cluster.Events.After(random.Between(1_000_000L, 30_000_000L), Wait);
        }
    }

    /// <summary>Records the time of a membership request.</summary>
    public void Asked() => _askedUs = cluster.Events.Now;

    /// <summary>
    /// Whether this kind of membership change may be requested now. During a disk loss, only a replacement is allowed.
    /// </summary>
    public bool MayChange(FaultKind deed) => !IsUnderWay
        || (deed == FaultKind.MemberReplaced && FindLost() is not null);

    /// <summary>A member whose directory is gone, or null.</summary>
    public NodeId? FindLost()
    {
        foreach (var member in Roster.Of(cluster.Checker.CommittedConfig).Members)
        {
            if (!member.IsAnnounced && !(cluster.Checker.MachineOf(member.Id) is { } at && HasDirectory(at)))
            {
                return member.Id;
            }
        }

        return null;
    }

    private bool HasDirectory(int machine) => cluster.Nodes[machine] is { IsWiped: false, IsForeign: false };

    private void Wait()
    {
        if (!cluster.IsFaulty)
        {
            IsUnderWay = false;
        }
        else if (!IsUnderWay)
        {
            IsUnderWay = true;
            cluster.Events.After(QuietUs, Wait);
        }
        else if (FindLost() is null && IsQuiet() && DrawVictim() is { } victim)
        {
            victim.Wipe();
            cluster.Events.After(2 * cluster.Plan.ElectionTimeoutUs, WaitForEnd);
        }
        else if (++_tries < TriesMax)
        {
            cluster.Events.After(cluster.Plan.ElectionTimeoutUs, Wait);
        }
        else
        {
            Begin();
        }
    }

    private void WaitForEnd()
    {
        if (!cluster.IsFaulty || FindLost() is null)
        {
            Begin();
        }
        else
        {
            cluster.Events.After(cluster.Plan.ElectionTimeoutUs, WaitForEnd);
        }
    }

    private bool IsQuiet() =>
        cluster.Events.Now - _askedUs >= QuietUs && !cluster.Checker.CommittedConfig.IsJoint
        && VoterMachines().All(node => node is { IsUp: true } && !node.Member!.Core.IsChanging
            && cluster.KnowsMembers(node.Member) && IsWhereItIsSaidToBe(node));

    // Whether the committed configuration lists the node's current URL. After a node changes its address, only one peer
    // knows the new URL until it is committed. That peer's disk must not be wiped in the meantime.
    private bool IsWhereItIsSaidToBe(SimNode node) =>
        Roster.Of(cluster.Checker.CommittedConfig).Find(node.Member!.Self)!.PeerUrls.Contains(node.Url);

    private SimNode? DrawVictim()
    {
        var config = cluster.Checker.CommittedConfig;
        var roster = Roster.Of(config);
        var victims = VoterMachines()
            .Where(node => node.Url == SimNode.UrlOf(node.Number)
                && roster.Find(node.Member!.Self)!.Directory != UInt128.Zero)
            .ToArray();
        return config.Voters.Length >= 3 && victims.Length > 0 ? random.Pick(victims) : null;
    }

    private IEnumerable<SimNode> VoterMachines() => cluster.Checker.CommittedConfig.Voters.ToArray()
        .Select(id => cluster.Nodes[cluster.Checker.MachineOf(id)!.Value]);
}

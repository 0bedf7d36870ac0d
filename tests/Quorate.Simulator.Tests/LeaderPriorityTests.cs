using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator.Tests;

/// <summary>Leader priorities under faults, with a steady trickle of writes. Times are in election timeouts.</summary>
public sealed class LeaderPriorityTests : IDisposable, IProposalWaiter
{
    private const ulong DistantSeed = 5;

    private SimCluster _cluster = null!;

    public static TheoryData<ulong> Seeds => [1];

    public static IEnumerable<object[]> MoreSeeds => SeededTheories.Of<LeaderPriorityTests>(2, DistantSeed);

    [Theory]
    [MemberData(nameof(MoreSeeds))]
    [Trait("Tier", "Nightly")]
    public void Theory_holds_with_more_seeds(string theory, ulong seed) => SeededTheories.Run(this, theory, seed);

    private SimNode Best => _cluster.Nodes[0];

    private SimNode Second => _cluster.Nodes[1];

    private SimNode Plain => _cluster.Nodes[2];

    private SimNode? Leader => _cluster.Nodes.Where(static node => node.IsUp && node.Member!.Core.Leader == IdOf(node))
        .MaxBy(static node => node.Member!.Core.Term.Value);

    private long ElectionUs => _cluster.Plan.ElectionTimeoutUs;

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Leadership_follows_the_priorities_through_an_outage_and_then_stays(ulong seed)
    {
        Start(seed);

        _cluster.Network.SetCuts((from, to) => (from == Best.Host) != (to == Best.Host));
        AssertLeads(Second, within: 25);
        _cluster.Network.SetCuts(static (_, _) => false);

        AssertNoElection(during: 9);
        AssertLeads(Best, within: 40);
        AssertNoElection(during: 40);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Transfer_by_an_operator_stands_for_300_election_timeouts(ulong seed)
    {
        Start(seed);

        Enter(Best, member => member.TransferLeadership(IdOf(Plain), static _ => { }));

        AssertLeads(Plain, within: 2);
        AssertNoElection(during: 280);
        AssertLeads(Best, within: 40);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Stopping_leader_hands_over_to_the_next_priority_and_leads_again_only_after_its_restart(ulong seed)
    {
        Start(seed);
        AssertNoElection(during: 25);

        Enter(Best, static member => member.AnnounceStop());
        Enter(Best, static member => member.TransferLeadership(NodeId.None, static _ => { }));

        AssertLeads(Second, within: 2);
        AssertNoElection(during: 30);
        Restart(Best);
        AssertLeads(Best, within: 25);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Member_with_a_stalled_disk_leads_again_only_after_it_has_recovered(ulong seed)
    {
        Start(seed);

        Best.DiskFaults.HungUntilUs = Best.Now + (60 * ElectionUs);

        AssertLeads(Second, within: 20);
        AssertNoElection(during: 39);
        Assert.Equal(DiskStall.Lasting, Best.Member!.DiskStall);
        AssertLeads(Best, within: 40);
        Assert.Equal(DiskStall.None, Best.Member.DiskStall);
    }

    [Fact]
    public void Stall_of_all_disks_moves_neither_leadership_nor_clients()
    {
        Start(seed: 1);
        Plain.DiskFaults.HungUntilUs = Plain.Now + (20 * ElectionUs);
        AssertNoElection(during: 3);

        _cluster.Nodes.ForEach(node => node.DiskFaults.HungUntilUs = Plain.DiskFaults.HungUntilUs);

        AssertNoElection(during: 15);
        Assert.All(_cluster.Nodes, static node => Assert.Equal(DiskStall.None, node.Member!.DiskStall));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Member_that_cannot_reach_a_follower_does_not_become_leader(ulong seed)
    {
        Start(seed);
        _cluster.Network.SetCuts((from, to) => (from == Best.Host) != (to == Best.Host));
        AssertLeads(Second, within: 25);

        _cluster.Network.SetCuts((from, to) => (from, to) == (Best.Host, Plain.Host));
        Restart(Best);

        AssertNoElection(during: 60);
        _cluster.Network.SetCuts(static (_, _) => false);
        AssertLeads(Best, within: 60);
    }

    [Theory]
    [InlineData(1, "crashes as leader")]
    [InlineData(2, "stalls as leader")]
    [InlineData(3, "crashes in the transfer")]
    [Trait("Tier", "Simulator")]
    public void Member_that_keeps_failing_is_tried_ever_more_rarely(ulong seed, string fault)
    {
        Start(seed);
        var (triesByLeader, end) = (new int[_cluster.Nodes.Count], Best.Now + (300 * ElectionUs));

        do
        {
            triesByLeader[Leader!.Number]++;
            _cluster.RunFor(fault == "crashes in the transfer" ? 0 : 2 * ElectionUs);
            Best.DiskFaults.HungUntilUs = Best.Now + (4 * ElectionUs);
            if (fault != "stalls as leader")
            {
                Restart(Best);
            }

            _cluster.RunFor(4 * ElectionUs);
        }
        while (RunsUntil(() => Leader?.Member!.Core.TransferTarget == IdOf(Best), end));

        // Each leader waits at least 10, 10, 20, 40, 80 and 160.
        Assert.InRange(triesByLeader.Max(), 2, 5);
    }

    public void Dispose() => _cluster.Dispose();

    void IProposalWaiter.Completed(in ProposeOutcome outcome)
    {
    }

    private static NodeId IdOf(SimNode node) => node.Member!.Self;

    private static void Enter(SimNode node, Action<Member> act) => node.Enter(node.Process!, () => act(node.Member!));

    private static void Restart(SimNode node)
    {
        node.Kill(withPower: false);
        node.Start();
    }

    private void Start(ulong seed)
    {
        var workload = new Workload
        {
            Voters = seed % 2 == 0 ? 5 : 3,
            Spares = 0,
            LeaderPriorities = [9, 5],
            Never = Enum.GetValues<FaultKind>(),
            DistantChance = seed == DistantSeed ? 1 : 0,
        };
        _cluster = new SimCluster(seed, new RunOptions { Workload = workload });
        new Regions(_cluster, new SimRandom(seed)).Begin();
        _cluster.Nodes.ForEach(static node => node.Start());
        AssertLeads(Best, within: 40);
        _cluster.RunFor(5 * ElectionUs);
        Write();
    }

    private void Write()
    {
        if (Leader is { } leader)
        {
            var put = CommandCodec.ToBytes(new PutCommand(OperationBook.Bytes("k"), OperationBook.Bytes("v")));
            Enter(leader, member => member.Propose(put, _cluster.Plan.ElectionTicks, this));
        }

        _cluster.Events.After(ElectionUs / 2, Write);
    }

    private void AssertLeads(SimNode node, int within) =>
        _cluster.RunUntil(() => Leader == node, within * ElectionUs, $"leadership of n{node.Number + 1}");

    private void AssertNoElection(int during)
    {
        var (core, end) = (Leader!.Member!.Core, Best.Now + (during * ElectionUs));
        var term = core.Term;
        Assert.False(RunsUntil(() => core.Term != term || core.TransferTarget != NodeId.None, end));
    }

    // Checks after every event, because a transfer can take less than a tick.
    private bool RunsUntil(Func<bool> holds, long endUs)
    {
        while (!holds() && _cluster.Events.RunNext(endUs))
        {
        }

        return holds();
    }
}

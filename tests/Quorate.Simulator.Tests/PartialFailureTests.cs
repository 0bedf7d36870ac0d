using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator.Tests;

/// <summary>Links that work only in part, with the default timeouts. Seeds vary the size and distance.</summary>
public sealed class PartialFailureTests : IDisposable
{
    private const int Large = 4000;

    private DistantCluster _cluster = null!;
    private int[] _all = [];
    private Term _firstTerm;

    public static TheoryData<ulong> Seeds => [1];

    public static IEnumerable<object[]> MoreSeeds => SeededTheories.Of<PartialFailureTests>(2, 3, 4);

    [Theory]
    [MemberData(nameof(MoreSeeds))]
    [Trait("Tier", "Nightly")]
    public void Theory_holds_with_more_seeds(string theory, ulong seed) => SeededTheories.Run(this, theory, seed);

    private int Leader => _all.Where(at => _cluster[at].Raft.Role == RaftRole.Leader)
        .OrderBy(at => _cluster[at].Raft.HardState.Term).LastOrDefault(-1);

    private int Elections => (int)(_all.Max(at => _cluster[at].Raft.HardState.Term.Value) - _firstTerm.Value);

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Leader_that_loses_large_packets_steps_down_and_is_reported(ulong seed)
    {
        var victim = Start(seed);

        Narrow(victim);
        _cluster.Put(victim, Large);

        Assert.InRange(_cluster.RunUntil(() => Leader is not -1 && Leader != victim), 2000, 8000);
        AssertWrites(Large, [.. _all.Except([victim])]);
        _cluster.RunUntil(() => _all.All(at => CauseOf(victim, at) == StallCause.Link));
        _cluster.RunFor(ms: 30_000);
        Assert.Equal(1, Elections);
        AssertHeals();
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Leader_that_receives_no_large_forwarded_write_steps_down(ulong seed)
    {
        var victim = Start(seed);
        int[] others = [.. _all.Except([victim])];

        Narrow(victim);
        _cluster.Every(ms: 5000, () => Array.ForEach(others, at => _cluster.Put(at, Large)));

        _cluster.RunUntil(() => Leader is not -1 && Leader != victim);
        AssertWrites(Large, others);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Follower_that_loses_large_packets_is_reported_and_costs_no_election(ulong seed)
    {
        var (leader, victim) = (Start(seed), _cluster.Follower);

        Narrow(victim);
        _cluster.Put(leader, Large);
        _cluster.Every(ms: 100, () => _cluster.Put(leader));

        Assert.InRange(_cluster.RunUntil(() => _all.All(at => CauseOf(victim, at) is not null)), 2000, 4500);
        _cluster.RunUntil(() => _cluster[victim].IsCutOff);
        AssertAlways(ms: 20_000, () => _cluster[victim].IsCutOff && _all.All(at =>
            _cluster[at].Status().Stalls is { Members: [{ Cause: StallCause.Link }], BlocksQuorum: false }));
        Assert.Equal(0, Elections);
        AssertHeals();
    }

    [Fact]
    public void Follower_that_cannot_forward_large_writes_is_reported_but_counts_toward_the_quorum()
    {
        var (leader, victim) = (Start(seed: 1), _cluster.Follower);
        var down = _all.Except([leader, victim]).Single();
        _cluster.Network.SetCuts((from, to) => from == down || to == down);
        _cluster.Network.LimitPackets((from, _) => from == victim ? 1400 : int.MaxValue);

        _cluster.Every(ms: 5000, () => _cluster.Put(victim, Large));
        _cluster.Every(ms: 500, () => _cluster.Put(leader));

        _cluster.RunUntil(() => CauseOf(victim, at: victim) == StallCause.Forwarding);
        AssertAlways(ms: 20_000, () => Leader == leader && !_cluster[leader].Status().Stalls.BlocksQuorum);
    }

    [Fact]
    public void Member_that_is_needed_for_the_quorum_cannot_be_removed_while_another_is_stalled()
    {
        var (leader, victim) = (Start(seed: 1), _cluster.Follower);
        Narrow(victim);
        _cluster.Put(leader, Large);
        _cluster.RunUntil(() => _cluster[victim].IsCutOff);

        var healthy = _cluster[_all.Except([leader, victim]).Single()].Self;
        _ = _cluster[leader].ChangeAsync(new MemberChange.Remove(healthy), force: false, TimeSpan.FromMinutes(1));
        _cluster.RunFor(ms: 5000);

        // A joint configuration would still list the member, but could commit nothing.
        Assert.True(_cluster[leader].Raft.Config is { IsJoint: false } config && config.IsVoter(healthy));
        AssertWrites(bytes: 10, [leader]);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Leadership_rotates_ever_more_slowly_if_all_links_lose_large_packets(ulong seed)
    {
        Start(seed);

        Narrow(_all);
        _cluster.Every(ms: 1000, () => _cluster.Put(Math.Max(Leader, 0), Large));
        _cluster.RunFor(ms: 150_000);

        Assert.InRange(Elections, 1, 5);
        _cluster.RunUntil(() => _all.All(at => _cluster[at].Status().Stalls.BlocksQuorum));
        AssertHeals();
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Writes_resume_when_the_fault_moves_from_leader_to_leader(ulong seed)
    {
        Start(seed);
        for (var round = 0; round < 3; round++)
        {
            var victim = Leader;
            Narrow(victim);
            _cluster.Put(victim, Large);

            _cluster.RunUntil(() => Leader is not -1 && Leader != victim);
            AssertWrites(Large, [.. _all.Except([victim])]);
            AssertHeals();
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Healthy_majority_takes_over_from_two_members_behind_one_MTU_fault(ulong seed)
    {
        var first = Start(seed: 2);
        var byId = _all.OrderBy(at => _cluster[at].Self).ToArray();
        int[] site = [byId[0], byId[seed]];
        _ = _cluster[first].Core.TransferLeadership(_cluster[site[0]].Self);
        _cluster.RunFor(ms: 2000);
        Assert.Equal(site[0], Leader);

        _cluster.Network.LimitPackets((from, to) => site.Contains(from) != site.Contains(to) ? 1400 : int.MaxValue);
        _cluster.Put(site[0], Large);

        _cluster.RunUntil(() => Leader is not -1 && !site.Contains(Leader));
        AssertWrites(Large, [.. _all.Except(site)]);
    }

    [Fact]
    public void Leader_stays_and_serves_reads_if_the_others_are_no_quorum()
    {
        var leader = Start(seed: 1);
        _cluster.Network.SetCuts((from, to) => from == _cluster.Follower || to == _cluster.Follower);

        Narrow(leader);
        _cluster.Put(leader, Large);
        _cluster.RunUntil(() => _cluster[leader].Status().Stalls.BlocksQuorum);

        AssertAlways(ms: 20_000, () => Leader == leader && _cluster[leader].Status().Stalls.BlocksQuorum);
        Assert.InRange(_cluster.MeasureSlowestMs(1, () => _cluster.Get(leader)), 0, 1000);
    }

    [Fact]
    public void Member_that_has_stepped_down_does_not_get_leadership_back_for_its_priority()
    {
        var victim = Start(seed: 1, priority: 9);
        Narrow(victim);
        _cluster.Put(victim, Large);
        _cluster.RunUntil(() => Leader is not -1 && Leader != victim);

        AssertAlways(ms: 60_000, () => Leader != victim);
        Assert.Equal(0, victim);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void One_stalled_connection_is_replaced_without_an_election_or_a_report(ulong seed)
    {
        var leader = Start(seed);
        _cluster.Every(ms: 100, () => _cluster.Put(leader));

        foreach (var connection in _cluster.Network.Connections.Take(6).ToList())
        {
            connection.IsStalled = true;
            AssertAlways(ms: 11_000, IsNothingReported);
            AssertWrites(Large, _all);
        }

        Assert.Equal(0, Elections);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Large_entries_on_a_slow_link_that_both_connections_share_cost_no_election_or_report(ulong seed)
    {
        var leader = Start(seed);
        _cluster.Network.Links = (_, _) => new SimLink(10_000, Megabits: 1) { IsShared = true };

        var put = _cluster.Put(seed % 2 == 0 ? leader : _cluster.Follower, bytes: 1_400_000);

        AssertAlways(ms: 25_000, IsNothingReported);
        Assert.InRange(put.LatencyMs ?? 0, 11_000, 25_000);
        Assert.Equal(0, Elections);
    }

    [Fact]
    public void Follower_whose_reads_wait_for_a_slow_link_is_reported_as_behind()
    {
        var (leader, slow) = (Start(seed: 1), _cluster.Follower);
        _cluster.Network.Links = (from, to) => new SimLink(1000, to == slow ? 1 : 0) { IsShared = to == slow };

        _cluster.Put(leader, bytes: 1_400_000);

        Assert.InRange(_cluster.RunUntil(() => CauseOf(slow, leader) == StallCause.Behind), 3000, 4000);
        AssertAlways(ms: 10_000, () => !_cluster[slow].IsCutOff);
        Assert.True(IsNothingReported());
        Assert.Equal(0, Elections);
    }

    public void Dispose() => _cluster.Dispose();

    // Returns the leader.
    private int Start(ulong seed, int priority = 0)
    {
        _all = [.. Enumerable.Range(0, seed % 4 == 2 ? 5 : 3)];
        _cluster = new DistantCluster(_all.Length, roundTripMs: seed > 2 ? 160 : 1, seed: seed, priority: priority);
        _firstTerm = _cluster[0].Raft.HardState.Term;
        return Leader;
    }

    private void Narrow(params int[] hosts) =>
        _cluster.Network.LimitPackets((from, to) => hosts.Contains(from) || hosts.Contains(to) ? 1400 : int.MaxValue);

    private StallCause? CauseOf(int member, int at) => _cluster[at].Status().Stalls.CauseOf(_cluster[member].Self);

    private bool IsNothingReported() =>
        _all.All(at => _cluster[at].Status().Stalls.Members.Count == 0 && !_cluster[at].IsCutOff);

    private void AssertWrites(int bytes, int[] members)
    {
        _cluster.RunUntil(() => members.All(at => Leader >= 0 && _cluster[at].Raft.Leader == _cluster[Leader].Self));
        Assert.All(members, at => Assert.InRange(_cluster.MeasureSlowestMs(1, () => _cluster.Put(at, bytes)), 0, 3000));
    }

    private void AssertHeals()
    {
        _cluster.Network.LimitPackets(null);
        Assert.InRange(_cluster.RunUntil(IsNothingReported), 0, 11_000);
        AssertWrites(Large, _all);
    }

    private void AssertAlways(int ms, Func<bool> holds)
    {
        for (var at = 0; at < ms; at += 100)
        {
            Assert.True(holds(), $"The condition stopped holding after {at} ms.");
            _cluster.RunFor(ms: 100);
        }
    }
}

namespace Quorate.Simulator.Tests;

/// <summary>Latency and throughput on long or slow links, in virtual time: the same on every machine.</summary>
public sealed class DistanceTests
{
    [Theory]
    [InlineData(3, 100, true, 1)]
    [InlineData(3, 100, false, 1)]
    [InlineData(3, 10, false, 1)]
    [InlineData(5, 160, false, 2)]
    [InlineData(5, 400, false, 2)]
    public void Concurrent_gets_take_only_the_round_trips_that_they_need(int members, int ms, bool atLeader, int trips)
    {
        using var cluster = new DistantCluster(members, ms);

        var slowestMs = cluster.MeasureSlowestMs(500, () => cluster.Get(atLeader ? cluster.Leader : cluster.Follower));

        Assert.InRange(slowestMs, trips * ms, 1.2 * trips * ms);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public void Concurrent_puts_take_only_the_round_trips_that_they_need(bool atLeader, int trips)
    {
        using var cluster = new DistantCluster(members: 5, roundTripMs: 400);

        var slowestMs = cluster.MeasureSlowestMs(500, () => cluster.Put(atLeader ? cluster.Leader : cluster.Follower));

        Assert.InRange(slowestMs, trips * 400, 1.1 * trips * 400);
    }

    [Fact]
    public void Put_at_the_only_distant_member_takes_one_round_trip()
    {
        using var cluster = new DistantCluster(members: 3, roundTripMs: 100);
        cluster.Network.Links = (from, to) => new(from == cluster.Follower || to == cluster.Follower ? 50_000 : 0, 0);

        Assert.InRange(cluster.MeasureSlowestMs(1, () => cluster.Put(cluster.Follower)), 100, 120);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public void Entry_that_takes_four_seconds_to_send_delays_no_read_and_is_sent_once(bool atLeader, int hops)
    {
        using var cluster = new DistantCluster(members: 3, roundTripMs: 20, megabits: 1);
        var (at, term) = (atLeader ? cluster.Leader : cluster.Follower, cluster[0].Raft.HardState.Term);

        var large = cluster.Put(at, bytes: 500_000);
        cluster.RunFor(ms: 500);
        var getMs = cluster.MeasureSlowestMs(1, () => cluster.Get(at));
        cluster.RunUntil(() => large.LatencyMs is not null);

        Assert.InRange(getMs, 20, 30);
        Assert.InRange(large.LatencyMs!.Value, hops * 4000, hops * 4200);
        Assert.InRange(cluster.MeasureSlowestMs(1, () => cluster.Put(at)), 20, 100);
        Assert.Equal(term, cluster[0].Raft.HardState.Term);
    }

    [Fact]
    public void Very_large_entry_is_encoded_for_one_follower_per_tick()
    {
        using var cluster = new DistantCluster(members: 3, roundTripMs: 100);
        var last = cluster[0].Raft.Last.Index.Next;

        cluster.Put(cluster.Leader, bytes: 9 << 20);

        Assert.InRange(cluster.RunUntil(() => CountCopies() >= 2), 50, 80);
        Assert.Equal(10, cluster.RunUntil(() => CountCopies() == 3));

        int CountCopies() => Enumerable.Range(0, 3).Count(member => cluster[member].Raft.Last.Index == last);
    }

    [Theory]
    [InlineData(100_000, 3)]
    [InlineData(20, 6)]
    public void Catching_up_by_6_MB_from_the_log_or_a_snapshot_takes_few_round_trips(int snapshotCount, int trips)
    {
        using var cluster = new DistantCluster(members: 3, roundTripMs: 200, snapshotCount: snapshotCount);
        var (leader, laggard) = (cluster[cluster.Leader], cluster[cluster.Follower]);
        cluster.Network.SetCuts((from, to) => from == cluster.Follower || to == cluster.Follower);
        cluster.RunFor(ms: 3000);
        cluster.MeasureSlowestMs(100, () => cluster.Put(cluster.Leader, bytes: 60_000));
        cluster.MeasureSlowestMs(40, () => cluster.Put(cluster.Leader));
        cluster.RunFor(ms: 500);

        cluster.Network.SetCuts(static (_, _) => false);
        cluster.RunUntil(() => laggard.Raft.Leader == leader.Self);
        var ms = cluster.RunUntil(() => laggard.Raft.Commit == leader.Raft.Commit);

        Assert.InRange(ms, 200, (trips - 0.5) * 200);
    }
}

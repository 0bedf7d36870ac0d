using Quorate.Node;

namespace Quorate.Simulator.Tests;

/// <summary>Compares the reported health with the faults that were injected, and with what writes experience.</summary>
public sealed class HealthTests
{
    private const int SlowValueBytes = 250_000;

    private enum Fault
    {
        None,
        Down,
        HungDisk,
        SlowLink,
    }

    public static TheoryData<ulong> MoreSeeds => [.. Enumerable.Range(1, 24).Select(static seed => (ulong)seed)];

    [Theory]
    [MemberData(nameof(MoreSeeds))]
    [Trait("Tier", "Simulator")]
    public void Report_matches_random_faults_of_the_followers(ulong seed)
    {
        var random = new SimRandom(seed);
        Fault[] faults = [.. Enumerable.Range(0, random.Pick([2, 4])).Select(
            _ => random.Pick([Fault.None, Fault.HungDisk, Fault.SlowLink]))];
        faults[0] = random.Chance(0.3) ? Fault.Down : faults[0];
        Run(seed, faults);
    }

    [Fact]
    public void Leader_is_not_blamed_for_the_disk_of_its_last_follower() => Run(seed: 1, Fault.Down, Fault.HungDisk);

    [Fact]
    public void Leader_is_blamed_if_all_its_links_are_slow() => Run(seed: 1, Fault.SlowLink, Fault.SlowLink);

    private static void Run(ulong seed, params Fault[] ofFollowers)
    {
        using var cluster = new DistantCluster(ofFollowers.Length + 1, roundTripMs: 0, seed: seed);
        var leader = cluster[cluster.Leader];
        var term = leader.Raft.HardState.Term;
        List<Fault> faults = [.. ofFollowers];
        faults.Insert(cluster.Leader, Fault.None);
        var all = Enumerable.Range(0, faults.Count).ToList();
        var isLeaderSlow = !ofFollowers.Contains(Fault.None) && faults.Count(one => one == Fault.SlowLink) > 1;

        cluster.Network.SetCuts((from, to) => faults[from] == Fault.Down || faults[to] == Fault.Down);
        cluster.Network.Links = (from, to) =>
            from == cluster.Leader && faults[to] == Fault.SlowLink ? new(0, Megabits: 1) { IsShared = true } : default;
        all.FindAll(at => faults[at] == Fault.HungDisk).ForEach(at => cluster.HangDisk(at, ms: 60_000));
        var bytes = faults.Contains(Fault.SlowLink) ? SlowValueBytes : 1;
        cluster.Every(ms: 1000, () => cluster.Put(cluster.Leader, bytes));
        for (var left = 200; left > 0; left--)
        {
            cluster.RunFor(ms: 100);
            Assert.DoesNotContain(all, at => CauseOf(at) is { } cause && !IsTrue(cause, at));
        }

        var put = cluster.Put(cluster.Leader);
        cluster.RunFor(ms: 5000);
        Assert.Equal(put.LatencyMs is null, leader.Status().Stalls.BlocksQuorum);
        Assert.All(all, at => Assert.Equal(faults[at] == Fault.HungDisk, CauseOf(at) == StallCause.Disk));
        Assert.Equal(isLeaderSlow, CauseOf(cluster.Leader) is not null);
        Assert.Equal(term, leader.Raft.HardState.Term);

        StallCause? CauseOf(int at) => leader.Status().Stalls.CauseOf(cluster[at].Self);

        bool IsTrue(StallCause cause, int at) => (faults[at], cause) switch
        {
            (Fault.HungDisk, StallCause.Disk or StallCause.Behind) => true,
            (Fault.SlowLink, StallCause.Slow or StallCause.Behind) => true,
            _ => cause == StallCause.Slow && at == cluster.Leader && isLeaderSlow,
        };
    }
}

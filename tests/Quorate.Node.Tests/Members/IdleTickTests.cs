using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node.Tests.Members;

/// <summary>An idle member sleeps through most ticks, but keeps its deadlines.</summary>
public sealed class IdleTickTests : IDisposable
{
    private readonly TestCluster _cluster = new() { Clock = TestClock.Create(), Sleeps = true };

    public IdleTickTests()
    {
        StartMember[] list =
            [.. Enumerable.Range(1, 3).Select(static id => new StartMember($"n{id}", [TestCluster.UrlOf(id)]))];
        for (var id = 1; id <= 3; id++)
        {
            _cluster.Add(id, list).Start();
        }

        _cluster.UntilLed();
        _cluster.Tick(300);
    }

    /// <summary>The ticks of one heartbeat interval, so that an event falls into every part of a sleep.</summary>
    public static TheoryData<int> Phases => [.. Enumerable.Range(0, 10)];

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Idle_members_wake_about_once_per_heartbeat_and_keep_time()
    {
        var before = _cluster.Running.Select(node => (node, node.TickerWakeups, node.BackgroundWakeups)).ToArray();
        var (term, now) = (_cluster.Leader.Member.Raft.HardState.Term, _cluster.Leader.Member.Now);

        _cluster.Tick(500);

        Assert.All(before, static one => Assert.InRange(one.node.TickerWakeups - one.TickerWakeups, 40, 60));
        Assert.All(before, static one => Assert.InRange(one.node.BackgroundWakeups - one.BackgroundWakeups, 5, 15));
        Assert.Equal((term, now + 500), (_cluster.Leader.Member.Raft.HardState.Term, _cluster.Leader.Member.Now));
    }

    [Theory]
    [MemberData(nameof(Phases))]
    public void Request_to_an_idle_member_times_out_at_its_deadline(int phase)
    {
        _cluster.Tick(phase);
        var leader = _cluster.Leader;
        _cluster.Others(leader).ToList().ForEach(static node => node.IsPaused = true);

        var put = leader.Put("key", deadlineTicks: 5);
        _cluster.Settle();

        Assert.Equal(5, CountTicksUntil(() => put.IsTold));
    }

    [Theory]
    [MemberData(nameof(Phases))]
    public void Lease_in_an_idle_cluster_expires_on_time(int phase)
    {
        _cluster.Tick(phase);
        var leader = _cluster.Leader;

        leader.Propose(CommandCodec.ToBytes(new LeaseGrantCommand(7, TimeToLive: 2)));
        _cluster.Settle();

        // The TTL and its margin of 50 ms, counted from the tick after the grant.
        Assert.Equal(206, CountTicksUntil(() => leader.Member.Figures().Leases == 0));
    }

    [Theory]
    [MemberData(nameof(Phases))]
    public void Idle_followers_replace_a_leader_that_exited_within_two_heartbeats(int phase)
    {
        _cluster.Tick(phase);

        _cluster.Leader.Stop();
        _cluster.Settle();

        Assert.InRange(CountTicksUntil(() => _cluster.Running.Any(static node => node.Leads)), 10, 17);
    }

    [Fact]
    public void Idle_follower_reports_the_time_since_the_last_heartbeat()
    {
        var seen = new HashSet<long?>();

        for (var tick = 0; tick < 100; tick++)
        {
            _cluster.Tick();
            seen.Add(_cluster.Follower.Member.Status().MsSinceLeader);
        }

        Assert.Equal(Enumerable.Range(0, 10).Select(static tick => (long?)(10 * tick)), seen.Order());
    }

    [Theory]
    [MemberData(nameof(Phases))]
    public void Follower_does_not_publish_its_status_for_each_read_at_the_leader(int phase)
    {
        _cluster.Tick(phase);
        var published = 0;
        ((IHostedMember)_cluster.Follower.Host).TryObserveStatus(() => published++);

        for (var number = 0; number < 100; number++)
        {
            var read = new ToldRead();
            _cluster.Leader.Member.ReadIndex(deadlineTicks: 100, read);
            _cluster.Settle();
            Assert.Equal((1, null), (read.Times, read.Refused));
        }

        Assert.InRange(published, 0, 2);
    }

    [Fact]
    public void Status_timer_is_armed_only_while_its_condition_holds()
    {
        var (follower, time, interval) = (_cluster.Follower, new FakeTimeProvider(), TimeSpan.FromSeconds(1));
        var calls = 0;
        using var timer = new StatusTimer(
            follower.Host, time, interval, () => follower.Host.Raft.Leader == NodeId.None, () => calls++);

        _cluster.Tick(50);
        time.Advance(interval);
        Assert.Equal(0, calls);
        _cluster.Others(follower).ToList().ForEach(static node => node.Stop());
        for (var round = 0; round < 3; round++)
        {
            _cluster.Tick(50);
            time.Advance(interval);
        }

        // The first call is overdue, so it is immediate. Each interval adds one.
        Assert.Equal(1 + 3, calls);
    }

    private int CountTicksUntil(Func<bool> isSo)
    {
        var start = _cluster.Clock!.NowMs();
        _cluster.Until(isSo);
        return (int)(_cluster.Clock!.NowMs() - start) / 10;
    }
}

using Quorate.Mvcc;

namespace Quorate.Node.Tests.Members;

/// <summary>Automatic compaction. For the clock alone, each tick is one second and writes one revision.</summary>
public sealed class AutoCompactionTests
{
    private const int Hour = 3600;

    [Theory]
    [InlineData(10 * 60, 60)]
    [InlineData(Hour, Hour / 10)]
    [InlineData(24 * Hour, Hour / 10)]
    public void Periodic_mode_keeps_recent_history_and_compacts_most_older_history(int period, int interval)
    {
        var clock = new RetentionClock(new HistoryKept(TimeSpan.FromSeconds(period)), Ticks);
        for (var tick = 1; tick < 3 * period; tick++)
        {
            clock.Tick(new Revision(tick + 1), tick);

            Assert.True(clock.Expired == 0 || tick - clock.Expired + 1 >= period, $"{clock.Expired} expired at {tick}");
            Assert.True(tick - clock.Expired <= period + interval + 2 || tick <= period + interval);
        }

        Assert.True(clock.Expired > Revision.Empty.Value);
    }

    [Fact]
    public void Revision_mode_retains_the_configured_number_of_revisions()
    {
        var clock = new RetentionClock(new HistoryKept(Period: null, Revisions: 1000), Ticks);

        clock.Tick(new Revision(900), tick: 1);
        clock.Tick(new Revision(5000), tick: 2);
        Assert.Equal(0, clock.Expired);
        clock.Tick(new Revision(5000), tick: 301);

        Assert.Equal(4000, clock.Expired);
    }

    [Fact]
    public void A_new_leader_compacts_using_the_revisions_it_sampled_as_a_follower()
    {
        using var cluster = Start(TimeSpan.FromSeconds(10));
        var leader = cluster.UntilLed();
        cluster.Write(leader, "a");
        cluster.Tick(900);

        leader.Stop();

        cluster.Until(
            () => cluster.Running.All(node => node.Member.Machine.CompactRevision == new Revision(2)), ticksMax: 500);
    }

    [Fact]
    public void Nothing_is_compacted_if_retention_is_unlimited_or_there_are_no_new_revisions()
    {
        var all = new RetentionClock(HistoryKept.All, Ticks);
        Assert.DoesNotContain(Enumerable.Range(0, 1000), tick => all.Tick(new Revision(tick + 2), tick));
        using var cluster = Start(TimeSpan.FromSeconds(1));
        var leader = cluster.UntilLed();
        cluster.Tick(300);
        Assert.Equal(Revision.NeverCompacted, leader.Member.Machine.CompactRevision);
        cluster.Write(leader, "a");
        cluster.Until(() => leader.Member.Machine.CompactRevision == new Revision(2));
        var last = leader.Member.Machine.Applied;

        cluster.Tick(300);

        Assert.Equal(last, leader.Member.Machine.Applied);
    }

    [Fact]
    public void Leader_compacts_and_every_member_follows()
    {
        using var cluster = Start(TimeSpan.FromSeconds(1));
        var leader = cluster.UntilLed();
        cluster.Write(leader, "a");
        cluster.Write(leader, "b");
        cluster.Until(() => cluster.Running.All(node => node.Member.Machine.CompactRevision == new Revision(3)));
    }

    [Fact]
    public void Few_edits_a_day_can_be_undone_after_six_days_and_are_compacted_after_seven()
    {
        const int TicksPerDay = 24 * 60;
        using var cluster = Start(
            retention: null, new() { Clock = new FakeTimeProvider(), TickInterval = TimeSpan.FromMinutes(1) });
        cluster.Write(cluster.UntilLed(), "setting");
        var good = cluster.Leader.Member.Machine.CurrentRevision;
        cluster.Leader.Propose(cluster.Stamped(new DeleteRangeCommand("setting"u8.ToArray())));

        PassDays(3);
        var restarted = cluster.Leader;
        restarted.Stop();
        restarted.Start();
        PassDays(3);
        Assert.All(cluster.Running, node => Assert.Single(ReadGood(node).Kvs));

        PassDays(2);
        Assert.All(cluster.Running, node => Assert.Equal(ReadError.Compacted, ReadGood(node).Error));
        Assert.InRange(cluster.Leader.Member.Machine.CompactRevision.Value, good.Value + 1, good.Value + 6);

        void PassDays(int days)
        {
            for (var edit = 0; edit < 3 * days; edit++)
            {
                cluster.Tick(TicksPerDay / 3);
                cluster.Leader.Propose(cluster.Stamped(new PutCommand("other"u8.ToArray(), default)));
            }
        }

        RangeResult ReadGood(TestNode node)
        {
            using var view = node.Member.OpenView();
            return view.Range(new RangeQuery("setting"u8.ToArray()) { Revision = good.Value });
        }
    }

    private static TestCluster Start(TimeSpan? retention, TestCluster? cluster = null)
    {
        cluster ??= new TestCluster();
        var ids = Enumerable.Range(1, 3);
        StartMember[] list = [.. ids.Select(id => new StartMember($"n{id}", [TestCluster.UrlOf(id)]))];
        foreach (var id in ids)
        {
            var node = cluster.Add(id, list);
            node.Options = new MemberOptions
            {
                Name = node.Name,
                DataDirectory = TestNode.Path,
                InitialCluster = list,
                SegmentBytes = 64 * 1024,
                TickInterval = cluster.TickInterval,
                HeartbeatInterval = 10 * cluster.TickInterval,
                ElectionTimeout = 100 * cluster.TickInterval,
                History = new HistoryKept(retention ?? TimeSpan.FromHours(1)),
                HasDefaultHistory = retention is null,
            };
            node.Start();
        }

        return cluster;
    }

    private static int Ticks(TimeSpan span) => (int)span.TotalSeconds;
}

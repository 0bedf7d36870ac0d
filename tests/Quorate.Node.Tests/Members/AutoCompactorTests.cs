using Quorate.Mvcc;

namespace Quorate.Node.Tests.Members;

/// <summary>Automatic compaction on the leader. Each tick is one second and writes one revision.</summary>
public sealed class AutoCompactorTests
{
    private const int Hour = 3600;

    [Theory]
    [InlineData(10 * 60, 60)]
    [InlineData(Hour, Hour / 10)]
    [InlineData(24 * Hour, Hour / 10)]
    public void Periodic_mode_keeps_recent_history_and_compacts_most_older_history(int period, int interval)
    {
        var compactor = new AutoCompactor(new HistoryKept(TimeSpan.FromSeconds(period)), Ticks);
        var compact = Revision.NeverCompacted;
        for (var tick = 1; tick < 3 * period; tick++)
        {
            if (compactor.Next(new Revision(tick + 1), compact, leads: true, tick) is { } command)
            {
                compact = RevisionOf(command);
                compactor.Completed(default);
                Assert.True(tick - compact.Value + 1 >= period, $"{compact} is compacted at {tick}");
            }

            Assert.True(tick - compact.Value <= period + interval + 2 || tick <= period + interval);
        }

        Assert.True(compact > Revision.Empty);
    }

    [Fact]
    public void Revision_mode_retains_the_configured_number_of_revisions()
    {
        var compactor = new AutoCompactor(new HistoryKept(Period: null, Revisions: 1000), Ticks);

        Assert.Null(compactor.Next(new Revision(900), Revision.NeverCompacted, leads: true, tick: 1));
        Assert.Null(compactor.Next(new Revision(5000), Revision.NeverCompacted, leads: true, tick: 2));
        var command = compactor.Next(new Revision(5000), Revision.NeverCompacted, leads: true, tick: 301);

        Assert.Equal(new Revision(4000), RevisionOf(command!));
    }

    [Fact]
    public void A_new_leader_compacts_using_the_revisions_it_sampled_as_a_follower()
    {
        var compactor = new AutoCompactor(new HistoryKept(TimeSpan.FromSeconds(100)), Ticks);
        for (var tick = 0; tick <= 200; tick += 10)
        {
            Assert.Null(compactor.Next(new Revision(tick + 2), Revision.NeverCompacted, leads: false, tick));
        }

        var command = compactor.Next(new Revision(500), Revision.NeverCompacted, leads: true, tick: 210);

        Assert.Equal(new Revision(112), RevisionOf(command!));
    }

    [Fact]
    public void Nothing_is_compacted_if_retention_is_unlimited_or_there_are_no_new_revisions()
    {
        var all = new AutoCompactor(HistoryKept.All, Ticks);
        var idle = new AutoCompactor(new HistoryKept(TimeSpan.FromSeconds(100)), Ticks);
        var compacted = new AutoCompactor(new HistoryKept(TimeSpan.FromSeconds(100)), Ticks);
        for (var tick = 0; tick <= 1000; tick++)
        {
            Assert.Null(all.Next(new Revision(tick + 2), Revision.NeverCompacted, leads: true, tick));
            Assert.Null(idle.Next(Revision.Empty, Revision.NeverCompacted, leads: true, tick));
            Assert.Null(compacted.Next(new Revision(7), new Revision(7), leads: true, tick));
        }
    }

    [Fact]
    public void Leader_compacts_and_every_member_follows()
    {
        using var cluster = new TestCluster();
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
                History = new HistoryKept(TimeSpan.FromSeconds(1)),
            };
            node.Start();
        }

        var leader = cluster.UntilLed();
        cluster.Write(leader, "a");
        cluster.Write(leader, "b");
        cluster.Until(() => cluster.Running.All(node => node.Member.Machine.CompactRevision == new Revision(3)));
    }

    private static int Ticks(TimeSpan span) => (int)span.TotalSeconds;

    private static Revision RevisionOf(byte[] command)
    {
        Assert.True(CommandCodec.TryRead(command, out var read, out _));
        return new Revision(Assert.IsType<CompactCommand>(read).Revision!.Value);
    }
}

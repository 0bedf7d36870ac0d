using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Storage;

namespace Quorate.Node.Tests.Checks;

/// <summary>The limits that a member derives from its machine: the default quota and the memory alarm.</summary>
public sealed class StoreLimitTests
{
    private const long MiB = 1 << 20;
    private const long GiB = 1 << 30;
    private const int SomeRounds = 150;

    [Theory]
    [InlineData(false, 0, 2 * GiB)]
    [InlineData(false, 512 * MiB, 384 * MiB)]
    [InlineData(false, 3 * GiB, 2 * GiB)]
    [InlineData(false, (101 * GiB) + 12345, 50 * GiB)]
    [InlineData(true, GiB, GiB / 2)]
    [InlineData(true, 64 * GiB, 2 * GiB)]
    public void Default_quota_is_derived_from_the_disk_size_or_memory_limit(bool inMemory, long size, long quota)
    {
        using var cluster = new TestCluster();
        var node = cluster.Add(1);
        (node.Room, node.MemoryLimitBytes) = (new DiskRoom(size / 3, size), size);
        node.Options = new() { Name = "n1", DataDirectory = "/data", InitialCluster = [], InMemory = inMemory };

        node.Start();

        Assert.Equal(quota, node.Host.Status.QuotaBytes);
    }

    [Fact]
    public void Default_quota_grows_with_the_disk_and_does_not_shrink()
    {
        using var cluster = new TestCluster();
        var node = cluster.Add(1);
        node.Room = new DiskRoom(8 * GiB, 10 * GiB);
        node.Options = new() { Name = "n1", DataDirectory = "/data", InitialCluster = [] };
        node.Start();

        foreach (var size in (long[])[40 * GiB, 20 * GiB])
        {
            node.Room = new DiskRoom(size / 2, size);
            cluster.Tick(2 * SomeRounds);
            Assert.Equal(20 * GiB, node.Host.Status.QuotaBytes);
        }
    }

    [Fact]
    public void Leaked_leases_raise_the_memory_alarm()
    {
        using var cluster = new TestCluster();
        var node = cluster.Add(1, [new("n1", [TestCluster.UrlOf(1)])]);
        (node.MemoryLimitBytes, node.Build) = (MiB, new StateMachineOptions { ChunkBytes = 1024 });
        node.Start();
        cluster.Tick(2 * SomeRounds);

        var granted = Enumerable.Range(1, 2000)
            .TakeWhile(id => Run(cluster, new LeaseGrantCommand(id, 86_400)).Error == ApplyError.None).Count();

        Assert.InRange(granted, 100, 1200);
        Assert.Equal([new Alarm(node.Member.Self.Value, AlarmKind.NoSpace)], node.Host.Status.Alarms);
    }

    [Theory]
    [InlineData(2 * GiB)]
    [InlineData(null)]
    public void Explicit_quota_is_used_regardless_of_the_disk_size(long? quota)
    {
        using var cluster = new TestCluster();
        var node = cluster.Add(1);
        (node.Room, node.QuotaBytes) = (new DiskRoom(100 * GiB, 100 * GiB), quota);

        node.Start();

        Assert.Equal(quota, node.Host.Status.QuotaBytes);
    }

    [Fact]
    public void Memory_warning_is_not_repeated_until_usage_has_fallen_ten_percent_below_its_threshold()
    {
        var log = new TestLog(LogLevel.Trace);
        var options = new MemberOptions { Name = "n1", DataDirectory = "/data", InitialCluster = [] };
        var monitor = new MemoryMonitor(new MemoryPlan(options, GiB), options.InMemory, log.CreateLogger());
        (long MiB, bool IsShort, int Lines)[] steps =
        [
            (350, false, 0), (370, false, 1), (340, false, 1), (443, false, 1), (444, true, 2), (400, true, 2),
            (390, false, 3), (310, false, 4), (370, false, 5),
        ];

        foreach (var step in steps)
        {
            monitor.Measure(StatsOf(step.MiB * MiB), isCompacted: false);
            Assert.Equal(step, (step.MiB, monitor.IsShort, log.Lines.Count));
        }

        Assert.Equal(3, log.LinesFrom(LogLevel.Warning).Count);
        Assert.All(
            log.LinesFrom(LogLevel.Warning),
            static line => Assert.Contains("quorate compact", line, StringComparison.Ordinal));
    }

    [Fact]
    public void One_member_that_is_short_of_memory_stops_puts_until_keys_are_deleted_and_compacted()
    {
        using var cluster = TestCluster.OfList(3, snapshotCount: 10);
        var (leader, small) = (cluster.UntilLed(), cluster.Follower);
        small.Stop();
        (small.MemoryLimitBytes, small.Build) = (MiB, new StateMachineOptions { ChunkBytes = 1024 });
        small.Start();
        cluster.Tick(SomeRounds);
        Assert.Equal(ApplyError.None, Result(cluster, leader.Put("k")).Error);

        for (var i = 0; i < 30; i++)
        {
            leader.Put($"k{i}".PadRight(10_000));
        }

        cluster.Tick(SomeRounds);
        Assert.Equal(ApplyError.NoSpace, Result(cluster, leader.Put("k")).Error);
        Assert.Equal([new Alarm(small.Member.Self.Value, AlarmKind.NoSpace)], leader.Host.Status.Alarms);

        var deleted = Run(cluster, new DeleteRangeCommand("k"u8.ToArray(), "l"u8.ToArray()));
        Assert.Equal(31, deleted.Deleted);
        Assert.Equal(ApplyError.None, Run(cluster, new CompactCommand(deleted.Revision.Value)).Error);
        cluster.Until(() => leader.Host.Status.Alarms.Count == 0);
        Assert.Equal(ApplyError.None, Result(cluster, leader.Put("k")).Error);
    }

    [Fact]
    public void Memory_alarm_tolerates_ten_percent_more_usage_if_compaction_left_deleted_keys_in_memory()
    {
        var options = new MemberOptions { Name = "n1", DataDirectory = "/data", InitialCluster = [] };
        var monitor = MonitorOf(options);
        (long MiB, long Keys, bool IsCompacted, bool IsShort)[] steps =
        [
            (460, 100, true, true), (700, 50, false, true), (700, 50, true, false), (460, 50, false, false),
            (500, 50, false, false), (510, 50, false, true), (500, 50, false, true),
        ];

        foreach (var step in steps)
        {
            monitor.Measure(StatsOf(step.MiB * MiB) with { Keys = step.Keys, IndexedKeys = 100 }, step.IsCompacted);
            Assert.Equal(step, step with { IsShort = monitor.IsShort });
        }
    }

    // The threshold is 444 MiB. The live keys' tombstones must still fit in twice that.
    [Theory]
    [InlineData(800, 0, 0L, false)]
    [InlineData(800, 0, null, true)]
    [InlineData(800, 100, 0L, true)]
    [InlineData(500, 300, 0L, false)]
    [InlineData(500, 300, 100 * MiB, true)]
    [InlineData(450, 450, 0L, true)]
    public void History_that_is_being_freed_may_use_only_the_memory_that_deletes_would_not_need(
        long usedMiB, long liveMiB, long? keptBytes, bool isShort)
    {
        var monitor = MonitorOf(new MemberOptions { Name = "n1", DataDirectory = "/data", InitialCluster = [] });
        var stats = StatsOf(usedMiB * MiB) with { Keys = liveMiB, IndexedKeys = usedMiB };

        monitor.Measure(stats, isCompacted: false, stayingBytes: keptBytes);

        Assert.Equal((isShort, !isShort), (monitor.IsShort, monitor.IsFreeing));
    }

    [Theory]
    [InlineData(false, 16 * MiB, false)]
    [InlineData(true, 16 * MiB, true)]
    [InlineData(false, 512 * MiB, true)]
    public void Value_cache_and_in_memory_segments_count_as_used_memory(bool inMemory, long cacheBytes, bool isShort)
    {
        var options = new MemberOptions
        {
            Name = "n1",
            DataDirectory = "/data",
            InitialCluster = [],
            InMemory = inMemory,
            ValueCacheBytes = cacheBytes,
        };
        var monitor = MonitorOf(options);

        monitor.Measure(StatsOf(300 * MiB) with { SegmentBytes = 300 * MiB }, isCompacted: false);

        Assert.Equal(isShort, monitor.IsShort);
    }

    private static MemoryMonitor MonitorOf(MemberOptions options) =>
        new(new MemoryPlan(options, GiB), options.InMemory, new TestLog(LogLevel.Trace).CreateLogger());

    private static ApplyResult Run(TestCluster cluster, Command command) =>
        Result(cluster, cluster.Leader.Propose(CommandCodec.ToBytes(command)));

    private static ApplyResult Result(TestCluster cluster, ToldPut proposal)
    {
        cluster.Until(() => proposal.IsTold);
        Assert.True(proposal.Outcome.IsDone);
        return proposal.Outcome.Result;
    }

    private static StateMachineStats StatsOf(long indexBytes)
    {
        using var empty = new StateMachine(new StateMachineOptions());
        return empty.Stats with { IndexBytes = indexBytes, RecordBytesAllocated = 0 };
    }
}

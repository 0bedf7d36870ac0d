using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Tests.Nodes;

/// <summary>How the memory limit is divided.</summary>
public sealed class MemoryPlanTests
{
    private const long MiB = 1 << 20;

    private static IEnumerable<long> Limits => Enumerable.Range(1, 16 << 10).Select(static mib => mib * MiB);

    [Theory]
    [InlineData(false, 8)]
    [InlineData(false, 0)]
    [InlineData(false, 512)]
    [InlineData(true, 8)]
    public void The_parts_fit_in_every_limit_from_the_smallest_supported_one(bool inMemory, long cacheMiB)
    {
        var options = OptionsOf(inMemory, cacheMiB);
        var smallest = MemoryPlan.SmallestLimitBytes(options);

        Assert.All(Limits, limit =>
        {
            var plan = new MemoryPlan(options, limit);
            var parts = plan.FixedBytes + plan.ValueCacheBytes + plan.ValueBytes + plan.LogBytes
                + plan.EntryCacheBytes + plan.StoreBytes + plan.HeadroomBytes;
            Assert.Equal(limit >= smallest, parts <= limit);
            if (limit < smallest)
            {
                return;
            }

            // Deleting all keys adds a tombstone for each, but no index entries.
            Assert.True(plan.HeadroomBytes >= plan.StoreBytes / 100 * 70);
            Assert.True(plan.HeadroomBytes >= Math.Max(plan.ValueBytes, MemoryBudget.MinBytes));
            Assert.True(cacheMiB > 8 || plan.HeadroomBytes >= plan.RequestBudgetBytes);
            Assert.True(plan.SharedCacheBytes <= plan.StoreBytes + plan.ValueCacheBytes);
        });
    }

    [Theory]
    [InlineData(false, 8, 136)]
    [InlineData(false, 512, 640)]
    [InlineData(true, 8, 224)]
    public void The_alarm_threshold_is_that_of_version_0_1_at_every_limit(bool inMemory, long cacheMiB, long reserveMiB)
    {
        var options = OptionsOf(inMemory, cacheMiB);

        Assert.All(Limits, limit => Assert.Equal(
            Math.Max(limit / 6, (limit - (reserveMiB * MiB)) / 2), new MemoryPlan(options, limit).StoreBytes));
    }

    [Theory]
    [InlineData(1L << 30)]
    [InlineData(1L << 40)]
    [InlineData(null)]
    public void From_1_GiB_a_burst_has_64_MiB_and_the_entry_cache_its_full_size(long? limit)
    {
        var plan = new MemoryPlan(OptionsOf(), limit);

        Assert.Equal((64 * MiB, OptionsOf().EntryCacheBytes), (plan.BurstBytes, plan.EntryCacheBytes));
    }

    [Theory]
    [InlineData(184, null, 4736)]
    [InlineData(256, null, 8320)]
    [InlineData(512, null, null)]
    [InlineData(1024, null, null)]
    [InlineData(184, 16, null)]
    public void WAL_files_for_large_values_are_smaller_below_512_MiB_unless_their_size_is_set(
        long limitMiB, int? setMiB, int? fileKiB)
    {
        var options = setMiB is { } set
            ? new MemberOptions { Name = "n1", DataDirectory = "/data", InitialCluster = [], SegmentBytes = set << 20 }
            : OptionsOf();

        Assert.Equal(fileKiB << 10, new MemoryPlan(options, limitMiB * MiB).LinkedWalFileBytes);
    }

    // With 1 GiB, the threshold is 444 MiB, values may take 96, and the headroom is 348.
    [Theory]
    [InlineData(300, 96, 0, false, false)]
    [InlineData(300, 96, 348, false, false)]
    [InlineData(200, 0, 450, false, false)]
    [InlineData(200, 96, 470, false, true)]
    [InlineData(440, 96, 349, false, true)]
    [InlineData(300, 600, 0, true, false)]
    public void Transient_memory_counts_only_beyond_the_plan_and_backups_end_before_that_warns(
        long lastingMiB, long valuesMiB, long heldMiB, bool isShort, bool endsBackups)
    {
        var monitor = new MemoryMonitor(new MemoryPlan(OptionsOf(), 1024 * MiB), inMemory: false, NullLogger.Instance);
        var hasEnded = false;
        monitor.HoldsTooMuch += () => hasEnded = true;
        using var empty = new StateMachine(new StateMachineOptions());
        var stats = empty.Stats with
        {
            RecordBytesAllocated = (lastingMiB + valuesMiB + heldMiB) * MiB,
            ValueBlockBytes = valuesMiB * MiB,
            HeldBytes = heldMiB * MiB,
        };

        monitor.Measure(stats, isCompacted: false);

        Assert.Equal(lastingMiB * MiB, monitor.LastingBytes);
        Assert.Equal((isShort, endsBackups), (monitor.IsShort, hasEnded));
    }

    [Fact]
    public void The_sizing_page_has_the_figures_of_the_plan()
    {
        var page = File.ReadAllText(Path.Combine(Checkout.Root, "docs", "reference", "sizing.md"));
        long[] limits = [192, 256, 512, 1024, 4096];
        MemoryPlan[] plans = [.. limits.Select(mib => new MemoryPlan(OptionsOf(), mib * MiB))];
        Func<MemoryPlan, long>[] rows =
        [
            static plan => plan.FixedBytes, static plan => plan.ValueBytes,
            static plan => plan.LogBytes + plan.EntryCacheBytes, static plan => plan.ValueCacheBytes,
            static plan => plan.StoreBytes, static plan => plan.HeadroomBytes,
            static plan => plan.RequestBudgetBytes,
        ];

        Assert.All(rows, row => Assert.Contains(
            $"| {string.Join(" | ", plans.Select(plan => InMiB(row(plan))))} |", page, StringComparison.Ordinal));
        Assert.Contains(
            $"limit is {InMiB(MemoryPlan.SmallestLimitBytes(OptionsOf()))} MiB", page, StringComparison.Ordinal);
        Assert.Contains(
            $"{InMiB(MemoryPlan.SmallestLimitBytes(OptionsOf(inMemory: true)))} MiB with `--in-memory`", page,
            StringComparison.Ordinal);

        static string InMiB(long bytes) => ((double)bytes / MiB).ToString("N0", CultureInfo.InvariantCulture);
    }

    [Theory]
    [InlineData(128, true)]
    [InlineData(192, false)]
    public async Task A_limit_that_is_too_small_is_logged_at_startup(long limitMiB, bool warns)
    {
        await using var node = new RunningNode { MemoryLimitBytes = limitMiB * MiB };

        await node.StartAsync();

        var warning = $"limit of {limitMiB} MiB is too small";
        Assert.Equal(warns, node.Log.Lines.Any(line => line.Contains(warning, StringComparison.Ordinal)));
    }

    private static MemberOptions OptionsOf(bool inMemory = false, long cacheMiB = 8) => new()
    {
        Name = "n1",
        DataDirectory = "/data",
        InitialCluster = [],
        InMemory = inMemory,
        ValueCacheBytes = cacheMiB * MiB,
    };
}

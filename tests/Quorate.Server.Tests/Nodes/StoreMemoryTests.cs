using System.Net;
using System.Text.Json;
using Quorate.Server.Tests.Http;
using Quorate.Storage;

namespace Quorate.Server.Tests.Nodes;

/// <summary>Tests how a node detects its memory limit, and how it reports the store's memory use.</summary>
public sealed class StoreMemoryTests
{
    [Fact]
    public async Task Memory_shortage_is_reported_in_the_status_the_metrics_and_put_errors()
    {
        await using var node = new RunningNode();
        (node.MemoryLimitBytes, node.HasDefaultQuota) = (6 * 1024, true);
        await node.StartAsync();

        Answer? put = null;
        await Wait.UntilAsync(async () =>
            (put = await node.PostAsync("/key", """{"k":"v"}""")).Status == HttpStatusCode.InsufficientStorage);

        using var json = JsonDocument.Parse((await node.GetAsync("/status")).Text);
        var (status, metrics) = (json.RootElement, (await node.GetAsync("/metrics")).Text);
        Assert.Contains("is nearly out of memory", put!.Text, StringComparison.Ordinal);
        Assert.Contains("memory limit", status.GetProperty("warnings")[0].GetString(), StringComparison.Ordinal);
        Assert.InRange(status.GetProperty("storeMemoryBytes").GetInt64(), 1024, long.MaxValue);
        Assert.Equal(1024, status.GetProperty("storeMemoryLimitBytes").GetInt64());
        Assert.Contains("\nquorate_store_memory_limit_bytes 1024\n", metrics, StringComparison.Ordinal);
        Assert.Equal(
            Node.DefaultQuota.OnDisk(DiskRoom.Measure(node.Root)?.TotalBytes),
            status.GetProperty("quotaBytes").GetInt64());
    }

    [Fact]
    public async Task Put_rejected_for_low_memory_is_not_written_to_the_wal()
    {
        await using var node = new RunningNode();
        node.MemoryLimitBytes = 6 * 1024;
        await node.StartAsync();
        await Wait.UntilAsync(async () =>
            (await node.PostAsync("/key", """{"k":"v"}""")).Status == HttpStatusCode.InsufficientStorage);

        var put = await node.PostAsync("/key", """{"k":"rejected early"}""");
        await node.StopAsync();

        var files = Directory.GetFiles(Path.Join(node.MemberOptions.DataDirectory, "wal"));
        Assert.Equal(HttpStatusCode.InsufficientStorage, put.Status);
        Assert.DoesNotContain(files, static file => File.ReadAllBytes(file).AsSpan().IndexOf("rejected early"u8) >= 0);
    }

    [Fact]
    public async Task Metrics_show_that_values_were_flushed_from_memory_to_a_segment_file()
    {
        await using var node = new RunningNode();
        node.SnapshotCount = 1;
        await node.StartAsync();
        await node.Server.Ready;

        await node.PostAsync("/key", $$"""{"k":"{{new string('v', 5000)}}"}""");

        var metrics = "";
        await Wait.UntilAsync(async () =>
            (metrics = (await node.GetAsync("/metrics")).Text).Contains(
                "\nquorate_store_segments 1\n", StringComparison.Ordinal));
        Assert.Matches(@"\nquorate_store_segment_bytes \d{4,}\n", metrics);
        Assert.Contains("\nquorate_store_unflushed_bytes 0\n", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Value_cache_metric_grows_when_a_value_is_read_from_a_segment_file()
    {
        await using var node = new RunningNode { SnapshotCount = 1 };
        await node.StartAsync();
        await node.Server.Ready;
        await node.PostAsync("/key", $$"""{"k":"{{new string('v', 5000)}}"}""");
        await Wait.UntilAsync(async () =>
            (await node.GetAsync("/metrics")).Text.Contains("\nquorate_store_segments 1\n", StringComparison.Ordinal));

        await node.GetAsync("/key/k");

        Assert.Matches(@"\nquorate_store_value_cache_bytes 5\d{3}\n", (await node.GetAsync("/metrics")).Text);
    }

    // .NET limits the GC heap to 75% of a container's memory limit. Without such a limit, the heap may use all physical
    // memory.
    [Fact]
    public void GC_heap_limit_is_75_or_100_percent_of_the_detected_process_memory_limit()
    {
        var heap = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

        var percent = Math.Round(100.0 * heap / Assert.NotNull(ProcessMemory.FindLimitBytes()));

        Assert.Contains(percent, new double[] { 75, 100 });
    }
}

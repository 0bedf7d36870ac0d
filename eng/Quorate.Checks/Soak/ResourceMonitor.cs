using System.Diagnostics;

namespace Quorate.Checks;

/// <summary>Records what the nodes and the clients' process hold, and when the test machine itself stalls.</summary>
internal sealed class ResourceMonitor(Deployment deployment, Timeline timeline)
{
    /// <summary>Each resource, with the growth that still counts as level in addition to a quarter.</summary>
    public static readonly (string Name, Func<Timeline.Usage, double> Of, double Slack)[] Resources =
    [
        // Garbage can triple a leader's memory for a minute, depending on when full collections happen to run.
        ("Memory without garbage and value cache, MiB", RetainedMiB, 64),
        ("Threads", usage => usage.Threads, 16),
        ("File descriptors", usage => usage.Descriptors, 48),
    ];

    private const string Clients = "clients";
    private const double MiB = 1 << 20;

    private const int WarmUpMinutes = 5;

    // Per minute. It allows for the keys that the clients keep adding.
    private const double GrowthMiBMax = 1.5;

    // Half of the default election timeout.
    private const double StallSeconds = 0.5;

    private static readonly TimeSpan ScrapeTimeout = TimeSpan.FromMilliseconds(500);

    // This node is not restarted.
    private ClusterNode Spared => deployment.Cluster.Nodes[0];

    public async Task SampleAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync(stop))
        {
            var full = new[] { GCKind.Background, GCKind.FullBlocking }.Select(GC.GetGCMemoryInfo)
                .MaxBy(collection => collection.Index);
            Sample(Clients, Environment.ProcessId, GC.GetGCMemoryInfo().TotalCommittedBytes - full.PromotedBytes);
            var nodes = deployment.Cluster.Nodes;
            foreach (var (node, transientBytes) in nodes.Zip(await Task.WhenAll(nodes.Select(ReadTransientAsync))))
            {
                Sample(node.Name, node.Pid, transientBytes);
            }
        }
    }

    /// <summary>Times the nodes' disk, and the thread pool that carries their traffic.</summary>
    public async Task DetectStallsAsync(CancellationToken stop)
    {
        using var file = File.OpenHandle(deployment.PathOf("stall-probe"), FileMode.Create, FileAccess.Write);
        while (true)
        {
            var due = timeline.Now + 0.1;
            await Task.Delay(100, stop);
            RandomAccess.Write(file, [1], fileOffset: 0);
            RandomAccess.FlushToDisk(file);
            if (timeline.Now - due > StallSeconds)
            {
                timeline.MachineStalls.Enqueue(timeline.Now);
            }
        }
    }

    public void VerifyMemoryLimit()
    {
        var peak = timeline.Usages.Where(usage => usage.Name != Clients).MaxBy(usage => usage.MemoryMiB)!;
        timeline.Require(peak.MemoryMiB < Deployment.MemoryLimitBytes >> 20, $"{peak.Name} exceeded its memory limit.");
    }

    /// <summary>Compares the last two thirds of each long-lived process's life, which finds a jump.</summary>
    public void VerifyLevels()
    {
        foreach (var life in (Timeline.Usage[][])[LifeOf(Environment.ProcessId), LifeOf(Spared.Pid)])
        {
            var third = life.Length / 3;
            foreach (var (name, of, slack) in Resources)
            {
                var (before, after) = (life[third..^third].Median(of), life[^third..].Median(of));
                timeline.Require(
                    after <= (1.25 * before) + slack, $"{name}: {life[0].Name} grew from {before:F0} to {after:F0}.");
            }
        }
    }

    /// <summary>Limits the steady growth of the spared node's memory, and returns a summary.</summary>
    public string VerifyGrowth()
    {
        // Each minute counts with its 10th percentile, because steps use memory for a while. The growth is the median
        // slope between all pairs of minutes (the Theil-Sen estimator).
        var minutes = LifeOf(Spared.Pid).Where(usage => usage.Time > 60 * WarmUpMinutes)
            .GroupBy(usage => (int)usage.Time / 60, RetainedMiB)
            .Select(minute => (At: minute.Key, MiB: minute.Order().ElementAt(minute.Count() / 10))).ToList();
        var growth = (from first in minutes
                      from second in minutes
                      where second.At > first.At
                      select (second.MiB - first.MiB) / (second.At - first.At)).Median(slope => slope);
        var summary = $"The memory of {Spared.Name} grew by {growth:F2} MiB a minute; the limit is {GrowthMiBMax}.";
        timeline.Require(growth <= GrowthMiBMax, summary);
        return summary;
    }

    private static double RetainedMiB(Timeline.Usage usage) => Math.Max(0, usage.MemoryMiB - usage.TransientMiB);

    private Timeline.Usage[] LifeOf(int pid) => [.. timeline.Usages.Where(usage => usage.Pid == pid)];

    // Returns 0 if the node does not respond or is too old to have these metrics, so that all of its memory counts.
    private async Task<double> ReadTransientAsync(ClusterNode node)
    {
        try
        {
            using var limit = new CancellationTokenSource(ScrapeTimeout);
            var metrics = await deployment.Cluster.Client.ReadMetricsAsync(node.Url, limit.Token);
            return metrics.GetValueOrDefault("dotnet_gc_committed_bytes")
                - metrics.GetValueOrDefault("dotnet_gc_live_bytes")
                + metrics.GetValueOrDefault("quorate_store_value_cache_bytes");
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or IOException)
        {
            return 0;
        }
    }

    private void Sample(string name, int pid, double transientBytes)
    {
        try
        {
            using var process = Process.GetProcessById(pid);
            if (MemoryLimit.AnonymousBytes(process) is > 0 and var bytes)
            {
                timeline.Usages.Enqueue(
                    new(name, pid, timeline.Now, bytes / MiB, transientBytes / MiB, Count("task"), Count("fd")));
            }
        }
        catch (Exception e) when (e is ArgumentException or IOException or UnauthorizedAccessException)
        {
            // The node is being restarted.
        }

        int Count(string folder) => Directory.EnumerateFileSystemEntries($"/proc/{pid}/{folder}").Count();
    }
}

using System.Diagnostics;

namespace Quorate.Checks;

/// <summary>Records what the nodes and the clients' process hold, and when the test machine itself stalls.</summary>
internal sealed class ResourceMonitor(Deployment deployment, Timeline timeline)
{
    /// <summary>Each resource, with the growth that still counts as level in addition to a quarter.</summary>
    public static readonly (string Name, Func<Timeline.Usage, double> Of, double Slack)[] Resources =
    [
        ("Anonymous memory, MiB", usage => usage.MemoryMiB, 64),
        ("Threads", usage => usage.Threads, 16),
        ("File descriptors", usage => usage.Descriptors, 48),
    ];

    private const string Clients = "clients";

    // Half of the default election timeout.
    private const double StallSeconds = 0.5;

    public async Task SampleAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync(stop))
        {
            Sample(Clients, Environment.ProcessId);
            foreach (var node in deployment.Cluster.Nodes)
            {
                Sample(node.Name, node.Pid);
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

    /// <summary>Checks the memory limit, and compares the last two thirds of each long-lived process's life.</summary>
    public void Verify()
    {
        var peak = timeline.Usages.Where(usage => usage.Name != Clients).MaxBy(usage => usage.MemoryMiB)!;
        timeline.Require(peak.MemoryMiB < Deployment.MemoryLimitBytes >> 20, $"{peak.Name} exceeded its memory limit.");
        foreach (var pid in (int[])[Environment.ProcessId, deployment.Cluster.Nodes[0].Pid])
        {
            var life = timeline.Usages.Where(usage => usage.Pid == pid).ToArray();
            var third = life.Length / 3;
            foreach (var (name, of, slack) in Resources)
            {
                var (before, after) = (life[third..^third].Median(of), life[^third..].Median(of));
                timeline.Require(
                    after <= (1.25 * before) + slack, $"{name}: {life[0].Name} grew from {before:F0} to {after:F0}.");
            }
        }
    }

    private void Sample(string name, int pid)
    {
        try
        {
            using var process = Process.GetProcessById(pid);
            if (MemoryLimit.AnonymousBytes(process) is > 0 and var bytes)
            {
                timeline.Usages.Enqueue(new(name, pid, timeline.Now, bytes / 1048576.0, Count("task"), Count("fd")));
            }
        }
        catch (Exception e) when (e is ArgumentException or IOException or UnauthorizedAccessException)
        {
            // The node is being restarted.
        }

        int Count(string folder) => Directory.EnumerateFileSystemEntries($"/proc/{pid}/{folder}").Count();
    }
}

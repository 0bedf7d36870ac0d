namespace Quorate.Checks;

/// <summary>Watches a cluster as its operator does: with <c>status --check</c>, metrics and the alerts.</summary>
internal sealed class HealthObserver(Cluster cluster, Build build)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>The output of each check that failed.</summary>
    public List<string> FailedChecks { get; } = [];

    /// <summary>The alerts that fired, or that were waiting for their delay to pass.</summary>
    public string[] Alerts { get; private set; } = [];

    public int Compactions { get; private set; }

    /// <summary>The highest use of each resource at any member, in percent.</summary>
    public Dictionary<string, double> Peaks { get; } = [];

    /// <summary>Observes the cluster while some work runs. Prometheus gets a folder, and sees only this time.</summary>
    public async Task ObserveAsync(string folder, Func<Task> work)
    {
        using var prometheus = new PrometheusProcess(Directory.CreateDirectory(folder).FullName, cluster.Urls);
        await prometheus.WaitForAsync($"count(quorate_build_info) == {cluster.Nodes.Count}");
        var working = work();
        do
        {
            await Task.WhenAny(working, Task.Delay(Interval));
            using var check = new ChildProcess(build.CommandLine("status", "--check", "--endpoints", cluster.Urls));
            if (await check.AwaitExitAsync() != 0)
            {
                FailedChecks.Add(string.Join("; ", check.Lines));
            }
        }
        while (!working.IsCompleted);

        await working;
        Alerts = await prometheus.QueryAsync(
            $$"""
            count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[1h])
              or count_over_time(ALERTS{alertname!~"{{PrometheusProcess.BriefAlerts}}"}[1h]))
            """);
        Compactions = (int)await prometheus.ReadAsync("max(changes(etcd_debugging_mvcc_compact_revision[1h]))");
        Peaks["quota"] = await ReadPeakAsync("etcd_mvcc_db_total_size_in_bytes / quorate_store_quota_bytes");
        Peaks["memory"] = await ReadPeakAsync("quorate_store_memory_used_bytes / quorate_store_memory_limit_bytes");
        Peaks["disk"] = await ReadPeakAsync("1 - quorate_disk_headroom_bytes / quorate_disk_size_bytes");

        Task<double> ReadPeakAsync(string use) => prometheus.ReadAsync($"100 * max(max_over_time(({use})[1h:500ms]))");
    }
}

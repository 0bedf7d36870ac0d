using Quorate.Client;

namespace Quorate.Checks;

/// <summary>
/// Runs a <see cref="DrawnCase"/> on one build. It checks the three promises of docs/reference/space.md, and that no
/// member's anonymous memory exceeds its limit.
/// </summary>
/// <param name="context">The check.</param>
/// <param name="name">The heading of its column.</param>
/// <param name="build">The build that the members run.</param>
/// <param name="drawn">The case.</param>
/// <param name="threshold">The <see cref="Threshold"/> of another run, so that both write the same keys.</param>
internal sealed class DrawnRun(CheckContext context, string name, Build build, DrawnCase drawn, long? threshold = null)
    : IOrdinaryRun
{
    private const string KeptKey = "kept/key";
    private const int KeptVersions = 5;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly Timeline _timeline = new();
    private readonly Cluster _cluster = context.NewCluster(OrdinaryMachines.Count, $"{name}-{drawn.Seed}", 0, build);
    private readonly WriteCounter _written = new();
    private DrawnLoad? _load;
    private long? _writtenBytes;

    public string Name => name;

    public OrderedDictionary<string, double> Figures { get; } = [];

    public RunCost Cost => new(_load?.Rejected ?? 0, _writtenBytes);

    public bool IsQuiet => _timeline.Violations.IsEmpty;

    /// <summary>The memory threshold of which the keys take their share; null until it is known.</summary>
    public long? Threshold { get; private set; } = threshold;

    public async Task RunAsync()
    {
        await using var machines = new DrawnMachines(_cluster, drawn);
        await machines.AttachAsync();
        try
        {
            await using var cluster = _cluster;

            // This check is not about elections, and a burst can keep a busy machine from sending heartbeats.
            cluster.Flags = ["--election-timeout", "3000"];
            await cluster.StartAllAsync();
            await RunStepsAsync();
        }
        catch (Exception e) when (e is TimeoutException or QuorateException or HttpRequestException
            or UnexpectedExitException)
        {
            _timeline.Fail(e.Message);
        }

        string[] errors = [.. _timeline.Calls.Select(static call => call.Error).OfType<string>()];
        Figures["failed requests"] = errors.Length;
        Figures[$"peak anonymous memory{(machines.HasCgroups ? " in a cgroup" : "")}, MiB"] = machines.PeakBytes >> 20;
        Figures["seconds"] = _timeline.Now;
        _timeline.Require(errors is [], $"Requests failed: {string.Join(" | ", errors.Distinct().Take(3))}");
        _timeline.Require(machines.OomKills == 0, "The kernel killed a member for lack of memory.");
        _timeline.Require(machines.PeakBytes <= (long)drawn.MemoryMiB << 20, "A member exceeded its memory limit.");
    }

    private async Task RunStepsAsync()
    {
        await using var client = new QuorateClient(_cluster.Urls);
        var firstKept = await KeepHistoryAsync(client);
        var load = new DrawnLoad(_cluster, drawn, _timeline);
        _load = load;
        Threshold ??= (long)await WaitForMetricAsync("quorate_store_memory_limit_bytes");
        await using (var application = new Workloads(_timeline))
        {
            EverydayClients.Start(application, client, _timeline);
            await load.FillAsync(Threshold.Value);
            await load.ReloadAsync();
            await load.UseRequestIdsAsync();
            await load.BurstAsync(_cluster.Nodes, drawn.Backup);
            if (load.HasGivenUp)
            {
                return;
            }

            await application.WaitForRecoveryAsync();
        }

        Figures["backups aborted"] = load.WasBackupAborted ? 1 : 0;
        if (drawn.RestartsFollower)
        {
            await RestartFollowerAsync(load);
        }

        // A member that was killed has not done all its work.
        if (!load.HasGivenUp && _cluster.Nodes.All(static node => node.IsRunning))
        {
            _writtenBytes = _written.Measure(_cluster);
        }

        var kept = await client.History.GetAtAsync(KeyRange.Prefix(KeptKey), HistoryPoint.AtRevision(firstKept));
        _timeline.Require(await kept.KeyValues.AnyAsync(), "The history that a policy keeps is gone.");

        var isCompacted = await WaitForMetricAsync("etcd_debugging_mvcc_compact_revision") > 0;
        var isLogged = _cluster.Nodes.SelectMany(static node => node.ReadLog())
            .Any(static line => line.Contains(" early, because ", StringComparison.Ordinal));
        _timeline.Require(isLogged || !isCompacted, "History was compacted, but no log says so.");
        _timeline.Require(await _cluster.HashesAgreeAsync(Patience), "The members' hashes differ.");
    }

    // Returns the revision of the first version.
    private static async Task<long> KeepHistoryAsync(QuorateClient client)
    {
        await client.Policies.SetPrefixAsync("kept/", new() { KeepHistory = TimeSpan.FromHours(1) });
        for (var version = 1; version <= KeptVersions; version++)
        {
            await client.Kv.PutAsync(KeptKey, $"{version}");
        }

        return (await client.Kv.GetAsync(KeptKey)).First!.CreateRevision;
    }

    private async Task RestartFollowerAsync(DrawnLoad load)
    {
        var leader = await _cluster.WaitForLeaderAsync(Patience);
        var follower = _cluster.Nodes.Last(node => node != leader);
        _written.Measure(_cluster);
        _timeline.Require(await follower.StopAsync(), $"{follower.Name} did not stop cleanly.");
        await load.BurstAsync([.. _cluster.Nodes.Where(node => node != follower)], BackupPace.None);
        _cluster.Start(follower);
        await _cluster.WaitForCaughtUpAsync(follower, leader, Patience);
    }

    private async Task<double> WaitForMetricAsync(string metric)
    {
        var value = 0.0;
        await Cluster.WaitAsync(metric, Patience, async () =>
            (await _cluster.Client.ReadMetricsAsync(_cluster.Nodes[0].Url, default)).TryGetValue(metric, out value));
        return value;
    }
}

using System.Text.Json.Nodes;
using Quorate.Client;

namespace Quorate.Checks;

/// <summary>
/// Runs a production setup with long-lived clients through rounds of faults and administrative tasks, and checks safety
/// and recovery; see docs/internals/checks.md. The seed determines the settings, the links and the steps, but not the
/// timing of the processes.
/// </summary>
internal sealed class Soak(CheckContext context) : ICheck
{
    private const int ClientsPerTenant = 5, TransferSeconds = 2, GrowthMinutesMin = 25;
    private const int FrequentCollectionsSeedInterval = 3;
    private const string EarlyCompaction = " early, because ", PriorityTransfer = "its leader priority";
    private readonly int _seed = context.Number("--seed", 1);
    private readonly int _minutes = context.Number("--minutes", 30, whenShort: 0);
    private readonly int _nodes = context.Number("--nodes", 3) is (3 or 5) and var nodes
        ? nodes
        : throw new ArgumentException("--nodes accepts 3 or 5.");

    private readonly int _clients = Math.Max(1, context.Number("--clients", 20));
    private readonly int _roundTripMs = context.Number("--round-trip-ms", 20);
    private readonly string _report =
        Path.Combine(Checkout.Root, context.Text("--report", "artifacts/soak/report.html"));

    private readonly Timeline _timeline = new();
    private readonly List<string> _summary = [];

    public async Task<string?> FindSkipReasonAsync() =>
        await Prerequisites.CommandAsync([.. SlowNetwork.Unshare, "true"], "needs ip, and root or user namespaces.")
        ?? await Prerequisites.CommandAsync([S3Server.Program, "version"], "needs SeaweedFS's weed on PATH.")
        ?? await Prerequisites.CommandAsync([GoClient.Program, "version"], "needs etcdctl on PATH.");

    public async Task<bool> RunAsync()
    {
        if (!SlowNetwork.IsInNamespace)
        {
            // Spinning and profiling in this process would take the processor from the nodes.
            return await context.RerunUnderAsync(
                [.. SlowNetwork.Unshare, "env", "DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0", "DOTNET_TieredPGO=0"]);
        }

        // The links share the thread pool with the clients, whose TLS handshakes must not delay the peers' traffic.
        ThreadPool.SetMinThreads(16, 16);
        Directory.CreateDirectory(Path.GetDirectoryName(_report)!);
        Summarize($"Seed {_seed}: {_nodes} nodes, {_clients} .NET clients and etcdctl, "
            + $"with round trips of {_roundTripMs / 2} to {_roundTripMs} ms. Started at {DateTime.UtcNow:u}.");
        try
        {
            await using var deployment = new Deployment(context, ChooseBuild(), _nodes);
            await RunAsync(deployment, new Random(_seed));
        }
        catch (Exception e)
        {
            _timeline.Fail(e is TimeoutException or InvalidOperationException ? e.Message : e.ToString());
        }

        await File.WriteAllTextAsync(_report, new SoakReport(_timeline).Render(_summary));
        Console.WriteLine($"{_timeline.Violations.Count} violations. The report is {_report}");
        return _timeline.Violations.IsEmpty;
    }

    // Unlike the settings, this applies from the first startup, so it includes the node that is never restarted.
    private Build ChooseBuild()
    {
        if (_seed % FrequentCollectionsSeedInterval != 0)
        {
            return context.Build;
        }

        Summarize("The nodes have a small generation 0, so garbage collections are frequent.");
        return context.Build.WithFrequentCollections();
    }

    private async Task RunAsync(Deployment deployment, Random random)
    {
        var settings = SoakSettings.Choose(random, _nodes);
        Summarize($"Settings: {settings}.");
        await deployment.StartAsync(TimeSpan.FromMilliseconds(_roundTripMs), random);
        await using var admin = deployment.NewAdminClient(deployment.Endpoints);
        var tenants = await CreateUsersAsync(admin);
        var applications = Enumerable.Range(0, _clients).Select(number =>
            new Application(number, tenants[number / ClientsPerTenant], deployment, _timeline, random.Next())).ToList();
        var monitor = new ResourceMonitor(deployment, _timeline);
        var registers = new Registers(deployment.Cluster, pauseMs: 200);
        try
        {
            await using var fleet = new ServiceFleet(tenants[^1], deployment, _timeline);
            await using var workloads = new Workloads(_timeline);
            workloads.Run("The resource monitor", monitor.SampleAsync);
            workloads.Run("The stall detector", monitor.DetectStallsAsync);
            await Parallel.ForEachAsync(
                applications, new ParallelOptions { MaxDegreeOfParallelism = ClientsPerTenant },
                async (application, _) => await application.StartAsync(workloads));
            await new GoClient(tenants[0], deployment).StartAsync(workloads, random);
            await fleet.StartAsync(workloads, random);
            registers.Start();
            await Task.WhenAll(workloads.WaitForRecoveryAsync(), registers.WaitForMoreAsync(1));
            var scenarios = new Scenarios(deployment, admin, tenants, fleet, workloads, registers, settings, random);
            await RunRoundsAsync(deployment, scenarios, workloads);
            await deployment.WaitForBackupAndTracesAsync();
        }
        finally
        {
            await registers.StopAsync();
            await Task.WhenAll(applications.Select(application => application.DisposeAsync().AsTask()));
        }

        // A violation ends the rounds early, which may leave too few samples to show a trend.
        var ranToEnd = _timeline.Violations.IsEmpty;
        var (isLinearizable, history) = await registers.VerifyAsync();
        _timeline.Require(isLinearizable, history);
        Summarize($"Registers: {history}.");
        monitor.VerifyMemoryLimit();
        if (ranToEnd && !context.IsShort)
        {
            monitor.VerifyLevels();
        }

        if (ranToEnd && _minutes >= GrowthMinutesMin)
        {
            Summarize(monitor.VerifyGrowth());
            _timeline.Require(
                settings.PreferredNode is null || deployment.FindLogLines(PriorityTransfer).Any(),
                "Leadership never moved to the member with a priority.");
        }

        await VerifyNodesAsync(deployment, tenants);
        await VerifyLastBackupAsync(deployment, tenants);
        Summarize($"{_timeline.Steps.Count} steps, {_timeline.Calls.Count:N0} calls "
            + $"({_timeline.Calls.Count(call => call.Error is not null):N0} failed), "
            + $"{tenants.Sum(tenant => tenant.Acknowledged):N0} writes verified, {deployment.CountBackups()} backups, "
            + $"{deployment.FindLogLines(EarlyCompaction).Count()} early compactions, "
            + $"{deployment.FindLogLines(PriorityTransfer).Count()} transfers by priority, "
            + $"{deployment.Traces.Exports} trace exports, {_timeline.MachineStalls.Count} machine stalls.");
    }

    private async Task<Tenant[]> CreateUsersAsync(QuorateClient admin)
    {
        var tenants = Enumerable.Range(0, ((_clients - 1) / ClientsPerTenant) + 1)
            .Select(number => new Tenant($"team{number}", _timeline)).ToArray();
        await Task.WhenAll(tenants.Select(tenant => tenant.CreateAsync(admin)));
        await GreedyTenant.CreateAsync(admin);
        foreach (var user in (string[])["root", "load"])
        {
            await admin.Auth.AddUserAsync(user, password: null);
            await admin.Auth.GrantRoleAsync(user, "root");
        }

        await admin.Auth.EnableAsync();
        return tenants;
    }

    // Runs one whole round, and then more steps until the time is up. It stops after a step with a violation.
    private async Task RunRoundsAsync(Deployment deployment, Scenarios scenarios, Workloads workloads)
    {
        var end = _timeline.Now + (60 * _minutes);
        var leadership = await FindLeaderAsync(deployment.Cluster);
        for (var isFirst = true; ; isFirst = false)
        {
            foreach (var scenario in scenarios.NextRound(isFirst))
            {
                if (!_timeline.Violations.IsEmpty || (!isFirst && _timeline.Now > end))
                {
                    return;
                }

                leadership = await RunStepAsync(deployment, scenario(leadership.Leader), workloads, leadership.Term);
            }
        }
    }

    private async Task<(ClusterNode Leader, long Term)> RunStepAsync(
        Deployment deployment, Scenario scenario, Workloads workloads, long termBefore)
    {
        var (cluster, steps, start) = (deployment.Cluster, _timeline.Steps, _timeline.Now);
        Console.WriteLine($"{start,6:F0} s  {scenario.Name}");
        steps.Add(new(scenario.Name, scenario.IsFault, start, End: start, Recovered: null, NewTerms: 0));
        await scenario.Run();
        steps[^1] = steps[^1] with { End = _timeline.Now };
        await cluster.WaitForHealthAsync(Deployment.RecoveryLimit);
        await workloads.WaitForRecoveryAsync();
        var (leader, term) = await FindLeaderAsync(cluster);
        steps[^1] = steps[^1] with { Recovered = _timeline.Now, NewTerms = term - termBefore };

        // A transfer to the preferred member is a short election. It may also make the step's follower the leader.
        var transfers = deployment.FindLogLines(PriorityTransfer).Select(line => _timeline.TimeOf(line.Split(' ')[0]))
            .Where(at => at > start - TransferSeconds).ToList();
        _timeline.Require(
            transfers.Count <= 2 || scenario.Impact == Impact.Leader,
            $"Leadership moved by priority {transfers.Count} times during \"{scenario.Name}\".");
        var impact = transfers.Count > 0 && scenario.Impact == Impact.Calls ? Impact.Leader : scenario.Impact;
        var failed = _timeline.Calls.FirstOrDefault(call => call.Start >= start && call.Error is not null
            && !transfers.Exists(at => call.Start < at + TransferSeconds && call.Start + call.Seconds > at));
        var excess = impact < Impact.Leader && term > termBefore + transfers.Count ? $"the term rose to {term}"
            : impact < Impact.Calls && failed.Error is not null ? $"{failed.Feature} failed: {failed.Error}"
            : impact < Impact.Calls && (await cluster.WaitForStatusAsync(leader)).Stalled is [var stalled, ..]
                ? $"{stalled} was reported as stalled"
            : null;
        if (excess is not null && _timeline.HasMachineStalled(start, _timeline.Now))
        {
            Summarize($"The test machine stalled during \"{scenario.Name}\" at {start:F0} s, and {excess}.");
        }
        else
        {
            _timeline.Require(excess is null, $"Without a cause, during \"{scenario.Name}\", {excess}.");
        }

        return (leader, term);
    }

    private static async Task<(ClusterNode Leader, long Term)> FindLeaderAsync(Cluster cluster)
    {
        var leader = await cluster.WaitForLeaderAsync(Deployment.RecoveryLimit);
        return (leader, (await cluster.WaitForStatusAsync(leader)).Term);
    }

    private async Task VerifyNodesAsync(Deployment deployment, Tenant[] tenants)
    {
        var cluster = deployment.Cluster;
        _timeline.Require(await cluster.HashesAgreeAsync(Deployment.RecoveryLimit), "The members' hashes differ.");
        foreach (var node in cluster.Nodes)
        {
            await using var client = deployment.NewAdminClient(node.Url);
            await Task.WhenAll(tenants.Select(tenant => tenant.VerifyAsync(node.Name, client, long.MaxValue)));
            var error = node.ReadLog().FirstOrDefault(IsUnexpected);
            _timeline.Require(error is null, $"{node.Name} logged: {error}");
        }

        var audited = cluster.Nodes.Select(deployment.AuditLogOf).Where(File.Exists).SelectMany(File.ReadLines)
            .Select(line => JsonNode.Parse(line)!).Where(record => (string?)record["user"] == "load")
            .Select(record => (string)record["action"]!).ToList();
        foreach (var action in (string[])["revert", "compact", "replace"])
        {
            _timeline.Require(
                audited.Exists(name => name.Contains(action, StringComparison.OrdinalIgnoreCase))
                    || !_timeline.Steps.Exists(step => step.Name.Contains(action)),
                $"The audit logs have no {action}.");
        }
    }

    private bool IsUnexpected(string logLine) => logLine.Split(' ', 3) switch
    {
        [_, "error" or "fatal", var message] => !message.Contains("backup failed"),
        [var time, "warn", var message] when message.Contains("I/O thread has been blocked") =>
            !_timeline.HasMachineStalled(_timeline.TimeOf(time), _timeline.TimeOf(time)),
        _ => logLine.Contains("unobserved exception"),
    };

    private async Task VerifyLastBackupAsync(Deployment deployment, Tenant[] tenants)
    {
        _timeline.Require(await deployment.Cluster.StopAllAsync(), "A node did not shut down cleanly.");
        var backups = await deployment.ListBackupsAsync();
        _timeline.Require(
            backups.Count(url => url.Contains(Deployment.OldBackupPrefix)) == Deployment.OldBackups,
            "Retention deleted backups of a former member.");

        var restored = context.NewCluster(nodes: 1, "restored", portOffset: 120, certificates: deployment.Certificates);
        var node = restored.Nodes[0];
        var merged = Path.Combine(context.Folder, "merged.db.gpg");
        var merge = await deployment.RunAsync(
            ["snapshot", "merge", Deployment.BackupUrl, merged, .. deployment.BackupKeyFlags]);
        await deployment.RunAsync(
        [
            "snapshot", "restore", merged, "--name", node.Name, "--data-dir", node.Data,
            "--initial-cluster", $"{node.Name}={node.PeerUrl}", .. deployment.BackupKeyFlags,
        ]);
        await restored.StartAllAsync();

        var revision = long.Parse(merge.Split($"{merged} at revision ")[1].Split(' ', ';', '\n')[0]);
        await using var client = deployment.NewAdminClient(node.Url);
        await Task.WhenAll(tenants.Select(tenant => tenant.VerifyAsync("the restored backup", client, revision)));
        _timeline.Require(
            (await client.Policies.ListAsync()).Users.Count == tenants.Length, "The restored backup lacks policies.");
        Summarize($"Restored the last backup and its changes, at revision {revision:N0}.");
    }

    private void Summarize(string line)
    {
        _summary.Add(line);
        Console.WriteLine(line);
    }
}

using Quorate.Client;

namespace Quorate.Checks;

/// <summary>
/// The steps of a soak run. The first rolling restart applies the seed's settings. After it, the first node is never
/// restarted, so that leaks show.
/// </summary>
internal sealed class Scenarios(
    Deployment deployment, IQuorateClient admin, Tenant[] tenants, ServiceFleet fleet, Workloads workloads,
    Registers registers, SoakSettings settings, Random random)
{
    private const int ImportedKeys = 500;

    private Cluster Cluster => deployment.Cluster;

    private string[] Nodes => deployment.NodeHosts;

    private List<FaultyLink> ServiceLinks =>
        deployment.Network.Between(Nodes, [Deployment.S3Host, Deployment.TraceHost]);

    /// <summary>Every scenario once, in seeded order. Each function takes the leader at the time of its step.</summary>
    public Func<ClusterNode, Scenario>[] NextRound(bool isFirst)
    {
        Func<ClusterNode, Scenario>[] round =
        [
            _ => new("restart members in turn", Impact.Leader, () => RestartInTurnAsync(isFirst), IsFault: false),
            _ => new("greedy tenant", Impact.None, FloodAsync),
            _ => new("import and revert", Impact.None, ImportAndRevertAsync, IsFault: false),
            _ => new("edit around locks", Impact.None, EditAroundLocksAsync, IsFault: false),
            _ => new("idle", Impact.None, IdleAsync, IsFault: false),
            _ => new("compact", Impact.None, CompactAsync, IsFault: false),
            _ => new("renew certificates", Impact.None, RenewCertificatesAsync, IsFault: false),
            leader => On(Pick(Cluster.Nodes.Skip(1)), leader, "replace", ReplaceAsync) with { IsFault = false },
            leader => new("kill the leader", Impact.Leader, () => KillLeaderAsync(leader)),
            leader => On(Pick(Cluster.Nodes.Skip(1).Except([leader])), leader, "kill", KillAsync),
            leader => On(PickFavoring(leader), leader, "pause", PauseAsync),
            leader => On(PickFavoring(leader), leader, "partition", node => CutAsync(node, Nodes)),
            leader => On(PickFavoring(leader), leader, "drop large packets of", DropLargePacketsAsync),
            leader => new("stall one peer connection", Impact.Calls, () => StallOneConnectionAsync(leader)),
            leader => new("throttle the leader's links", Impact.Calls, () => ThrottleAsync(leader)),
            leader => On(PickFavoring(leader), leader, "cut clients off", node => CutAsync(node, Deployment.ClientHost))
                with { Impact = Impact.Calls },
            _ => new("redeploy the service", Impact.None, RedeployServiceAsync, IsFault: false),
            _ => new("crash a service instance and lose the quorum", Impact.Leader, LoseQuorumAsync),
            _ => new("reset connections", Impact.Calls, ResetConnectionsAsync),
            _ => new("reset during writes", Impact.Calls, ResetDuringWritesAsync),
            _ => new("slow S3 and traces", Impact.None, SlowDownServicesAsync),
            _ => new("stop S3 and traces", Impact.None, StopServicesAsync),
        ];

        // The greedy tenant runs twice: with the initial settings, and with the seed's after the first restart.
        random.Shuffle(round.AsSpan(isFirst ? 2 : 0));
        return isFirst ? [round[1], .. round] : round;
    }

    private static Scenario On(ClusterNode node, ClusterNode leader, string verb, Func<ClusterNode, Task> run) =>
        node == leader
            ? new($"{verb} leader {node.Name}", Impact.Leader, () => run(node))
            : new($"{verb} follower {node.Name}", Impact.Calls, () => run(node));

    private ClusterNode Pick(IEnumerable<ClusterNode> nodes) => nodes.ElementAt(random.Next(nodes.Count()));

    private ClusterNode PickFavoring(ClusterNode leader) => Pick([leader, Pick(Cluster.Nodes.Except([leader]))]);

    // A fault outlasts the longest election timeout.
    private Task HoldFaultAsync() => Task.Delay(random.Next(2500, 6000));

    private async Task RestartInTurnAsync(bool isFirst)
    {
        if (isFirst)
        {
            deployment.Configure(settings);
        }

        foreach (var node in Cluster.Nodes.Skip(isFirst ? 0 : 1))
        {
            if (!await node.StopAsync())
            {
                throw new InvalidOperationException($"{node.Name} did not shut down cleanly.");
            }

            Cluster.Start(node);
            await Cluster.WaitForHealthAsync(Deployment.RecoveryLimit);
        }
    }

    // An idle member sleeps between heartbeats, takes a checkpoint and returns memory to the system.
    private async Task IdleAsync()
    {
        workloads.Gate.Close();
        registers.Pause();
        await Task.Delay(random.Next(8000, 15_000));
        workloads.Gate.Open();
        registers.Resume();
    }

    // Imports settings, overwrites them by mistake, and reverts the mistake in one large entry.
    private async Task ImportAndRevertAsync()
    {
        var good = await ImportAsync(new string((char)('a' + random.Next(26)), 8000));
        await ImportAsync("wrong");
        await deployment.AdministerAsync("revert", "imported/", "--to", $"{good.Header.Revision}", "--yes");
        var reverted = await admin.Kv.GetAsync(KeyRange.Prefix("imported/"));
        if (reverted.KeyValues.Count(pair => pair.Value == good.First!.Value) != ImportedKeys)
        {
            throw new InvalidOperationException("The revert did not restore the imported values.");
        }
    }

    // Edits a prefix that has a setting and the lock that a tenant's applications compete for. This client holds the
    // lock during the first edits, so an application that got it then would be a second holder.
    private async Task EditAroundLocksAsync()
    {
        var tenant = tenants[random.Next(tenants.Length)];
        var (prefix, setting) = ($"{tenant.Name}/lock", $"{tenant.Name}/lock-setting");
        var good = (await admin.Kv.PutAsync(setting, "good")).Header.Revision;
        using var limit = new CancellationTokenSource(Deployment.RecoveryLimit);
        await using (var held = await admin.Lock.AcquireAsync(prefix, cancellationToken: limit.Token))
        {
            tenant.OnAcquired("lock", held.FencingToken, held.Lost);
            await EditAsync();
            if ((await admin.Kv.GetAsync(held.Key)).First?.CreateRevision != held.FencingToken)
            {
                throw new InvalidOperationException("An edit took the lock from its holder.");
            }
        }

        await EditAsync();

        async Task EditAsync()
        {
            await admin.History.MoveAsync(prefix, "moved/lock", new() { IsPrefix = true, Overwrite = true });
            var reverted = await admin.History.RevertAsync(KeyRange.Prefix(prefix), HistoryPoint.AtRevision(good));
            if (reverted.Differences is not [{ After: { } restored }] || restored.Value != "good")
            {
                throw new InvalidOperationException("The revert did not restore exactly the moved setting.");
            }
        }
    }

    private async Task<GetAnswer> ImportAsync(string value)
    {
        var file = deployment.PathOf("import.env");
        await File.WriteAllLinesAsync(file, Enumerable.Range(0, ImportedKeys).Select(key => $"KEY{key}={value}"));
        await deployment.AdministerAsync("import", file, "--prefix", "imported/");
        var imported = await admin.Kv.GetAsync("imported/KEY0");
        return imported.First?.Value == value ? imported : throw new InvalidOperationException("The import is lost.");
    }

    // Every other client must keep working, and keep its history, while the greedy tenant takes all that it can get.
    private async Task FloodAsync()
    {
        var before = new GetOptions { Revision = (await admin.Kv.PutAsync("bystander", "before")).Header.Revision };
        await admin.Kv.DeleteAsync("bystander");
        await GreedyTenant.FloodAsync(deployment);
        if (deployment.Settings.CompactsEarly && (await admin.Kv.GetAsync("bystander", before)).First is null)
        {
            throw new InvalidOperationException("The greedy tenant has cost another key its history.");
        }

        await workloads.WaitForRecoveryAsync();
        await CompactAsync();
    }

    private Task CompactAsync() =>
        deployment.AdministerAsync("compact", $"{tenants.Min(tenant => tenant.WatchedRevision)}");

    private async Task RenewCertificatesAsync()
    {
        await deployment.IssueCertificatesAsync("--renew");
        foreach (var node in Cluster.Nodes)
        {
            var expiry = deployment.Certificates.Load(Certificates.ServerStem(node.Name)).TargetCertificate.NotAfter;
            await using var client = deployment.NewAdminClient(node.Url);
            await Cluster.WaitAsync($"new certificate at {node.Name}", Deployment.RecoveryLimit, async () =>
                (await client.Admin.GetStatusAsync()).Certificates.Any(loaded => loaded.NotAfter == expiry));
        }
    }

    // Follows the manual's steps for a member that has lost its disk.
    private async Task ReplaceAsync(ClusterNode node)
    {
        await node.KillAsync();
        Directory.Delete(node.Data, recursive: true);
        Cluster.Start(node, "--bootstrap", "never");
        await Cluster.WaitForStatusAsync(node);
        await deployment.AdministerAsync("member", "replace", node.Name, "--peer-urls", node.PeerUrl);
    }

    private async Task KillLeaderAsync(ClusterNode leader)
    {
        var other = Pick(Cluster.Nodes.Skip(1));
        if (leader == Cluster.Nodes[0])
        {
            await deployment.AdministerAsync("leader", "transfer", other.Name);
            leader = other;
        }

        await KillAsync(leader);
    }

    private async Task KillAsync(ClusterNode node)
    {
        await node.KillAsync();
        await Task.WhenAll(HoldFaultAsync(), Cluster.WaitForLeaderAsync(Deployment.RecoveryLimit));
        Cluster.Start(node);
    }

    private async Task RedeployServiceAsync()
    {
        for (var replaced = 0; replaced < ServiceFleet.Size; replaced++)
        {
            await fleet.ReplaceOldestAsync();
        }
    }

    // The crashed instance stays registered for the whole outage, and the others lose their leases.
    private async Task LoseQuorumAsync()
    {
        await fleet.CrashOldestAsync();
        var links = deployment.Network.Between(Nodes, Nodes);
        links.ForEach(link => link.IsCut = true);
        await Task.Delay(ServiceFleet.LeaseDuration);
        links.ForEach(link => link.IsCut = false);
        await fleet.AddInstanceAsync();
    }

    private async Task PauseAsync(ClusterNode node)
    {
        node.Pause();
        await HoldFaultAsync();
        node.Continue();
    }

    private async Task CutAsync(ClusterNode node, params string[] from)
    {
        var links = deployment.Network.Between([deployment.HostOf(node)], from);
        links.ForEach(link => link.IsCut = true);
        await HoldFaultAsync();
        links.ForEach(link => link.IsCut = false);
    }

    // The limit lets TLS handshakes pass. The other members must commit a large write, and the node must be reported.
    private async Task DropLargePacketsAsync(ClusterNode node)
    {
        var links = deployment.Network.Between([deployment.HostOf(node)], Nodes);
        var others = Cluster.Nodes.Except([node]).ToList();
        links.ForEach(link => link.PacketBytesMax = 8000);
        await Cluster.WaitAsync("a large write", Deployment.RecoveryLimit, async () =>
            (await Task.WhenAll(others.Select(other => Cluster.Client.PutAsync(other.Url, "large", new('v', 100_000)))))
            .Contains(Outcome.Acknowledged));
        await Cluster.WaitAsync($"a report of {node.Name}", Deployment.RecoveryLimit, async () =>
            await Cluster.Client.StatusAsync(others[0].Url) is { } status
            && status.Stalled.Contains(node.Name) && !await Cluster.Client.IsHealthyAsync(node.Url));
        links.ForEach(link => link.PacketBytesMax = int.MaxValue);
    }

    // Each link carries the connection that one of its two hosts has dialed.
    private async Task StallOneConnectionAsync(ClusterNode leader)
    {
        var links = deployment.Network.Between([deployment.HostOf(leader)], Nodes);
        var link = links[random.Next(links.Count)];
        link.IsCut = true;
        await HoldFaultAsync();
        link.IsCut = false;
    }

    // The entry takes two election timeouts to arrive, and heartbeats share its bandwidth.
    private async Task ThrottleAsync(ClusterNode leader)
    {
        var links = deployment.Network.Between([deployment.HostOf(leader)], Nodes);
        links.ForEach(link => link.BytesPerSecond = 500_000);
        await Cluster.WaitAsync("a large write", Deployment.RecoveryLimit, async () =>
            await Cluster.Client.PutAsync(leader.Url, "large", new('v', 1_000_000)) == Outcome.Acknowledged);
        links.ForEach(link => link.BytesPerSecond = FaultyLink.WanBytesPerSecond);
    }

    // The intervals vary, so that the resets hit handshakes, logins, calls and open streams.
    private async Task ResetConnectionsAsync()
    {
        ServiceLinks.ForEach(link => link.Reset());
        var links = deployment.Network.Between([Deployment.ClientHost], Nodes);
        for (var reset = 0; reset < 12; reset++)
        {
            links.ForEach(link => link.Reset());
            await Task.Delay(random.Next(50, 700));
        }
    }

    // This lasts long enough for every lease to become due for renewal.
    private async Task ResetDuringWritesAsync()
    {
        var links = deployment.Network.Between([Deployment.ClientHost], Nodes);
        links.ForEach(link => link.ResetsOnWrite = true);
        await Task.Delay(Application.LongTtl / 3);
        links.ForEach(link => link.ResetsOnWrite = false);
    }

    private async Task SlowDownServicesAsync()
    {
        var delay = TimeSpan.FromSeconds(1);
        ServiceLinks.ForEach(link => (link.RoundTrip, link.BytesPerSecond) = (link.RoundTrip + delay, 50_000));
        await Task.Delay(Deployment.BackupInterval);
        ServiceLinks.ForEach(link =>
            (link.RoundTrip, link.BytesPerSecond) = (link.RoundTrip - delay, FaultyLink.WanBytesPerSecond));
        await deployment.WaitForBackupAndTracesAsync();
    }

    private async Task StopServicesAsync()
    {
        var traces = deployment.Network.Between(Nodes, [Deployment.TraceHost]);
        traces.ForEach(link => link.IsCut = true);
        deployment.S3.KillGateway();
        await Task.Delay(Deployment.BackupInterval);
        traces.ForEach(link => link.IsCut = false);
        await deployment.S3.StartGatewayAsync();
        await deployment.WaitForBackupAndTracesAsync();
    }
}

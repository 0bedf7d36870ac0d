using Quorate.Client;

namespace Quorate.Checks;

/// <summary>The source of the <see cref="Standby"/> check: Quorate or etcd, which can lose its data.</summary>
internal sealed class StandbySource
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly Build _quorate;
    private readonly string _etcd, _snapshot;

    public StandbySource(CheckContext context)
    {
        (_quorate, _etcd) = (context.Build, context.Text("--etcd", ""));
        _snapshot = Path.Combine(context.Folder, "source.db");
        Cluster = context.NewCluster(nodes: 3, "source", build: IsEtcd ? Build.OfEtcd(_etcd) : null);
    }

    /// <summary>How the data is lost. The cluster id stays the same.</summary>
    public enum Loss
    {
        /// <summary>All members start empty.</summary>
        Wipe,

        /// <summary>All members are restored from a snapshot.</summary>
        Restore,

        /// <summary>All members start from older copies of their directories.</summary>
        Rollback,
    }

    public Cluster Cluster { get; }

    public bool IsEtcd => _etcd.Length > 0;

    /// <summary>Starts the members that are not running.</summary>
    public Task StartAsync()
    {
        foreach (var node in Cluster.Nodes.Where(static node => !node.IsRunning))
        {
            Cluster.Start(node);
        }

        return Cluster.WaitForHealthAsync(Limit);
    }

    public async Task KillLeaderAsync(QuorateClient client, Func<Task> outage)
    {
        var statuses = await Task.WhenAll(Cluster.Nodes.Select(node => client.Maintenance.GetStatusAsync(node.Url)));
        var leader = Array.FindIndex(statuses, static status => status.Leader == status.Header.MemberId);
        await Cluster.Nodes[Math.Max(leader, 0)].KillAsync();
        await outage();
        await StartAsync();
    }

    /// <summary>Saves what the loss goes back to.</summary>
    public Task BackUpAsync(Loss loss) => loss switch
    {
        Loss.Restore => RunAsync("snapshot", "save", _snapshot, "--endpoints", Cluster.Nodes[0].Url),
        Loss.Rollback => WhileDownAsync(static node => Checkout.RunAsync("cp", "-a", node.Data, CopyOf(node))),
        _ => Task.CompletedTask,
    };

    public Task ReplaceDataAsync(Loss loss, Action whileDown) => WhileDownAsync(
        node =>
        {
            Directory.Delete(node.Data, recursive: true);
            var members = string.Join(',', Cluster.Nodes.Select(static one => $"{one.Name}={one.PeerUrl}"));
            return loss switch
            {
                Loss.Restore => RunAsync(
                    "snapshot", "restore", _snapshot, "--name", node.Name, "--data-dir", node.Data,
                    "--initial-cluster", members, "--initial-advertise-peer-urls", node.PeerUrl),
                Loss.Rollback => Task.Run(() => Directory.Move(CopyOf(node), node.Data)),
                _ => Task.CompletedTask,
            };
        },
        whileDown);

    private static string CopyOf(ClusterNode node) => $"{node.Data}.copy";

    private async Task WhileDownAsync(Func<ClusterNode, Task> change, Action? then = null)
    {
        await Cluster.KillAllAsync();

        // A source that loses data on purpose has no linearizable history to verify.
        Cluster.VerifiedFaults = Cluster.Faults;
        await Task.WhenAll(Cluster.Nodes.Select(change));
        then?.Invoke();
        await StartAsync();
    }

    // etcd 3.6 restores snapshots only with etcdutl, which etcd 3.4 does not have.
    private Task<string> RunAsync(params string[] arguments)
    {
        var folder = IsEtcd ? Path.GetDirectoryName(Path.GetFullPath(_etcd))! : "";
        var etcdutl = Path.Combine(folder, "etcdutl");
        string[] line = !IsEtcd ? _quorate.CommandLine(arguments)
            : arguments[1] == "restore" && File.Exists(etcdutl) ? [etcdutl, .. arguments]
            : [Path.Combine(folder, "etcdctl"), .. arguments];
        return Checkout.RunAsync(line[0], line[1..]);
    }
}

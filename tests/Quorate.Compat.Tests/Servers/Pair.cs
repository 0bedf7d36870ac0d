using Google.Protobuf;
using Quorate.Compat.Tests.Alike;
using Quorate.Protocol;
using Cluster = Quorate.TestKit.Cluster;

namespace Quorate.Compat.Tests.Servers;

/// <summary>An etcd cluster and a Quorate cluster of the same size, which start at the same revision.</summary>
public abstract class Pair(int members, params string[] flags) : IAsyncLifetime
{
    private const int PortsOfNode = 10;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private readonly TempFolder _folder = new();
    private Cluster? _etcd;
    private Cluster? _quorate;
    private bool _hasBegun;

    /// <summary>The client URLs of the etcd members.</summary>
    public IReadOnlyList<string> EtcdUrls => [.. _etcd!.Nodes.Select(static node => node.Url)];

    /// <summary>The client URLs of the Quorate members.</summary>
    public IReadOnlyList<string> QuorateUrls => [.. _quorate!.Nodes.Select(static node => node.Url)];

    /// <summary>The processes of real etcd.</summary>
    public Cluster Etcd => _etcd!;

    /// <summary>The Quorate processes.</summary>
    public Cluster Ours => _quorate!;

    public async Task InitializeAsync()
    {
        // Reserve extra ports, so that a test can add one member to each cluster.
        var portsEach = PortsOfNode * (members + 1);
        var ports = Ports.TakeRow(2 * portsEach);
        _etcd = NewCluster("etcd", ports, Build.OfEtcd(EtcdPrograms.Etcd));
        _etcd.Flags = ["--logger", "zap", "--log-level", "error", "--unsafe-no-fsync", .. flags];
        _quorate = NewCluster("quorate", ports + portsEach, Build.UnderTest);
        _quorate.Flags = flags;
        foreach (var cluster in new[] { _etcd, _quorate })
        {
            cluster.Nodes.ToList().ForEach(node => cluster.Start(node));
            await cluster.WaitForHealthAsync(Patience);
        }

        using var etcd = new Side("etcd", EtcdUrls[0]);
        using var quorate = new Side("quorate", QuorateUrls[0]);
        await LevelAsync(etcd, quorate);
        _hasBegun = true;
    }

    public async Task DisposeAsync()
    {
        foreach (var cluster in new[] { _quorate, _etcd })
        {
            await (cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
        }

        // If a cluster failed to start, keep the folder, because its logs show why.
        if (_hasBegun)
        {
            _folder.Dispose();
        }
    }

    private static async Task LevelAsync(Side etcd, Side quorate)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("level") };
        await Task.WhenAll(etcd.AskAsync(put), quorate.AskAsync(put));
        while (etcd.Revision != quorate.Revision)
        {
            await (etcd.Revision < quorate.Revision ? etcd : quorate).AskAsync(put);
        }
    }

    private Cluster NewCluster(string name, int ports, Build build) =>
        new(Directory.CreateDirectory(Path.Combine(_folder, name)).FullName, ports, members, build);
}

/// <summary>Single-member clusters of etcd and Quorate.</summary>
public sealed class LoneMembers() : Pair(members: 1);

/// <summary>Three-member clusters of etcd and Quorate, which keep their leaders through a short stall.</summary>
public sealed class ThreeMembers() : Pair(members: 3, "--election-timeout", "3000");

using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>The transaction clients of a workload, and their final checks.</summary>
internal sealed class TxnClients
{
    private readonly SimCluster _cluster;
    private readonly List<TxnClient> _clients;

    public TxnClients(SimCluster cluster, int count, SimRandom random)
    {
        _cluster = cluster;
        _clients = [.. Enumerable.Range(1, count).Select(at => new TxnClient(cluster, at, random.Fork($"{at}")))];
    }

    /// <summary>The transactions that have ended.</summary>
    public List<TxnRecord> History { get; } = [];

    /// <summary>
    /// Starts the clients once the feature level allows transactions. The level rises only while all members are up.
    /// </summary>
    public void Begin()
    {
        _cluster.RunUntil(
            () => _clients.Count == 0 || _cluster.Nodes[0].Member?.Machine.FeatureLevel == FeatureLevels.Latest,
            100 * _cluster.Plan.ElectionTimeoutUs, "feature level of transactions");
        _clients.ForEach(client => client.Resume());
    }

    /// <summary>
    /// In a healed cluster, waits until all commit outcomes are known and no transaction still holds back compaction or
    /// reserves a key range. Then checks that the history is serializable.
    /// </summary>
    public void RequireEnd(IReadOnlyList<SimNode> core)
    {
        if (_clients.Count == 0)
        {
            return;
        }

        var withinUs = 100 * _cluster.Plan.ElectionTimeoutUs;
        _clients.ForEach(client => client.Rest(core));
        _cluster.RunUntil(() => _clients.TrueForAll(client => client.IsIdle), withinUs, "outcome of every commit");
        _cluster.RunUntil(
            () => core.All(node => node.Member?.Machine.Claims.Claims.Any() == false), withinUs, "end of every claim");
        _clients[0].Audit();
        _cluster.RunUntil(() => _clients[0].IsIdle, withinUs, "last audit");
        if (SerializabilityChecker.FindAnomaly(History) is { } anomaly)
        {
            throw new CheckerException("Serializability", anomaly);
        }
    }
}

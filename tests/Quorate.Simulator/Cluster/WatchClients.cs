namespace Quorate.Simulator;

/// <summary>Those who watch. None in some seeds.</summary>
internal sealed class WatchClients(SimCluster cluster, SimRandom random)
{
    private readonly WatchClient[] _clients = Enumerable.Range(0, cluster.Plan.WatchClients)
        .Select(number => new WatchClient(cluster, random.Fork($"client {number}")))
        .ToArray();

    /// <summary>Faults strike from here on.</summary>
    public void Begin() => Array.ForEach(_clients, static client => client.Begin());

    /// <summary>The member that ran on a machine is gone.</summary>
    public void MemberEnded(SimNode node) => Array.ForEach(_clients, client => client.MemberEnded(node));

    /// <summary>
    /// At a healed quorum everybody hears of everything, soon. He may have to read of each revision by itself, and
    /// takes up to a millisecond for that. A pause that he began while faults struck is not the cluster's.
    /// </summary>
    public void RequireAllHeard(IReadOnlyList<SimNode> core)
    {
        Array.ForEach(_clients, client => client.CatchUp(core));
        var pauseUs = _clients.Select(static client => client.PauseLeftUs).DefaultIfEmpty().Max();
        cluster.RunUntil(
            () => Array.TrueForAll(_clients, static client => client.HasHeardAll),
            pauseUs + (20 * cluster.Plan.ElectionTimeoutUs) + (1000 * cluster.History.RevisionTold),
            "watcher left behind");
    }
}

namespace Quorate.Simulator;

/// <summary>The watch clients of a run. Some seeds have none.</summary>
internal sealed class WatchClients(SimCluster cluster, SimRandom random)
{
    private readonly WatchClient[] _clients = Enumerable.Range(0, cluster.Plan.WatchClients)
        .Select(number => new WatchClient(cluster, random.Fork($"client {number}")))
        .ToArray();

    /// <summary>Starts the clients at the beginning of the fault phase.</summary>
    public void Begin() => Array.ForEach(_clients, static client => client.Begin());

    /// <summary>Called when a member stops, which closes its streams.</summary>
    public void MemberEnded(SimNode node) => Array.ForEach(_clients, client => client.MemberEnded(node));

    /// <summary>
    /// Checks that every watch client receives all its events soon after the faults end. The timeout is 20 election
    /// timeouts, plus a millisecond per revision, plus the time until the last paused client resumes.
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

using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Moves all machines at once, to new addresses or to each other's. They restart with a list of the new addresses,
/// which is their only way to find each other.
/// </summary>
internal sealed class Relocator(SimCluster cluster, SimRandom random)
{
    // Machines keep their addresses for this long before fault injection ends, so that the members have time to record
    // the last address change. Other faults may still prevent that.
    private const long RestUs = 10_000_000;
    private int _moves;

    /// <summary>Schedules address changes for all machines at random times, if the seed enables this fault.</summary>
    public void Begin()
    {
        if (cluster.Plan.Has(FaultKind.ClusterMoved))
        {
            ScheduleNext(lastUs: cluster.Events.Now + cluster.Plan.FaultUs - RestUs);
        }
    }

    private void ScheduleNext(long lastUs) =>
        cluster.Events.After(1 + random.Exponential(30 * cluster.Plan.ElectionTimeoutUs), () =>
        {
            if (cluster.IsFaulty && cluster.Events.Now <= lastUs)
            {
                Move();
                ScheduleNext(lastUs);
            }
        });

    private void Move()
    {
        // A move changes the initial member list. A machine without a directory, or with one that has never been used,
        // would bootstrap from the new list and form a different cluster, which the checkers do not observe.
        var isInUse = cluster.Checker.Committed > LogIndex.Zero;
        if (!isInUse || !cluster.Nodes.TrueForAll(static node => node.HasDirectory))
        {
            return;
        }

        cluster.Table.Count(FaultKind.ClusterMoved);
        _moves++;
        var taken = cluster.Nodes.ConvertAll(static node => node.Url);
        var changesPlaces = random.Chance(0.5);

        // Move every machine to an unused address first, so that no two share an address while they swap places.
        foreach (var node in cluster.Nodes)
        {
            node.Move($"http://n{node.Number + 1}-{_moves}:2380");
        }

        for (var at = 0; changesPlaces && at < taken.Count; at++)
        {
            cluster.Nodes[at].Move(taken[(at + 1) % taken.Count]);
        }
    }
}

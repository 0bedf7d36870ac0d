namespace Quorate.Simulator;

/// <summary>
/// Limits injected data loss, so that a quorum keeps intact copies of every entry and snapshot. Once a machine has lost
/// data, no other may lose any until that machine has restarted and recovered all of it. A machine with a damaged
/// segment file has not recovered, even if it has not yet read the file and noticed the damage.
/// </summary>
internal sealed class FaultAtlas(SimCluster cluster)
{
    private SimNode? _harmed;
    private int _livesThen;

    /// <summary>
    /// Whether every machine's data is known to be intact. Always false if the run uses <see cref="SpreadDamage"/> to
    /// damage several machines, because this class does not track that damage.
    /// </summary>
    public bool IsWhole => !cluster.Plan.Has(FaultKind.SeveralDamaged) && (_harmed is null || IsMended(_harmed));

    /// <summary>Returns whether a machine may lose data now. If so, it becomes the only one that may.</summary>
    public bool TryHarm(SimNode node)
    {
        if (_harmed != node && !(IsWhole && cluster.Nodes.TrueForAll(other => !other.IsWiped)))
        {
            return false;
        }

        _harmed = node;
        _livesThen = node.Lives;
        return true;
    }

    // Whether the machine has recovered its lost data and can stand for election again. If a member does not know how
    // many log entries it lost, it must first receive an entry of a later term. Injecting a second data loss before
    // then could force a manual recovery; see docs/raft/lost-log.md.
    private bool IsMended(SimNode node) =>
        node.IsUp && node.Lives > _livesThen && cluster.Checker.IsWhole(node.Number) && !node.HasRottedSegment
        && cluster.Checker.DiskOf(node.Number).Last >= node.Member!.Core.LastHeld;
}

namespace Quorate.Simulator;

/// <summary>
/// Keeps a quorum of intact copies of every entry and snapshot: only one machine at a time may lose data, until it has
/// restarted and holds all of it again. Damage to a segment stays latent until it is read, so a machine is not intact
/// while it has a damaged segment.
/// </summary>
internal sealed class FaultAtlas(SimCluster cluster)
{
    private SimNode? _harmed;
    private int _livesThen;

    /// <summary>Whether every machine is intact. <see cref="SpreadDamage"/> tracks its damage separately.</summary>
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

    // A member that cannot tell how long its lost log was assumes the worst, and does not campaign before it has an
    // entry of a later term. A second data loss before then may need an operator; see docs/raft/lost-log.md.
    private bool IsMended(SimNode node) =>
        node.IsUp && node.Lives > _livesThen && cluster.Checker.IsWhole(node.Number) && !node.HasRottedSegment
        && cluster.Checker.DiskOf(node.Number).Last >= node.Member!.Core.LastHeld;
}

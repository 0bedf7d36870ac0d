namespace Quorate.Simulator;

/// <summary>
/// Keeps a quorum of intact copies of every entry and snapshot: only one machine at a time may lose data, until it has
/// restarted and holds all of it again. Damage to a segment stays latent until it is read, so a machine is not whole
/// while it has a rotted one.
/// </summary>
internal sealed class FaultAtlas(SimCluster cluster)
{
    private SimNode? _harmed;
    private int _livesThen;

    /// <summary>Whether every machine is whole. <see cref="SpreadDamage"/> keeps its own account.</summary>
    public bool IsWhole => !cluster.Plan.Has(FaultKind.SeveralDamaged) && (_harmed is null || IsMended(_harmed));

    /// <summary>Asks whether a machine may lose something now. If so it does, and no other one may.</summary>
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
    // entry of a later term. A second loss until then may need an operator; see docs/raft/lost-log.md.
    private bool IsMended(SimNode node) =>
        node.IsUp && node.Lives > _livesThen && cluster.Checker.IsWhole(node.Number) && !node.HasRottedSegment
        && cluster.Checker.DiskOf(node.Number).Last >= node.Member!.Core.LastHeld;
}

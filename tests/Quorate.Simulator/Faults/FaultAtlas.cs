namespace Quorate.Simulator;

/// <summary>
/// Sees to it that a quorum of whole copies stays of every entry and snapshot: one machine at a time may lose what its
/// disk had held, until it has started again and holds all of that once more. Damage to a segment
/// stays latent until it is read, so a machine is not whole while it has a rotted one.
/// </summary>
internal sealed class FaultAtlas(SimCluster cluster)
{
    private SimNode? _harmed;
    private int _livesThen;

    /// <summary>Whether every machine is whole.</summary>
    public bool IsWhole => _harmed is null || IsMended(_harmed);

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

    private bool IsMended(SimNode node) =>
        node.IsUp && node.Lives > _livesThen && cluster.Checker.IsWhole(node.Number) && !node.HasRottedSegment;
}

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
    /// Whether every machine is known to be intact. Always false in runs that use <see cref="SpreadDamage"/>, whose
    /// damage is not tracked here.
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

    // Whether the machine has recovered from its data loss, which includes being able to campaign. A member that does
    // not know how long its lost log was cannot campaign until it has an entry of a later term. A second data loss
    // before then may need manual recovery; see docs/raft/lost-log.md.
    private bool IsMended(SimNode node) =>
        node.IsUp && node.Lives > _livesThen && cluster.Checker.IsWhole(node.Number) && !node.HasRottedSegment
        && cluster.Checker.DiskOf(node.Number).Last >= node.Member!.Core.LastHeld;
}

using Microsoft.Extensions.Logging;
using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// On a leader with the default retention, compacts the older half of the history when a member runs low on memory.
/// Owned by the node loop.
/// </summary>
internal sealed class EarlyCompactor(GroupContext context, ILogger logger) : IProposalWaiter
{
    // The latest compact revision, and the applied index at which this member first saw it. A member's low-memory
    // report is ignored until that member has applied this index, because the report may predate the compaction.
    private (Revision Compact, ulong Index) _seen;

    // The next compaction waits until Tick, or until the history has grown back to Revisions, its length before the
    // last compaction. Memory may stay low just after a compaction, because an open read view can delay freeing it.
    private (long Tick, long Revisions) _next;
    private volatile bool _isUnderWay;

    /// <summary>
    /// Returns the compaction to propose now, or null. Pass this object as the proposal's waiter, because it returns no
    /// further command until it is notified of the outcome.
    /// </summary>
    public CompactCommand? Next(ClusterVitals cluster, ReadView view)
    {
        var compact = view.Root.LastCompaction;
        _seen = _seen.Compact == compact ? _seen : (compact, view.Applied.Index);
        var low = cluster.All.FirstOrDefault(
            vitals => vitals.WantsCompaction && vitals.Applied.Index.Value >= _seen.Index);
        var revision = Math.Min(
            (compact.Value + view.Revision.Value + 1) / 2,
            view.Claims.OldestPin?.Revision.Value ?? long.MaxValue);
        var (now, revisions) = (context.Clock.Now, view.Revision.Value - compact.Value);
        if (low is null || _isUnderWay || !context.Options.HasDefaultHistory || view.Alarms.StopsWrites
            || revision <= compact.Value || (now < _next.Tick && revisions < _next.Revisions))
        {
            return null;
        }

        _isUnderWay = true;
        _next = (now + (2 * context.Options.ElectionTicks), revisions);
        var name = context.Facts.Members.FirstOrDefault(member => member.Id == low.Member)?.Name;
        logger.CompactingEarly(revision, name ?? $"{low.Member}");
        return new CompactCommand(revision);
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome) => _isUnderWay = false;
}

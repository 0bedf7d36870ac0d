using Microsoft.Extensions.Logging;
using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// On a leader with the default retention, compacts the older half of the history when a member runs low on memory.
/// Owned by the node loop.
/// </summary>
internal sealed class EarlyCompactor(GroupContext context, ILogger logger) : IProposalWaiter
{
    // The latest compact revision, and our applied index when we first saw it. Low-memory reports with a lower applied
    // index are ignored, because they may predate that compaction.
    private (Revision Compact, ulong Index) _seen;

    // Delays the next compaction, because an open read view can keep the last one from freeing memory at once. The
    // delay ends at Tick, or when the history is again as long as before the last compaction (Revisions).
    private (long Tick, long Revisions) _next;
    private volatile bool _isUnderWay;

    /// <summary>
    /// Returns the compaction to propose now, or null. The caller must report the proposal's outcome by passing this
    /// object as its waiter. Until the outcome arrives, this method returns null.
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

using Microsoft.Extensions.Logging;
using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// On the leader, compacts the older half of the history when memory, disk space or the quota runs low, unless the
/// operator has set a retention. Owned by the node loop.
/// </summary>
internal sealed class EarlyCompactor(GroupContext context, ILogger logger) : IProposalWaiter
{
    private static readonly TimeSpan QuotaLogInterval = TimeSpan.FromMinutes(1);

    private readonly PinRevoker _pins = new(logger);

    // The latest compact revision, and our applied index when we first saw it. Requests with a lower applied
    // index are ignored, because they may predate that compaction.
    private (Revision Compact, ulong Index) _seen;

    // Delays the next compaction, because an open read view can keep the last one from freeing memory at once. The
    // delay ends at Tick, or when the history is again as long as before the last compaction (Revisions).
    private (long Tick, long Revisions) _next;
    private long _quotaLogTick;
    private volatile bool _isUnderWay;

    /// <summary>Proposes a compaction if one is needed and the last one has completed.</summary>
    public void AddTo(Queue<ProposalRequest> proposals, ClusterVitals cluster, SpaceMonitor space, ReadView view)
    {
        var compact = view.Root.LastCompaction;
        _seen = _seen.Compact == compact ? _seen : (compact, view.Applied.Index);
        var low = cluster.All.Where(vitals => vitals.WantsCompaction && vitals.Applied.Index.Value >= _seen.Index)
            .MaxBy(static vitals => vitals.HasWaitingWrites);
        var (now, revisions) = (context.Clock.Now, view.Revision.Value - compact.Value);
        var isForQuota = space.IsNearQuota || low is { HasWaitingWrites: true };
        var isDue = isForQuota || (low is not null && (now >= _next.Tick || revisions >= _next.Revisions));
        if (!isDue || _isUnderWay || !space.CompactsEarly || view.Alarms.StopsWrites)
        {
            return;
        }

        var isUrgent = low is { HasWaitingWrites: true } or { IsLowOnSpace: true } or { IsShortOfSpace: true };
        var pinned = isUrgent ? view.Claims.AdminPinRevision : view.Claims.OldestPin?.Revision.Value;
        var revision = Math.Min(FindMiddle(view.Root), pinned ?? long.MaxValue);
        if (revision <= compact.Value)
        {
            return;
        }

        if (!isForQuota)
        {
            var name = context.Facts.Members.FirstOrDefault(member => member.Id == low!.Member)?.Name;
            logger.CompactingEarly(revision, name ?? $"{low!.Member}");
        }
        else if (now >= _quotaLogTick)
        {
            _quotaLogTick = now + context.Options.Ticks(QuotaLogInterval);
            logger.CompactingForQuota(revision);
        }

        var deadline = now + context.Options.ElectionTicks;
        (_isUnderWay, _next) = (true, (now + (2 * context.Options.ElectionTicks), revisions));
        _pins.AddTo(proposals, view.Claims, revision, deadline);
        proposals.Enqueue(new ProposalRequest(CommandCodec.ToBytes(new CompactCommand(revision)), deadline, this));
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome) => _isUnderWay = false;

    // Finds the revision that discards half of the revisions, or more while that discards under half of the bytes.
    private static long FindMiddle(StoreRoot root)
    {
        var (first, high) = (root.LastCompaction.Value, root.Revision.Value);
        var (low, half) = ((first + high + 1) / 2, (root.OutdatedBytesAt(first) + root.OutdatedBytesAt(high)) / 2);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            (low, high) = root.OutdatedBytesAt(middle) < half ? (middle, high) : (low, middle - 1);
        }

        return low;
    }
}

using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Keeps compacted history readable for a short time, for watchers that have not received it yet. Even a fast watcher
/// needs this: a lagging member may apply writes and their compaction together, before any event is sent.
/// </summary>
/// <remarks>
/// Each view was opened after a compaction was applied and before its space was reclaimed, so it still has the records
/// from <see cref="ReadView.HistoryStart"/> on.
/// </remarks>
/// <param name="release">Releases a view that is no longer needed here.</param>
internal sealed class RetainedHistory(Action<ReadView> release)
{
    private readonly Queue<(ReadView View, long ExpiresAt)> _views = new();

    /// <summary>The number of views.</summary>
    public int Count => _views.Count;

    /// <summary>Takes ownership of a view that is newer than the others.</summary>
    public void Add(ReadView view, long expiresAt) => _views.Enqueue((view, expiresAt));

    /// <summary>
    /// Finds a view that has the history from the given revision on. Returns the view and its oldest revision, or null
    /// if that history is no longer available.
    /// </summary>
    /// <param name="latest">The newest view.</param>
    /// <param name="from">The first revision.</param>
    /// <param name="keys">The only keys whose history is needed; null for all.</param>
    public (ReadView View, long Oldest)? Find(ReadView latest, long from, WatchQuery? keys = null)
    {
        var compact = keys?.FloorIn(latest) ?? latest.CompactRevision.Value;

        // Prefer a retained view even at the compact revision, because it may still have the versions before it.
        if (from <= compact)
        {
            foreach (var (view, _) in _views)
            {
                var oldest = keys?.HistoryStartIn(view) ?? view.HistoryStart;
                if (oldest <= from && from <= view.Revision.Value)
                {
                    return (view, oldest);
                }
            }
        }

        return from >= compact ? (latest, compact) : null;
    }

    /// <summary>Releases the oldest views, up to the first one that is still needed.</summary>
    /// <param name="isNeeded">
    /// Returns whether to keep a view, given the view and the expiry tick that was passed to <c>Add</c>.
    /// </param>
    public void Trim(Func<ReadView, long, bool> isNeeded)
    {
        while (_views.TryPeek(out var oldest) && !isNeeded(oldest.View, oldest.ExpiresAt))
        {
            release(_views.Dequeue().View);
        }
    }
}

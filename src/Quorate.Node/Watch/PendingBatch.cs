using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// A watcher's events that cannot be delivered yet. Either their values must be read from disk, or an earlier batch
/// must be delivered first.
/// </summary>
/// <param name="watcher">The watcher.</param>
/// <param name="events">Its events; at least one.</param>
/// <param name="next">The first revision that the events do not cover.</param>
internal sealed class PendingBatch(Watcher watcher, List<WatchEvent> events, long next)
{
    private int _loaded;

    /// <summary>The watcher.</summary>
    public Watcher Watcher => watcher;

    /// <summary>The events that were collected for the watcher.</summary>
    public List<WatchEvent> Events => events;

    /// <summary>The first revision that the events do not cover.</summary>
    public long Next => next;

    /// <summary>Roughly how much memory the events take once they are loaded.</summary>
    public long Bytes { get; } = events.Sum(change => change.SizeFor(watcher));

    /// <summary>
    /// Whether this batch holds past events for a watcher that is catching up. Other watchers of the same
    /// <c>IWatchOwner</c> cannot catch up until this batch's values are loaded.
    /// </summary>
    public bool IsCatchUp { get; } = watcher.Index is null;

    /// <summary>Whether the batch is ready for delivery. Only the watch delivery loop uses this.</summary>
    public bool IsReady { get; set; }

    /// <summary>The actions to run after the batch has been delivered.</summary>
    public List<Action> AfterDelivery { get; } = [];

    /// <summary>The first change that could not be read, if any.</summary>
    public (Revision At, Exception Cause)? Failure { get; private set; }

    /// <summary>
    /// Reads the values of up to <paramref name="eventsMax"/> events, and returns whether there are more to read.
    /// </summary>
    public bool Load(int eventsMax)
    {
        try
        {
            for (; _loaded < events.Count && eventsMax > 0; _loaded++)
            {
                // Only the events that need a disk read count toward the limit.
                if (events[_loaded].NeedsDiskReadFor(watcher))
                {
                    eventsMax--;
                }

                events[_loaded].LoadFor(watcher);
            }
        }
        catch (StorageException fault)
        {
            Failure = (new Revision(events[_loaded].Revision), fault);
        }

        return _loaded < events.Count && Failure is null;
    }
}

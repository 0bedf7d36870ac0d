using Quorate.Mvcc;

namespace Quorate.Node.Tests;

/// <summary>A fake <c>IWatchOwner</c> that records the events and notifications delivered to its watchers.</summary>
internal sealed class RecordingOwner : IWatchOwner
{
    /// <summary>How many more event batches this owner accepts.</summary>
    public int Credit { get; set; } = int.MaxValue;

    /// <summary>
    /// Called whenever a batch of events is offered to this owner, whether or not it accepts the batch.
    /// </summary>
    public Action Offered { get; set; } = static () => { };

    public List<IReadOnlyList<WatchEvent>> Batches { get; } = [];

    public List<long> CompactedAt { get; } = [];

    public List<long> Progress { get; } = [];

    public int Rejections { get; private set; }

    public IEnumerable<WatchEvent> Events => Batches.SelectMany(static batch => batch);

    public IEnumerable<long> Revisions => Events.Select(static change => change.Kv.ModRevision.Value);

    public void Added(Watcher watcher, Revision at)
    {
    }

    public bool TryTake(Watcher watcher, IReadOnlyList<WatchEvent> changes, Revision upTo)
    {
        Offered();
        if (Credit == 0)
        {
            Rejections++;
            return false;
        }

        Credit--;
        Batches.Add(changes);
        return true;
    }

    public void Reached(Watcher? watcher, Revision revision) => Progress.Add(revision.Value);

    public void Compacted(Watcher watcher, Revision oldest) => CompactedAt.Add(oldest.Value);
}

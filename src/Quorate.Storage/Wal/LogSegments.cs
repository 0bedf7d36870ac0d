using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// The segments in use, which all groups share. A segment is removed when no group needs it. One lock guards the
/// segments, the groups' entry tables and the segments' reader counts.
/// </summary>
internal sealed class LogSegments(List<WalSegment> segments, FactList facts)
{
    private readonly List<LogStore> _stores = [];
    private ulong _newest = segments.Count > 0 ? segments[^1].Id : 0;
    private ulong _firstClean;

    public Lock Gate { get; } = new();

    /// <summary>The newest damaged segment, or null. The caller holds the lock.</summary>
    public ulong? NewestDamaged => segments.FindLast(static segment => segment.IsDamaged)?.Id;

    /// <summary>The segment with the newest durable frame. The caller holds the lock.</summary>
    public ulong Newest => _newest;

    /// <summary>Segments below this id may hold purged values, and must be erased. Thread-safe.</summary>
    public ulong FirstClean
    {
        get => Volatile.Read(ref _firstClean);
        set => Volatile.Write(ref _firstClean, value);
    }

    /// <summary>Whether the WAL still has a segment that must be erased because it may hold purged values.</summary>
    public bool IsErasing
    {
        get
        {
            lock (Gate)
            {
                return segments.Count > 0 && segments[0].Id < FirstClean;
            }
        }
    }

    /// <summary>Whether checkpoints can hard-link a segment in use. Deleting such a file may free no space.</summary>
    public bool HasLinkable
    {
        get
        {
            lock (Gate)
            {
                return segments.Exists(static segment => segment.IsLinkable);
            }
        }
    }

    public WalSegment[] List()
    {
        lock (Gate)
        {
            return [.. segments];
        }
    }

    public void Add(LogStore store)
    {
        lock (Gate)
        {
            _stores.Add(store);
        }
    }

    /// <summary>Adds the segment that the next frames are written to.</summary>
    public void Attach(WalSegment segment)
    {
        lock (Gate)
        {
            segments.Add(segment);
        }
    }

    /// <summary>
    /// Called when a WAL frame is durable. Records its log entries in their Raft groups' entry tables.
    /// </summary>
    public void Apply(FramePlan plan)
    {
        lock (Gate)
        {
            foreach (var part in plan.Parts)
            {
                part.Log.Store.Apply(part);
            }

            _newest = plan.Header.Segment;
        }
    }

    /// <summary>
    /// Adds a reader to a segment. A segment is not removed while it has readers. The caller holds the lock.
    /// </summary>
    public WalSegment Pin(ulong id)
    {
        var segment = Get(id);
        segment.Pins++;
        return segment;
    }

    /// <summary>Returns a segment that holds a durable entry. The caller holds the lock.</summary>
    public WalSegment Get(ulong id)
    {
        var segment = segments.Find(segment => segment.Id == id);
        Invariant.Holds(segment is not null, $"WAL file {id} holds a durable entry, but is not part of the log");
        return segment;
    }

    /// <summary>Marks a segment with an unreadable record as damaged, and reports that once.</summary>
    public void Damaged(WalSegment segment, DamageException damage)
    {
        lock (Gate)
        {
            if (!segment.IsDamaged)
            {
                segment.IsDamaged = true;
                facts.Add(new StorageFact.DamageFound(damage.Path, damage.What));
            }
        }
    }

    /// <summary>
    /// Removes and returns the oldest WAL segment. Returns null if a Raft group still needs it, it has readers, it must
    /// remain as a spare, or it cannot be reused at the requested length.
    /// </summary>
    /// <param name="spares">
    /// How many unneeded segments must remain for reuse. Treated as 0 while a segment must be erased. Also treated as 0
    /// while a segment cannot be reused, because segments are removed in order.
    /// </param>
    /// <param name="length">The length that the segment must have; 0 for any.</param>
    public WalSegment? DetachOldest(int spares, int length)
    {
        lock (Gate)
        {
            var keepsNoSpares = IsErasing || segments.Exists(static segment => !segment.IsReusable);
            var sparesKept = keepsNoSpares ? 0 : spares;

            // Segments are sorted oldest first. If the one at this position is unneeded, more than sparesKept are.
            var hasSurplus = segments.Count > sparesKept && segments[sparesKept].Id < OldestNeeded();
            if (!hasSurplus)
            {
                return null;
            }

            var oldest = segments[0];
            var isForReuse = length > 0;
            if (oldest.Pins > 0 || (isForReuse && (oldest.Length != length || !oldest.IsReusable)))
            {
                return null;
            }

            _stores.ForEach(store => store.DropSegment(oldest.Id));
            segments.RemoveAt(0);
            return oldest;
        }
    }

    public void Close()
    {
        lock (Gate)
        {
            segments.ForEach(segment => segment.Dispose());
            segments.Clear();
        }
    }

    /// <summary>
    /// Returns the oldest segment that must be kept. The segment with the newest durable frame is always kept, because
    /// its first frame has every group's term and vote.
    /// </summary>
    private ulong OldestNeeded() => _stores.Aggregate(_newest, static (least, store) =>
        Math.Min(least, store.OldestNeeded ?? least));
}

using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>The location of a durable entry's record.</summary>
internal readonly record struct EntryPlace(Term Term, ulong Segment, int Offset, int Length);

/// <summary>
/// The locations of all durable entries by index, in a ring without object references. A later entry is never in an
/// earlier segment, because everything after a truncation is written again.
/// </summary>
internal sealed class EntryTable
{
    private EntryPlace[] _ring = new EntryPlace[1024];
    private int _head;

    /// <summary>The entry before the first one.</summary>
    public EntryId Before { get; private set; }

    public int Count { get; private set; }

    public LogIndex LastIndex => Before.Index + Count;

    public EntryId Last => Count == 0 ? Before : new EntryId(At(Count - 1).Term, LastIndex);

    /// <summary>The range that the table covers: the entry before the first one, and the last one.</summary>
    public (EntryId Before, EntryId Last) Span => (Before, Last);

    public bool TryGet(LogIndex index, out EntryPlace place)
    {
        var here = index > Before.Index && index <= LastIndex;
        place = here ? At((int)(index - Before.Index) - 1) : default;
        return here;
    }

    public bool TryGetTerm(LogIndex index, out Term term)
    {
        var here = TryGet(index, out var place);
        term = here ? place.Term : Before.Term;
        return here || index == Before.Index;
    }

    /// <summary>Returns the index of the last entry that is stored in the given segment or an earlier one.</summary>
    public LogIndex LastUpTo(ulong segment)
    {
        var low = 0;
        var high = Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (At(middle).Segment <= segment)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return Before.Index + low;
    }

    /// <summary>
    /// Prepares the table for a frame's entries: applies its snapshot installation, if any, and drops the entries that
    /// the frame replaces. Returns an error if the frame contradicts the log, or null.
    /// </summary>
    /// <param name="marker">Its install marker, or null.</param>
    /// <param name="frameBase">The entry before the frame's first record.</param>
    /// <param name="hasEntries">Whether entries follow.</param>
    public string? Begin(InstallMarker? marker, EntryId frameBase, bool hasEntries)
    {
        // Skip an installation that only dropped entries from before the start of this table.
        if (marker is not null && !IsObsolete(marker, frameBase))
        {
            Install(marker);
        }

        // A frame without entries never truncates the log, so its base must be the last entry.
        if (!hasEntries)
        {
            return frameBase == Last ? null : $"the frame expects the log to end at {frameBase}, but it ends at {Last}";
        }

        if (frameBase.Index < Before.Index)
        {
            // This WAL frame overwrites the log from before the table's first entry, so it replaces the whole table.
            // That can happen after older WAL segments were removed.
            Restart(frameBase);
            return null;
        }

        if (!TryGetTerm(frameBase.Index, out var term) || term != frameBase.Term)
        {
            return $"the frame continues after {frameBase}, which is not in the log; the log ends at {Last}";
        }

        // Drop the entries after the base, which the frame replaces.
        Count = (int)(frameBase.Index - Before.Index);
        return null;
    }

    public void Add(EntryPlace place)
    {
        if (Count == _ring.Length)
        {
            Grow();
        }

        _ring[(_head + Count) & (_ring.Length - 1)] = place;
        Count++;
    }

    /// <summary>Clears the table. The next entry will follow the given one.</summary>
    public void Restart(EntryId before)
    {
        Before = before;
        Count = 0;
        _head = 0;
    }

    /// <summary>Drops the entries of the oldest segment, which is being removed.</summary>
    public void DropSegment(ulong segment)
    {
        while (Count > 0 && At(0).Segment == segment)
        {
            DropFirst();
        }
    }

    // Whether a snapshot install recorded in the WAL would change nothing. That is so if the install only dropped the
    // entries up to the snapshot, and this table already starts after them. But if the WAL frame continues directly
    // from the snapshot's last entry, no later entries survived, so the install must be applied.
    private bool IsObsolete(InstallMarker marker, EntryId frameBase) =>
        marker.KeepSuffix && marker.Metadata.Last.Index < Before.Index && frameBase != marker.Metadata.Last;

    private void Install(InstallMarker marker)
    {
        var last = marker.Metadata.Last;
        var keepsSuffix = marker.KeepSuffix && TryGetTerm(last.Index, out var term) && term == last.Term;
        if (!keepsSuffix)
        {
            Restart(last);
            return;
        }

        while (Before.Index < last.Index)
        {
            DropFirst();
        }
    }

    private void DropFirst()
    {
        Before = new EntryId(At(0).Term, Before.Index.Next);
        _head = (_head + 1) & (_ring.Length - 1);
        Count--;
    }

    private EntryPlace At(int position) => _ring[(_head + position) & (_ring.Length - 1)];

    private void Grow()
    {
        var larger = new EntryPlace[_ring.Length * 2];
        for (var i = 0; i < Count; i++)
        {
            larger[i] = At(i);
        }

        _ring = larger;
        _head = 0;
    }
}

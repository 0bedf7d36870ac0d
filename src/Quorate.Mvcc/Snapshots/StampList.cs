namespace Quorate.Mvcc;

/// <summary>What a backup holds about a revision.</summary>
/// <param name="Revision">The revision.</param>
/// <param name="Changes">The number of changes in the revision; 0 if its last change has been compacted.</param>
/// <param name="Stamp">Its encoded time and author, corrected for clock jumps; empty if unknown.</param>
internal readonly record struct SavedStamp(long Revision, uint Changes, ReadOnlyMemory<byte> Stamp);

/// <summary>
/// Converts stamps to and from their backup form. A stamp is the time and author of a revision. The store keeps it with
/// each key version, whereas a backup lists it once per revision.
/// </summary>
internal static class StampList
{
    /// <summary>
    /// Lists the time and author of each revision that still has a key version in the store, oldest first.
    /// </summary>
    public static IEnumerable<SavedStamp> Read(ReadView view, long firstRevision = 0)
    {
        if (view.Scope is not null)
        {
            throw new OutOfScopeException();
        }

        var scan = RecordScan.From(view.Root.Records, firstRevision);
        while (Next(view.Root, ref scan) is { } stamp)
        {
            yield return stamp;
        }
    }

    /// <summary>
    /// Pairs each key version with its revision's time and author from <c>stamps</c>. A revision that is missing from
    /// <c>stamps</c> inherits the previous revision's time. The state machine uses the same rule for commands without a
    /// timestamp.
    /// </summary>
    public static IEnumerable<(KeyVersion Version, SavedStamp Saved)> Join(
        IEnumerable<KeyVersion> versions, IEnumerable<SavedStamp> stamps)
    {
        using var next = stamps.GetEnumerator();
        var hasNext = next.MoveNext();
        var saved = default(SavedStamp);
        foreach (var version in versions)
        {
            var revision = version.Kv.ModRevision.Value;
            for (; hasNext && next.Current.Revision <= revision; hasNext = next.MoveNext())
            {
                saved = next.Current;
            }

            if (saved.Revision != revision && Stamp.Read(saved.Stamp.Span).UnixMs is > 0 and var unixMs)
            {
                saved = new SavedStamp(revision, Changes: 0, new Stamp(unixMs, AuthorKind.Unknown, []).ToBytes());
            }

            yield return (version, saved);
        }
    }

    // Returns the time and author of the next revision that compaction has not fully discarded. Advances the scan past
    // that revision's records.
    private static unsafe SavedStamp? Next(StoreRoot root, ref RecordScan scan)
    {
        Record* last = null;
        var ahead = scan;
        var floors = root.Floors;
        for (var record = ahead.Next(); record is not null; record = ahead.Next())
        {
            if (last is not null && record->ModRevision != last->ModRevision)
            {
                break;
            }

            if (floors.Keeps(record))
            {
                last = record;
            }

            scan = ahead;
        }

        if (last is null)
        {
            return null;
        }

        // If the revision's final change is not among the kept records, the number of changes is saved as 0: unknown.
        var changes = last->EndsRevision ? last->SubRevision + 1 : 0;
        return new SavedStamp(last->ModRevision, changes, root.StampOf(last).ToBytes());
    }
}

namespace Quorate.Mvcc;

/// <summary>What a backup holds about a revision.</summary>
/// <param name="Revision">The revision.</param>
/// <param name="Changes">The number of its changes; 0 if the last one is not kept.</param>
/// <param name="Stamp">Its encoded time and author, corrected for clock jumps; empty if unknown.</param>
internal readonly record struct SavedStamp(long Revision, uint Changes, ReadOnlyMemory<byte> Stamp);

/// <summary>
/// Converts between the time and author stored with each key version, and a list of them by revision.
/// </summary>
internal static class StampList
{
    /// <summary>Lists the revisions that have a kept version, oldest first.</summary>
    public static IEnumerable<SavedStamp> Read(ReadView view)
    {
        StoreInvariant.Holds(view.Scope is null, "only an unrestricted view reads all stamps");
        var scan = new RecordScan(view.Root.Records);
        while (Next(view.Root, ref scan) is { } stamp)
        {
            yield return stamp;
        }
    }

    /// <summary>
    /// Pairs each version with its revision's time and author. A revision without them gets the previous revision's
    /// time, as it does during apply.
    /// </summary>
    public static IEnumerable<(KeyVersion Version, SavedStamp Saved)> Join(
        IEnumerable<KeyVersion> versions, IEnumerable<SavedStamp> stamps)
    {
        using var next = stamps.GetEnumerator();
        var (hasNext, saved) = (next.MoveNext(), default(SavedStamp));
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

    // Returns the time and author of the next retained revision, and advances the scan past that revision's records.
    private static unsafe SavedStamp? Next(StoreRoot root, ref RecordScan scan)
    {
        Record* last = null;
        var (ahead, floors) = (scan, root.Floors);
        while (ahead.Next() is var record && record is not null
            && (last is null || record->ModRevision == last->ModRevision))
        {
            last = floors.Keeps(record) ? record : last;
            scan = ahead;
        }

        return last is null ? null : new SavedStamp(
            last->ModRevision, last->EndsRevision ? last->SubRevision + 1 : 0, root.StampOf(last).ToBytes());
    }
}

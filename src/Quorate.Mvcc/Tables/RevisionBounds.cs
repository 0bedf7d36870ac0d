namespace Quorate.Mvcc;

/// <summary>
/// The revisions just before and after a given time, among the records in memory. Below the compact revision the two
/// may not be consecutive, and may differ between members, because the revisions in between have been freed.
/// </summary>
/// <param name="AtOrBefore">The newest revision known to be at or before the time; 0 if none is known.</param>
/// <param name="After">The oldest revision known to be later; the store's next revision if there is none.</param>
/// <param name="AfterMs">The time of that revision, or 0.</param>
internal readonly record struct RevisionBounds(long AtOrBefore, long After, long AfterMs)
{
    /// <summary>False if the time is before the known history, which is compacted or has no timestamps.</summary>
    public bool IsKnown => AtOrBefore > 0;

    /// <summary>
    /// Finds the revisions just before and after a time. Revisions without a timestamp count as the oldest.
    /// <paramref name="root"/> is the version of the store to search; the caller must keep its records from being
    /// freed.
    /// </summary>
    public static unsafe RevisionBounds Find(StoreRoot root, long unixMs)
    {
        var found = new RevisionBounds(AtOrBefore: 0, After: root.Revision.Value + 1, AfterMs: 0);
        var low = Revision.Empty.Value;
        var high = found.After;
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            var record = RecordScan.From(root.Records, middle).Next();
            if (record is null)
            {
                high = middle;
                continue;
            }

            var time = root.TimeOf(record);

            // A time of 0 means no timestamp. Such a revision sorts first, but is not known to be before unixMs.
            if (time > Math.Max(0, unixMs))
            {
                high = middle;
                found = found with { After = record->ModRevision, AfterMs = time };
            }
            else
            {
                low = record->ModRevision + 1;
                found = found with { AtOrBefore = time > 0 ? record->ModRevision : 0 };
            }
        }

        // If the time is before the first write, or at or after the last write, the store was then at After - 1. The
        // search can miss that revision, because it finds only revisions with a record. The empty store's revision has
        // none, and neither does one set by --bump-revision.
        var isBeforeFirstWrite = found.After == Revision.Empty.Next.Value;
        var isSinceLastWrite = root.LastStampMs > 0 && unixMs >= root.LastStampMs;
        return isBeforeFirstWrite || isSinceLastWrite ? found with { AtOrBefore = found.After - 1 } : found;
    }
}

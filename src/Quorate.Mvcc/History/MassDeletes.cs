namespace Quorate.Mvcc;

/// <summary>
/// Finds mass deletes in the history: many keys that all existed at one revision, and have been deleted since. It does
/// not matter how many requests that took, or what else was written. Locks and the items of a short queue do not add
/// up, because few of them exist at a time.
/// </summary>
internal static unsafe class MassDeletes
{
    /// <summary>Returns the first delete before which a mass delete can still be undone, or null.</summary>
    /// <param name="view">The store.</param>
    /// <param name="from">The revision that the keys are compacted to.</param>
    /// <param name="upTo">The highest revision to return. Later deletes count toward the size.</param>
    /// <param name="bytesMax">The size of deleted keys, with their tombstones, that is not yet a mass delete.</param>
    /// <param name="includes">Selects the keys.</param>
    public static long? FindStart(
        ReadView view, long from, long upTo, long bytesMax, Func<ReadOnlySpan<byte>, bool> includes)
    {
        // The revisions with deletes. An undo of revisions[i] and all later ones restores the sum of steps[0..i].
        List<long> revisions = [];
        List<long> steps = [0];
        var scan = RecordScan.From(view.Root.Records, from);
        for (var left = 2 * CompactionSearch.RecordsMax; left > 0; left--)
        {
            var record = scan.Next();
            if (record is null || (record->ModRevision > upTo && revisions.Count == 0))
            {
                // Deletes after upTo matter only if they can add to one at or before it.
                break;
            }

            if (!record->IsTombstone || !includes(Record.Key(record)))
            {
                continue;
            }

            var deleted = view.Reader.Previous(record, view.Root.Floors.Of(Record.Key(record)));
            if (deleted is null)
            {
                // The deleted version is already compacted, so no undo can restore it.
                continue;
            }

            if (record->ModRevision <= upTo && record->ModRevision > revisions.LastOrDefault())
            {
                revisions.Add(record->ModRevision);
                steps.Add(0);
            }

            // An undo restores this key if it starts after the key's creation and not after this delete. Add the size
            // at the first such revision, and subtract it again after the last.
            var firstAfterCreation = revisions.BinarySearch(deleted->CreateRevision + 1);
            var bytes = deleted->Cost + record->Cost;
            steps[firstAfterCreation < 0 ? ~firstAfterCreation : firstAfterCreation] += bytes;
            steps[^1] -= bytes;
        }

        var restorable = 0L;
        foreach (var (revision, step) in revisions.Zip(steps))
        {
            restorable += step;
            if (restorable > bytesMax)
            {
                return revision;
            }
        }

        return null;
    }
}

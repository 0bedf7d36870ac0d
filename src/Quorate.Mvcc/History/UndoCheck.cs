namespace Quorate.Mvcc;

/// <summary>
/// Checks that a revision can be undone completely: each change to undo, and the previous version of its key, must
/// still be readable.
/// </summary>
internal static class UndoCheck
{
    /// <summary>Returns null if the undo can be done completely, and otherwise the reason to reject it.</summary>
    public static HistoryFault? Run(ReadView view, KeyEdit.Undo undo)
    {
        var (revision, keys) = (undo.Revision, undo.Keys ?? new KeySpan(default, KeyRange.FromKey));
        if (revision > view.Revision.Value)
        {
            return new(HistoryError.Future, revision);
        }

        var floor = view.History.FloorOf(keys.Key.Span, keys.RangeEnd.Span);
        if (revision > floor)
        {
            return undo.Keys is null && HasHiddenKeys(view, revision) ? new(HistoryError.HiddenKeys, revision) : null;
        }

        // The revision is compacted, but it can still be undone if a history policy has kept all its changes and the
        // caller may read all the changed keys.
        var history = view.History;
        var kept = history.Changes(revision, revision + 1).Where(one => history.FloorOf(one.Key, []) < revision);
        if (kept.Select(CountIfLast).FirstOrDefault() is > 0 and var count && count == kept.LongCount())
        {
            return null;
        }

        var prefix = FindCommonPrefix(kept.Where(change => keys.Contains(change.Key)));
        var isUsable = prefix.Length > 0 && history.FloorOf(prefix, KeyRange.PrefixEnd(prefix)) < revision;
        return new(HistoryError.NotAllKept, revision, isUsable ? prefix : null) { Oldest = floor };
    }

    private static unsafe long CountIfLast(KeptVersion change) =>
        change.Record->EndsRevision ? change.SubRevision + 1L : 0;

    private static byte[] FindCommonPrefix(IEnumerable<KeptVersion> changes)
    {
        byte[]? prefix = null;
        foreach (var change in changes)
        {
            prefix = prefix?[..change.Key.CommonPrefixLength(prefix)] ?? change.Key.ToArray();
        }

        return prefix ?? [];
    }

    private static unsafe bool HasHiddenKeys(ReadView view, long revision)
    {
        var scan = RecordScan.From(view.Root.Records, revision);
        while (scan.Next() is var record && record is not null && record->ModRevision == revision)
        {
            if (!view.Shows(Record.Key(record)))
            {
                return true;
            }
        }

        return false;
    }
}

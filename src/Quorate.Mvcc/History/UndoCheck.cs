namespace Quorate.Mvcc;

/// <summary>
/// Checks that a revision can be undone completely: each change to undo, and the previous version of its key, must
/// still be readable, unless the key was purged.
/// </summary>
internal static class UndoCheck
{
    /// <summary>Returns null if the undo can be done completely, and otherwise the reason to reject it.</summary>
    public static HistoryFault? Run(ReadView view, KeyEdit.Undo undo, EditScope scope)
    {
        var revision = undo.Revision;

        // The floor is the oldest readable revision of these keys. An undo reads the revision before the one it undoes.
        var floor = scope.Floor;
        if (revision > view.Revision.Value)
        {
            return new(HistoryError.Future, revision);
        }

        if (revision > floor)
        {
            // The history is there, but an undo of the whole revision must not leave out keys hidden from the caller.
            var mayHideKeys = undo.Keys is null && view.Scope is not null;
            return mayHideKeys && HasHiddenKeys(view, revision) ? new(HistoryError.HiddenKeys, revision) : null;
        }

        // The revision is compacted, but it can still be undone if a history policy has kept all its changes and the
        // caller may read all the changed keys.
        if (IsAllKept(view, revision))
        {
            return null;
        }

        // Suggest a prefix to which the caller can narrow the undo, if its history reaches back far enough.
        var prefix = FindCommonPrefix(KeptChanges(view, revision).Where(change => scope.Keys.Contains(change.Key)));
        var isUsable = prefix.Length > 0
            && new EditScope(view, new(prefix, KeyRange.PrefixEnd(prefix)), EditRules.Default).Floor < revision;
        return new(HistoryError.NotAllKept, revision, isUsable ? prefix : null) { Oldest = floor };
    }

    /// <summary>Whether every change of a revision, and the version before it, is known to be readable.</summary>
    public static bool IsAllKept(ReadView view, long revision)
    {
        var count = KeptChanges(view, revision).Select(CountIfLast).FirstOrDefault();
        return count > 0 && count == KeptChanges(view, revision).LongCount();
    }

    private static IEnumerable<KeptVersion> KeptChanges(ReadView view, long revision)
    {
        var history = view.History;
        return history.Changes(revision, revision + 1).Where(one => history.FloorOf(one.Key, []) < revision);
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
        for (var record = scan.Next(); record is not null && record->ModRevision == revision; record = scan.Next())
        {
            if (!view.Shows(Record.Key(record)))
            {
                return true;
            }
        }

        return false;
    }
}

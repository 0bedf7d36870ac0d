namespace Quorate.Mvcc;

internal enum EditWarningKind
{
    /// <summary>The revision also changed the key, which the edit does not select.</summary>
    PartialRevision,

    /// <summary>The key is a copy that joins the lease of its source.</summary>
    SharedLease,

    /// <summary>The requested time is the timestamp of the revision and of the one before it.</summary>
    SharedTime,

    /// <summary>The timestamps near the revision come from a clock that was later set back.</summary>
    WrongClock,
}

/// <summary>A reason why an edit may not do what was meant. It names only keys that the caller may read.</summary>
internal sealed record EditWarning(EditWarningKind Kind, long Revision = 0, byte[]? Key = null)
{
    private const int VisitsMax = 1 << 18, PartialRevisionsMax = 5;

    /// <summary>Finds the revisions, of those that an edit undoes, whose other changes stay in effect.</summary>
    public static IEnumerable<EditWarning> OfPartialRevisions(ReadView view, IEnumerable<long> undone, SpanSet selected)
    {
        var history = view.History;
        return new SortedSet<long>(undone.Take(VisitsMax))
            .SelectMany(revision => ChangeSource.Of(view, revision)).Take(VisitsMax)
            .Where(change => !selected.Contains(change.Key) && !IsUndone(change))
            .DistinctBy(static change => change.Revision).Take(PartialRevisionsMax)
            .Select(static one => new EditWarning(EditWarningKind.PartialRevision, one.Revision, one.Key.ToArray()));

        bool IsUndone(KeptVersion change) => history.FloorOf(change.Key, []) < change.Revision
            && new VersionPair(history.Latest(change.Key)?.At(long.MaxValue), change.Before).IsUnchanged(out _);
    }

    /// <summary>Checks whether a time could also mean another revision than the one that it selected.</summary>
    public static unsafe EditWarning? OfTime(StoreRoot root, long unixMs, long revision, long nowMs)
    {
        var next = RecordScan.From(root.Records, revision + 1).Next();
        if (StorePoint.IsClockBehind(root, nowMs) || (next is not null && root.TimeOf(next) != next->Stamp.UnixMs))
        {
            // The clock is behind the store's time, or the next revision's time was corrected afterwards.
            return new(EditWarningKind.WrongClock, revision);
        }

        var isTimeShared = root.RevisionAt(unixMs - 1).After < revision;
        return isTimeShared ? new(EditWarningKind.SharedTime, revision) : null;
    }
}

using System.Text;

namespace Quorate.Mvcc;

/// <summary>
/// Lists the changes that a view's user may read: newest revision first, and in key order within a revision. A page
/// cursor holds a key rather than an offset, because an offset would reveal how many hidden keys were changed.
/// </summary>
internal sealed class ChangeListing
{
    private static readonly Comparer<KeptVersion> LastKeyFirst =
        Comparer<KeptVersion>.Create(static (one, other) => other.Key.SequenceCompareTo(one.Key));

    private readonly HistoryQuery _query;
    private readonly VersionSelection _page;

    // The matching changes of the revision being scanned. A revision may have too many to fit in memory, so only those
    // with the lowest keys are kept: enough to fill the page, plus one.
    private readonly PriorityQueue<KeptVersion, KeptVersion> _lowestKeys = new(LastKeyFirst);
    private long _matches;
    private ChangeCursor _position;

    private ChangeListing(HistoryQuery query, VersionSelection page, ChangeCursor start)
    {
        _query = query;
        _page = page;
        _position = start;
    }

    /// <summary>Selects one page of changes. The requested interval may extend beyond the retained history.</summary>
    public static VersionSelection Select(ReadView view, HistoryQuery query, long nowMs)
    {
        var request = HistoryToken.Identify($"changes {query.LimitPerRevision}", query.Keys.Key, query.Keys.RangeEnd);
        var position = query.Cursor.IsEmpty ? StartOf(view, query, nowMs) : ChangeCursor.Read(query.Cursor, request);
        if (position is not { } start)
        {
            return new() { Fault = new(HistoryError.InvalidCursor) };
        }

        if (start.Revision > view.Revision.Value)
        {
            return new() { Fault = new(HistoryError.Future, start.Revision) };
        }

        var scope = new SpanSet([query.Keys]);
        if (view.Scope is { } user)
        {
            scope = new SpanSet(scope.Ranges.SelectMany(user.Readable.Intersect));
        }

        // The history is complete from the highest floor in the scope, or from revision 1 if nothing is compacted.
        var floors = scope.Ranges.Select(range => view.History.FloorOf(range.Key.Span, range.RangeEnd.Span));
        var oldest = floors.Append(1).Max();
        var page = new VersionSelection { From = oldest, FromMs = view.Root.TimeFrom(oldest) };
        var listing = new ChangeListing(query, page, start);
        var isComplete = listing.Fill(ChangeSource.Visit(view, scope, start.Revision, query.VisitsMax));
        if (!isComplete)
        {
            page.Cursor = listing._position.ToBytes(request);
        }

        return page;
    }

    // Converts the query's bounds to an inclusive range of revisions. From a time means the first revision at or after
    // it, and to a time means the last revision at or before it.
    private static ChangeCursor StartOf(ReadView view, HistoryQuery query, long nowMs)
    {
        var current = view.Revision.Value;

        // RevisionAt(time).After is the first revision that is later than that time.
        var since = 0L;
        if (query.From is { } from)
        {
            since = from.TimeAt(nowMs) is { } first ? view.Root.RevisionAt(first - 1).After : from.Revision ?? current;
        }

        var until = query.To.TimeAt(nowMs) is { } last ? view.Root.RevisionAt(last).After - 1 : query.To.Revision;
        return new ChangeCursor(since, Math.Min(until ?? current, current));
    }

    // Adds matching changes to the page. Returns false if the page fills up or the scan limit is reached before the
    // listing is complete.
    private bool Fill(IEnumerable<(long Revision, KeptVersion? Change)> source)
    {
        var author = Encoding.UTF8.GetBytes(_query.Author);
        var since = _position.Since;
        var visits = 0;
        foreach (var (revision, visited) in source.TakeWhile(visit => visit.Revision >= since))
        {
            if (revision != _position.Revision)
            {
                // The source runs from newest to oldest, and _position.Revision is the revision collected so far.
                var fitsOnPage = FinishRevision();
                if (!fitsOnPage)
                {
                    return false;
                }

                _position = new ChangeCursor(since, revision);

                // Stop only between revisions, because a revision must be read completely to list it in key order.
                if (visits >= _query.VisitsMax)
                {
                    return false;
                }
            }

            visits++;
            // A visit without a change, such as one to a key outside the scope, only counts toward the scan limit.
            if (visited is not { } change)
            {
                continue;
            }

            // A transaction may change a key several times. Only its final change is listed.
            var isOnEarlierPage = change.Key.SequenceCompareTo(_position.Key.Span) < 0;
            if (!isOnEarlierPage && ChangeSource.IsFinal(change) && (author.Length == 0 || change.Stamp.IsBy(author)))
            {
                Collect(change);
            }
        }

        return FinishRevision();
    }

    // Keeps one change more than fits on the page, which shows where the next page starts.
    private void Collect(KeptVersion change)
    {
        if (_matches++ > _query.PageSize - _page.Pairs.Count)
        {
            _lowestKeys.EnqueueDequeue(change, change);
        }
        else
        {
            _lowestKeys.Enqueue(change, change);
        }
    }

    // Adds the current revision's changes to the page. Returns false if the page fills up first.
    private bool FinishRevision()
    {
        // The queue returns the highest key first, so fill the array from its end.
        var changes = _matches == 0 ? [] : new KeptVersion[_lowestKeys.Count];
        for (var i = changes.Length - 1; i >= 0; i--)
        {
            changes[i] = _lowestKeys.Dequeue();
        }

        var listedEarlier = _position.Listed;
        var allowed = _query.LimitPerRevision > 0 ? _query.LimitPerRevision - listedEarlier : long.MaxValue;
        for (var i = 0; i < changes.Length && i < allowed; i++)
        {
            // The last change within the limit reports how many more the revision has.
            var omitted = i + 1 == allowed ? _matches - allowed : 0;
            if (!_page.TryAdd(VersionPair.Of(changes[i]) with { Omitted = omitted }, _query))
            {
                // The next page resumes after the last listed key, or at the same key if this call listed none.
                var key = i == 0 ? _position.Key : HistoryToken.Between(changes[i - 1].Key, changes[i].Key);
                _position = _position with { Listed = listedEarlier + i, Key = key };
                return false;
            }
        }

        _matches = 0;
        return true;
    }
}

namespace Quorate.Mvcc;

/// <summary>
/// Lists the keys whose value or lease differs between two points in history, in key order. If no starting point is
/// given, it lists all keys that exist at the end point.
/// </summary>
internal static class DiffListing
{
    // The work for one page is measured in key visits. Comparing two values may read the disk, so a comparison is
    // charged VisitsPerRead visits, plus one for every BytesPerVisit bytes.
    private const int VisitsPerRead = 64, BytesPerVisit = 256;

    /// <summary>
    /// Selects one page of the differing keys. The user must have read permission for the query's whole key range.
    /// </summary>
    public static VersionSelection Select(ReadView view, HistoryQuery query, long nowMs)
    {
        var keys = query.Keys;
        var first = query.From;
        var second = query.To;
        var request = HistoryToken.Identify($"diff {first.HasValue}", keys.Key, keys.RangeEnd);
        if (!query.Cursor.IsEmpty)
        {
            if (DiffCursor.Read(query.Cursor, request) is not { } cursor || !keys.Contains(cursor.Key.Span))
            {
                return new() { Fault = new(HistoryError.InvalidCursor) };
            }

            // Later pages compare the same revisions as the first page.
            if (first is not null)
            {
                first = StorePoint.AtRevision(cursor.From);
            }

            keys = keys with { Key = cursor.Key };
            second = StorePoint.AtRevision(cursor.To);
        }

        // Without a first point, `from` stays 0, which stands for an empty store.
        var from = 0L;
        var to = 0L;
        var fault = first?.Resolve(view, keys, nowMs, out from);
        fault ??= second.Resolve(view, keys, nowMs, out to);
        var page = new VersionSelection { Fault = fault, From = from, To = to };
        if (fault is not null)
        {
            return page;
        }

        var next = Fill(page, view.History.Keys(keys), query);
        if (next is not null)
        {
            page.Cursor = new DiffCursor(from, to, next).ToBytes(request);
        }

        return page;
    }

    // Returns the key at which to continue, if any.
    private static byte[]? Fill(VersionSelection page, IEnumerable<KeptVersion> keys, HistoryQuery query)
    {
        var visits = 0L;
        var last = default(KeptVersion);
        foreach (var latest in keys)
        {
            var isOverBudget = visits >= query.VisitsMax;
            visits++;
            var before = page.From == 0 ? null : Find(latest, page.From, ref visits);
            var after = Find(latest, page.To, ref visits);
            if (isOverBudget)
            {
                return HistoryToken.Between(last.Key, latest.Key);
            }

            var pair = new VersionPair(before, after);
            var differs = !pair.IsUnchanged(out var hasRead);
            if (differs && !page.TryAdd(pair, query))
            {
                return HistoryToken.Between(last.Key, latest.Key);
            }

            // Comparing the values may have read the disk, so charge that to the budget too.
            visits += hasRead ? VisitsPerRead + (pair.ValueBytes / BytesPerVisit) : 0;
            last = latest;
        }

        return null;
    }

    private static KeptVersion? Find(KeptVersion latest, long revision, ref long visits) =>
        ChangeSource.Rewind(latest, revision, ref visits) is { IsDelete: false } version ? version : null;
}

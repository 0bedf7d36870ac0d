using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>
/// Reads the latest changes under a prefix from the store's history. Unlike a watch, it may omit changes, so that the
/// work and the size of the result stay bounded under any write load.
/// </summary>
internal static class RecentChanges
{
    /// <summary>The most changes in one page.</summary>
    public const int ChangesMax = 50;

    private const int RecordsMax = 1 << 17, IndexEntriesMax = 4096, RecentRevisions = 1024;

    /// <summary>Reads the changes after a revision.</summary>
    public static ChangePage Read(ReadView view, SpanSet readable, byte[] prefix, long after)
    {
        var range = new KeySpan(prefix, KeyRange.PrefixEnd(prefix));
        var now = view.Revision.Value;
        if (after >= now)
        {
            return new ChangePage(view.Revision, [], IsComplete: true);
        }

        var isCompacted = after + 1 < view.CompactRevision.Value;
        var from = isCompacted ? view.CompactRevision.Value + 1 : after + 1;
        var scope = new SpanSet(readable.Intersect(range));

        // Scan only the last few revisions first. If the prefix is written often, they hold a full page of changes.
        if (now - from > RecentRevisions)
        {
            var recent = Collect(view, scope, OfLog(view, now - RecentRevisions));
            if (recent.Changes.Count == ChangesMax)
            {
                return recent with { IsComplete = false };
            }
        }

        // For a small key range, use the key index, whose cost does not depend on writes to other keys. If the range is
        // too large for that, scan the recent revisions instead.
        var reader = ChangeReader.OfRanges(view, scope, from, IndexEntriesMax);
        if (reader is null)
        {
            // Collect reads the oldest first and stops at RecordsMax. This start lets it reach the newest change if
            // revisions average at most two changes.
            from = Math.Max(from, now - (RecordsMax / 2));
            reader = OfLog(view, from);
        }

        var page = Collect(view, scope, reader);

        // If the start was moved forward above, the changes before it are missing.
        return page with { IsComplete = page.IsComplete && from == after + 1 };
    }

    private static ChangeReader OfLog(ReadView view, long from) =>
        ChangeReader.OfLog(view, from, Math.Max(view.CompactRevision.Value, view.HistoryStart));

    private static ChangePage Collect(ReadView view, SpanSet scope, ChangeReader reader)
    {
        // Keep the positions of the latest matches in a ring buffer, and copy only those changes afterwards.
        var latest = new ChangeReader.Mark[ChangesMax];
        var records = 0;
        var matches = 0;
        for (; records < RecordsMax && reader.MoveNext(); records++)
        {
            if (scope.Contains(reader.Key))
            {
                latest[matches++ % ChangesMax] = reader.Position;
            }
        }

        List<KeySummary> changes = [];
        for (var at = Math.Max(0, matches - ChangesMax); at < matches; at++)
        {
            var change = reader.At(latest[at % ChangesMax]);
            changes.Add(KeySummary.Of(change.Kv, change.IsDelete));
        }

        return new ChangePage(view.Revision, changes, IsComplete: matches <= ChangesMax && records < RecordsMax);
    }
}

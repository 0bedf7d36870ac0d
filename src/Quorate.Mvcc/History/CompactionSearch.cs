namespace Quorate.Mvcc;

/// <summary>How much of the oldest history a compaction should discard.</summary>
/// <param name="Least">The bytes that are needed; 0 or less if the compaction is only a precaution.</param>
/// <param name="Most">The bytes to discard, unless the revision that reaches <paramref name="Least"/> has more.</param>
/// <param name="RevisionMax">A revision that would free more than this is kept, unless it is needed.</param>
/// <param name="CountsValues">False if the sizes are those in memory, which leave out the values.</param>
internal readonly record struct HistoryAmount(
    long Least, long Most, long RevisionMax = long.MaxValue, bool CountsValues = true)
{
    public static readonly HistoryAmount All = new(long.MaxValue, long.MaxValue);

    /// <summary>Whether revisions that together shrink the live data count as one. Only for a precaution.</summary>
    public bool JoinsDeletes { get; init; }
}

/// <summary>Finds the revision at which a compaction frees a given amount.</summary>
internal static unsafe class CompactionSearch
{
    // Bounds the time of a search. One that stops here frees too little, and the next one continues.
    private const int RecordsMax = 500_000;

    // Each put also lowers the remembered peak of the live data by this part of its size, so small deletes fade.
    private const int FadeShare = 8;

    /// <summary>Returns the revision to compact to, or null if no compaction should run.</summary>
    /// <param name="view">The store.</param>
    /// <param name="account">The index of the limited prefix to compact, or -1 for all keys.</param>
    /// <param name="upTo">The highest revision to return.</param>
    /// <param name="amount">What to free.</param>
    public static long? Find(ReadView view, int account, long upTo, HistoryAmount amount)
    {
        var root = view.Root;
        var (floors, policies, from) = (root.Floors, root.Tables.Policies, FindStart(root, account));
        if (from is not { } found || upTo <= found)
        {
            // Only the state machine knows how much of the history that a policy keeps has expired.
            return account >= 0 && (from is null || HasRetention(policies, account)) ? upTo : null;
        }

        if (amount == HistoryAmount.All || (upTo < root.Revision.Value
            && root.OutdatedBytesAt(upTo + 1) is > 0 and var last && last - root.OutdatedBytesAt(found) < amount.Least))
        {
            return upTo;
        }

        // A put frees the key's previous version at its own revision. A tombstone is freed one revision later.
        var (reader, scan, left) = (view.Reader, RecordScan.From(root.Records, found), RecordsMax);
        var (freed, tombstones) = (0L, 0L);
        var record = scan.Next();
        var chosen = (Revision: found, Freed: 0L);
        var isEnough = amount is { Least: <= 0, Most: <= 0 };

        // While the live data is below its peak, the scan looks ahead to see whether a mass delete has begun.
        var atPeak = chosen;
        var belowPeak = 0L;
        while (found < upTo && left > 0 && (!isEnough || belowPeak > 0))
        {
            var (revision, bytes) = (record is null ? upTo : Math.Min(upTo, record->ModRevision), tombstones);
            for (tombstones = 0; record is not null && record->ModRevision == revision; record = scan.Next(), left--)
            {
                var key = Record.Key(record);
                var floor = floors.Of(key);
                if (account < 0 || IsUnkept(policies, account, key))
                {
                    var previous = reader.Previous(record, floor);
                    var outdated = previous is null || previous->IsTombstone ? 0 : SizeOf(previous);
                    bytes += outdated;
                    tombstones += record->IsTombstone && revision >= floor ? SizeOf(record) : 0;
                    var written = record->IsTombstone ? 0 : SizeOf(record);
                    belowPeak += outdated - written - (written / FadeShare);
                }
            }

            belowPeak = amount.JoinsDeletes ? Math.Max(0, belowPeak) : 0;
            if (belowPeak > amount.RevisionMax)
            {
                break;
            }

            isEnough |= freed >= amount.Least && (freed + bytes > amount.Most || bytes > amount.RevisionMax);
            found = revision;
            freed += bytes;
            if (!isEnough)
            {
                chosen = (found, freed);
                atPeak = belowPeak == 0 ? chosen : atPeak;
                isEnough = freed >= amount.Least && freed >= amount.Most;
            }
        }

        // The deletes since the peak are a mass delete, or may still become one.
        chosen = belowPeak > 0 ? atPeak : chosen;
        return chosen.Revision > from && (chosen.Freed > 0 || amount.Least > 0 || left <= 0) ? chosen.Revision : null;

        int SizeOf(Record* version) => amount.CountsValues ? version->Cost : Record.CostOf(version->KeyLength, 0);
    }

    // The revision that the keys are already compacted to; null if a policy keeps the history of all of them.
    private static long? FindStart(StoreRoot root, int account) => account < 0
        ? Math.Max(root.LastCompaction.Value, Revision.Empty.Value)
        : root.Floors.SplitAt(root.Tables.Policies.BoundsOf(static _ => true))
            .Where(start => IsUnkept(root.Tables.Policies, account, start))
            .Min(start => (long?)Math.Max(root.Floors.Of(start), Revision.Empty.Value));

    private static bool IsUnkept(PolicyTable policies, int account, ReadOnlySpan<byte> key) =>
        policies.Innermost(key) is var at && policies.NearestLimited(at) == account && policies.RetentionAt(at) == 0;

    private static bool HasRetention(PolicyTable policies, int account) => Enumerable.Range(0, policies.Prefixes.Length)
        .Any(at => policies.Prefixes[at].KeepHistorySeconds > 0 && policies.NearestLimited(at) == account);
}

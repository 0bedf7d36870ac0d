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

    /// <summary>If set, the compaction stops before <see cref="MassDeletes"/> of more than this size.</summary>
    public long? DeletedMax { get; init; }
}

/// <summary>Finds the revision at which a compaction frees a given amount.</summary>
internal static unsafe class CompactionSearch
{
    /// <summary>Bounds the time of a search. One that stops here frees too little, and the next continues.</summary>
    public const int RecordsMax = 500_000;

    /// <summary>Returns the revision to compact to, or null if no compaction should run.</summary>
    /// <param name="view">The store.</param>
    /// <param name="account">The index of the limited prefix to compact, or -1 for all keys.</param>
    /// <param name="upTo">The highest revision to return.</param>
    /// <param name="amount">What to free.</param>
    public static long? Find(ReadView view, int account, long upTo, HistoryAmount amount)
    {
        var root = view.Root;
        var policies = root.Tables.Policies;
        var from = FindStart(root, account);
        if (from is not { } found || upTo <= found)
        {
            // Only the state machine knows how much of the history that a policy keeps has expired.
            return account >= 0 && (from is null || HasRetention(policies, account)) ? upTo : null;
        }

        if (amount == HistoryAmount.All)
        {
            return upTo;
        }

        if (upTo < root.Revision.Value)
        {
            var outdatedAtEnd = root.OutdatedBytesAt(upTo + 1);
            if (outdatedAtEnd > 0 && outdatedAtEnd - root.OutdatedBytesAt(found) < amount.Least)
            {
                return upTo;
            }
        }

        var revision = Scan(view, account, found, upTo, amount);
        if (revision is not { } end || amount.DeletedMax is not { } deletedMax)
        {
            return revision;
        }

        var massDelete = MassDeletes.FindStart(view, found, end, deletedMax, key => Covers(policies, account, key));
        return massDelete is { } start ? Scan(view, account, found, start - 1, amount) : revision;
    }

    // A put frees the key's previous version at its own revision. A tombstone is freed one revision later.
    private static long? Scan(ReadView view, int account, long from, long upTo, HistoryAmount amount)
    {
        var root = view.Root;
        var reader = view.Reader;
        var scan = RecordScan.From(root.Records, from);
        var record = scan.Next();
        var left = RecordsMax;
        long found = from, freed = 0, tombstones = 0;
        while (found < upTo && left > 0 && (freed < amount.Least || freed < amount.Most))
        {
            var revision = record is null ? upTo : Math.Min(upTo, record->ModRevision);
            var bytes = tombstones;
            for (tombstones = 0; record is not null && record->ModRevision == revision; record = scan.Next(), left--)
            {
                var key = Record.Key(record);
                if (Covers(root.Tables.Policies, account, key))
                {
                    var floor = root.Floors.Of(key);
                    var previous = reader.Previous(record, floor);
                    bytes += previous is null || previous->IsTombstone ? 0 : SizeOf(previous);
                    tombstones += record->IsTombstone && revision >= floor ? SizeOf(record) : 0;
                }
            }

            if (freed >= amount.Least && (freed + bytes > amount.Most || bytes > amount.RevisionMax))
            {
                break;
            }

            found = revision;
            freed += bytes;
        }

        return found > from && (freed > 0 || amount.Least > 0 || left <= 0) ? found : null;

        int SizeOf(Record* version) => amount.CountsValues ? version->Cost : Record.CostOf(version->KeyLength, 0);
    }

    private static bool Covers(PolicyTable policies, int account, ReadOnlySpan<byte> key) =>
        account < 0 || IsUnkept(policies, account, key);

    // The revision that the keys are already compacted to; null if a policy keeps the history of all of them.
    private static long? FindStart(StoreRoot root, int account) => account < 0
        ? Math.Max(root.LastCompaction.Value, Revision.Empty.Value)
        : root.Floors.SplitAt(root.Tables.Policies.BoundsOf(static _ => true))
            .Where(start => IsUnkept(root.Tables.Policies, account, start))
            .Min(start => (long?)Math.Max(root.Floors.Of(start), Revision.Empty.Value));

    private static bool IsUnkept(PolicyTable policies, int account, ReadOnlySpan<byte> key)
    {
        var innermost = policies.Innermost(key);
        return policies.NearestLimited(innermost) == account && policies.RetentionAt(innermost) == 0;
    }

    private static bool HasRetention(PolicyTable policies, int account) => Enumerable.Range(0, policies.Prefixes.Length)
        .Any(at => policies.Prefixes[at].KeepHistorySeconds > 0 && policies.NearestLimited(at) == account);
}

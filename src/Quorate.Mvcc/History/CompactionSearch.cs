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
    /// <param name="limitPolicy">The index of the limited prefix to compact, or -1 for all keys.</param>
    /// <param name="upTo">The highest revision to return.</param>
    /// <param name="amount">What to free.</param>
    public static long? Find(ReadView view, int limitPolicy, long upTo, HistoryAmount amount)
    {
        var root = view.Root;
        var policies = root.Tables.Policies;
        var compactedTo = FindStart(root, limitPolicy);
        if (compactedTo is not { } from || upTo <= from)
        {
            // Only history that a retention policy keeps can be left. The state machine alone knows how much of that
            // has expired, so a prefix with such a policy is compacted anyway.
            var mayHaveExpiredHistory =
                limitPolicy >= 0 && (compactedTo is null || HasRetention(policies, limitPolicy));
            return mayHaveExpiredHistory ? upTo : null;
        }

        if (amount == HistoryAmount.All || FreesLessThan(root, from, upTo, amount.Least))
        {
            // All the history that may go is needed, so there is no earlier revision to search for.
            return upTo;
        }

        var revision = Scan(view, limitPolicy, from, upTo, amount);
        if (revision is not { } end)
        {
            return null;
        }

        if (amount.DeletedMax is not { } deletedMax)
        {
            // The caller does not protect mass deletes.
            return end;
        }

        // Stop before the first mass delete, so that it can still be undone.
        var massDelete = MassDeletes.FindStart(view, from, end, deletedMax, key => Covers(policies, limitPolicy, key));
        return massDelete is { } start ? Scan(view, limitPolicy, from, start - 1, amount) : end;
    }

    // Whether the running totals in the records prove, without a scan, that compacting to upTo frees too little.
    private static bool FreesLessThan(StoreRoot root, long from, long upTo, long bytes)
    {
        if (upTo >= root.Revision.Value)
        {
            // The total is read from a record after upTo, and there is none.
            return false;
        }

        var outdatedAtEnd = root.OutdatedBytesAt(upTo + 1);
        return outdatedAtEnd > 0 && outdatedAtEnd - root.OutdatedBytesAt(from) < bytes;
    }

    // Adds up what each revision frees, oldest first, and returns the last one to compact, or null.
    // It frees amount.Least bytes if it can, and continues toward amount.Most while no revision is too large.
    // A put frees the key's previous version at its own revision. A tombstone is freed one revision later.
    private static long? Scan(ReadView view, int limitPolicy, long from, long upTo, HistoryAmount amount)
    {
        var root = view.Root;
        var reader = view.Reader;
        var scan = RecordScan.From(root.Records, from);
        var record = scan.Next();
        var recordsLeft = RecordsMax;
        var found = from;
        var freed = 0L;
        var tombstoneBytes = 0L;

        // The revision at `from` may alone exceed the bound. Stopping there would leave every later search there too.
        while (found < upTo && (recordsLeft > 0 || found == from) && (freed < amount.Least || freed < amount.Most))
        {
            var revision = record is null ? upTo : Math.Min(upTo, record->ModRevision);
            var bytes = tombstoneBytes;
            tombstoneBytes = 0;
            for (; record is not null && record->ModRevision == revision; record = scan.Next(), recordsLeft--)
            {
                var key = Record.Key(record);
                if (Covers(root.Tables.Policies, limitPolicy, key))
                {
                    // Versions that are already compacted free nothing. A previous tombstone was counted on its own.
                    var floor = root.Floors.Of(key);
                    var previous = reader.Previous(record, floor);
                    bytes += previous is null || previous->IsTombstone ? 0 : SizeOf(previous);
                    tombstoneBytes += record->IsTombstone && revision >= floor ? SizeOf(record) : 0;
                }
            }

            var isNeeded = freed < amount.Least;
            var freesTooMuch = freed + bytes > amount.Most || bytes > amount.RevisionMax;
            if (!isNeeded && freesTooMuch)
            {
                break;
            }

            found = revision;
            freed += bytes;
        }

        // A precaution that frees nothing is skipped, unless the scan was cut short and the next one must get further.
        var isWorthwhile = freed > 0 || amount.Least > 0 || recordsLeft <= 0;
        return found > from && isWorthwhile ? found : null;

        int SizeOf(Record* version) => amount.CountsValues ? version->Cost : Record.CostOf(version->KeyLength, 0);
    }

    private static bool Covers(PolicyTable policies, int limitPolicy, ReadOnlySpan<byte> key) =>
        limitPolicy < 0 || IsInPrefixWithoutRetention(policies, limitPolicy, key);

    // The revision that the keys are already compacted to; null if a policy keeps the history of all of them.
    private static long? FindStart(StoreRoot root, int limitPolicy) => limitPolicy < 0
        ? Math.Max(root.LastCompaction.Value, Revision.Empty.Value)
        : root.Floors.SplitAt(root.Tables.Policies.BoundsOf(static _ => true))
            .Where(start => IsInPrefixWithoutRetention(root.Tables.Policies, limitPolicy, start))
            .Min(start => (long?)Math.Max(root.Floors.Of(start), Revision.Empty.Value));

    private static bool IsInPrefixWithoutRetention(PolicyTable policies, int limitPolicy, ReadOnlySpan<byte> key)
    {
        var innermost = policies.Innermost(key);
        return policies.NearestLimited(innermost) == limitPolicy && policies.RetentionAt(innermost) == 0;
    }

    private static bool HasRetention(PolicyTable policies, int limitPolicy) =>
        Enumerable.Range(0, policies.Prefixes.Length)
            .Any(at => policies.Prefixes[at].KeepHistorySeconds > 0 && policies.NearestLimited(at) == limitPolicy);
}

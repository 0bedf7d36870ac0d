namespace Quorate.Mvcc;

/// <summary>
/// Applies the log entries that compact history. Each key range has its own compact revision, called its floor. The
/// result must not depend on compacted key versions, because some members may have freed them already.
/// </summary>
internal sealed unsafe class FloorApplier(WriteBatch batch)
{
    /// <summary>
    /// The most that one log entry advances <see cref="FloorTable.ClockMs"/>, the clock by which history expires.
    /// Without a limit, a wall clock that jumps ahead could irreversibly expire all history at once.
    /// </summary>
    public const long ClockStepMsMax = 60 * 60 * 1000;

    private FloorTable Table => batch.Tables.Floors;

    private Revision LastCompaction => Table.LastCompaction(batch.CompactRevision);

    private long NowMs => batch.EntryTimeMs > 0 ? batch.EntryTimeMs : batch.LastStampMs;

    public ApplyError Compact(CompactCommand compact)
    {
        var revision = compact.Revision is { } asked ? new Revision(asked) : batch.Revision;
        if (revision <= LastCompaction)
        {
            return ApplyError.Compacted;
        }

        if (revision > batch.Revision)
        {
            return ApplyError.FutureRevision;
        }

        if (IsPinned(revision))
        {
            // An open transaction still reads at an earlier revision.
            return ApplyError.Pinned;
        }

        batch.HashEffect((ulong)revision.Value);
        Advance(Table, revision, NowMs);
        return ApplyError.None;
    }

    public ApplyError Apply(Command? command)
    {
        switch (command)
        {
            case ExpireHistoryCommand { UnixMs: > 0 } expire:
                // Repeat the last compaction at a later time, to discard what retention policies no longer keep.
                Advance(Table, LastCompaction, expire.UnixMs);
                return ApplyError.None;
            case CompactPrefixCommand compact when compact.Revision > batch.Revision.Value:
                return ApplyError.FutureRevision;
            case CompactPrefixCommand compact:
                Advance(Table, LastCompaction, NowMs, compact);
                return ApplyError.None;
            case PurgeCommand purge:
                return Purge(new KeySpan(purge.Key, purge.RangeEnd));
            default:
                return ApplyError.Malformed;
        }
    }

    /// <summary>
    /// If a policy change alters how long history is kept, applies the new duration immediately. It cannot wait for the
    /// next compaction, because a store that is out of space may never be compacted again.
    /// </summary>
    public void OnPolicyChanged(PolicyTable before, ReadOnlySpan<byte> prefix)
    {
        var secondsBefore = RetentionOf(before, prefix);
        var seconds = RetentionOf(batch.Tables.Policies, prefix);
        if (seconds != secondsBefore)
        {
            var isShortened = seconds > 0 && seconds < secondsBefore;
            Advance(isShortened ? Table.WithClock(NowMs) : Table, LastCompaction, NowMs);
        }
    }

    private long TimeOf(Record* record) => batch.Tables.Clock.Cap(record->ModRevision, record->Stamp.UnixMs);

    private bool IsPinned(Revision revision) => batch.Tables.Claims.OldestPin is { } pin && revision > pin.Revision;

    // Compacts every key range to the given revision. A prefixCompaction names a prefix that has a usage limit, and
    // compacts its ranges further. A range stops at an earlier revision if its retention policy still requires the
    // history.
    private void Advance(
        FloorTable table, Revision compaction, long nowMs, CompactPrefixCommand? prefixCompaction = null)
    {
        var policies = batch.Tables.Policies;
        var compact = Math.Max(compaction.Value, batch.CompactRevision.Value);
        var hasRetention = policies.Prefixes.Any(static policy => policy.KeepHistorySeconds > 0);

        // The index of the policy whose prefix is compacted further; negative if there is none.
        var limitPolicy = prefixCompaction is null ? -1 : policies.SearchPrefix(prefixCompaction.Prefix.Span);
        var hasOneFloor = !hasRetention && batch.Floors.IsUniform && limitPolicy < 0;
        if (hasOneFloor)
        {
            // The clock by which history expires is 0 while there is no retention policy.
            batch.RaiseFloors(table.WithClock(0), new Revision(compact));
            return;
        }

        // Limit the step, so that a wall clock that jumps ahead cannot expire all history at once.
        if (table.ClockMs > 0 && nowMs - table.ClockMs > ClockStepMsMax)
        {
            nowMs = table.ClockMs + ClockStepMsMax;
        }

        // Ranges with the same retention and revision share a target, because finding one searches the history.
        var targets = new SortedDictionary<(long Seconds, long UpTo), FloorRange>();
        var ranges = Split(policies.BoundsOf(one => one.KeepHistorySeconds > 0 || (limitPolicy >= 0 && one.HasLimit)));
        for (var at = 0; at < ranges.Count; at++)
        {
            var policy = policies.Innermost(ranges[at].Start);

            // A nested prefix with a limit of its own is not compacted with the outer one.
            var isInCompactedPrefix = limitPolicy >= 0 && policies.NearestLimited(policy) == limitPolicy;
            var seconds = policies.RetentionAt(policy);
            var upTo = isInCompactedPrefix ? prefixCompaction!.Revision : compaction.Value;
            if (!targets.TryGetValue((seconds, upTo), out var target))
            {
                var floor = seconds == 0 ? upTo : Math.Min(FindLastBefore(nowMs - (seconds * 1000)), upTo);
                target = FloorAt(floor);
                targets[(seconds, upTo)] = target;
            }

            ranges[at] = Raise(ranges[at], target);
            compact = Math.Max(compact, ranges[at].Floor);
        }

        table = table.WithClock(hasRetention ? Math.Max(table.ClockMs, nowMs) : 0);
        batch.RaiseFloors(table.WithRanges(ranges, compaction, new Revision(compact)), new Revision(compact));
    }

    // Erases the history of some keys by raising their floor, regardless of retention policies. It fails if an open
    // transaction has pinned an earlier revision.
    private ApplyError Purge(KeySpan keys)
    {
        var target = FloorAt(FindPurgeFloor(keys, batch.Reader, batch.Floors, batch.Revision));
        var compact = new Revision(Math.Max(target.Floor, batch.CompactRevision.Value));
        if (IsPinned(new Revision(target.Floor)))
        {
            return ApplyError.Pinned;
        }

        byte[] end = KeyRange.IsSingle(keys.RangeEnd.Span) ? [.. keys.Key.Span, 0] : keys.RangeEnd.ToArray();
        var ranges = Split([keys.Key.ToArray(), end])
            .Select(range => keys.Contains(range.Start) ? Raise(range, target) : range);
        var table = Table.WithRanges(ranges, LastCompaction, compact);

        // A purge can split the ranges of the floor table, whose size is limited. One that adds no range is allowed.
        if (table.IsTooLarge && table.Ranges.Length > Table.Ranges.Length)
        {
            return ApplyError.TooManyPurges;
        }

        // Record the purge even if it compacts nothing new, because it must also remove versions that were compacted
        // earlier but may still be on disk.
        batch.RaiseFloors(table.WithPurge(), compact);
        return ApplyError.None;
    }

    /// <summary>
    /// Finds the lowest compact revision that discards every old version of these keys. The result cannot exceed the
    /// store's newest revision, so a tombstone written in that revision survives. That is harmless, because a tombstone
    /// holds no value.
    /// </summary>
    public static long FindPurgeFloor(KeySpan keys, KvReader reader, HistoryFloors floors, Revision newest)
    {
        var history = new KeptKeys(reader, floors);
        var floor = floors.HighestOf(keys.Key.Span, keys.RangeEnd.Span);
        foreach (var latest in history.In(keys))
        {
            // Compaction discards a put at the revision that replaces it, and a tombstone one revision after its own. A
            // live key with no older version needs no compaction.
            var needed = latest.IsDelete ? latest.Revision + 1 : latest.Older switch
            {
                null => floor,
                { IsDelete: true } delete => Math.Min(delete.Revision + 1, latest.Revision),
                _ => latest.Revision,
            };
            floor = Math.Max(floor, needed);
        }

        return Math.Min(floor, newest.Value);
    }

    private static FloorRange Raise(FloorRange range, FloorRange target) =>
        target.Floor > range.Floor ? target with { Start = range.Start } : range;

    private List<FloorRange> Split(IEnumerable<byte[]> keys)
    {
        var floors = batch.Floors;
        var uniform = FloorAt(batch.CompactRevision.Value);
        return floors.SplitAt(keys).ConvertAll(key => (floors.FindHighest(key, []) ?? uniform) with { Start = key });
    }

    private static long RetentionOf(PolicyTable policies, ReadOnlySpan<byte> key) =>
        policies.RetentionAt(policies.Innermost(key));

    // Returns a new compact revision together with its timestamp. The timestamp must be saved now, because it is read
    // from a key version that a later compaction of another key range may discard.
    private FloorRange FloorAt(long revision)
    {
        var floors = batch.Floors;
        var scan = RecordScan.From(batch.Records, revision);
        if (revision <= 0)
        {
            return new FloorRange([], revision, UnixMs: 0);
        }

        for (var record = scan.Next(); record is not null; record = scan.Next())
        {
            if (floors.Keeps(record))
            {
                return new FloorRange([], revision, TimeOf(record));
            }
        }

        return new FloorRange([], revision, UnixMs: 0);
    }

    // Finds the last revision whose timestamp is before the given time. Revisions without a timestamp are never
    // returned, so they expire only when the first timestamped revision does.
    private long FindLastBefore(long unixMs)
    {
        var low = 0L;
        var high = batch.Revision.Value + 1;
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            var next = RecordScan.From(batch.Records, middle).Next();
            if (next is not null && TimeOf(next) < unixMs)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        // The search also saw compacted records, which other members may have freed. Go back to one that is kept.
        var floors = batch.Floors;
        var scan = new ReverseScan(batch.Records, low, subRevision: 0);
        for (var record = scan.Next(); record is not null && TimeOf(record) > 0; record = scan.Next())
        {
            if (floors.Keeps(record))
            {
                return record->ModRevision;
            }
        }

        return Revision.NeverCompacted.Value;
    }
}

namespace Quorate.Mvcc;

/// <summary>
/// The keys of a revert or undo, split by how far back their history goes. A compaction limits the whole edit, but a
/// purge limits only the purged keys.
/// </summary>
/// <remarks>
/// The store does not record which ranges were purged. A range counts as purged if its floor is above the last
/// compaction of all keys and of its limited prefix, or above the floor of other keys under the same retention policy.
/// </remarks>
internal sealed class EditScope
{
    private readonly List<(KeySpan Keys, long Floor, bool IsPurged)> _parts;

    public EditScope(ReadView view, KeySpan keys, EditRules rules)
    {
        Keys = new SpanSet(rules.Select(keys));
        _parts = [.. SplitStore(view.Root).SelectMany(
            range => Keys.Intersect(range.Keys).Select(part => (part, range.Floor, range.IsPurged)))];
        var intact = _parts.FindAll(static part => !part.IsPurged);
        if (intact.Count > 0)
        {
            (LimitingRange, Floor, _) = intact.MaxBy(static part => part.Floor);
        }
        else if (_parts.Count > 0)
        {
            (LimitingRange, Floor, _) = _parts.MinBy(static part => part.Floor);
        }
        else
        {
            LimitingRange = keys;
            Floor = view.History.FloorOf(keys.Key.Span, keys.RangeEnd.Span);
        }
    }

    public SpanSet Keys { get; }

    /// <summary>The oldest revision that the edit can return to.</summary>
    public long Floor { get; }

    /// <summary>A range whose floor is <see cref="Floor"/>.</summary>
    public KeySpan LimitingRange { get; }

    /// <summary>The ranges whose state at a revision was purged.</summary>
    public IEnumerable<KeySpan> PurgedAt(long revision) =>
        from part in _parts where part.IsPurged && part.Floor > revision select part.Keys;

    // Splits all keys into ranges with one floor and one policy. A range counts as purged if its floor is higher than
    // compaction explains.
    private static IEnumerable<(KeySpan Keys, long Floor, bool IsPurged)> SplitStore(StoreRoot root)
    {
        var floors = root.Floors;
        var policies = root.Tables.Policies;
        var bounds = policies.BoundsOf(static _ => true);

        // Start at the lowest key instead of the empty one, because as a range end it would mean "no upper bound".
        var starts = floors.SplitAt(bounds.Append([0]))[1..];

        // Find two minimums for each policy: `lowest` is the lowest floor among the keys whose retention it sets, and
        // `compacted` is the lowest among the keys that count toward its limit and share its retention.
        var lowest = Enumerable.Repeat(long.MaxValue, policies.Prefixes.Length).ToArray();
        var compacted = Enumerable.Repeat(long.MaxValue, policies.Prefixes.Length).ToArray();
        foreach (var start in starts)
        {
            var inner = policies.Innermost(start);
            var limitPolicy = policies.NearestLimited(inner);
            if (limitPolicy >= 0 && policies.RetentionAt(inner) == policies.RetentionAt(limitPolicy))
            {
                compacted[limitPolicy] = Math.Min(compacted[limitPolicy], floors.Of(start));
            }

            foreach (var policy in RetentionPoliciesOf(policies, start).Take(1))
            {
                lowest[policy] = Math.Min(lowest[policy], floors.Of(start));
            }
        }

        foreach (var (at, start) in starts.Index())
        {
            var floor = floors.Of(start);
            var limitPolicy = policies.NearestLimited(policies.Innermost(start));

            // Either the floor is above both the store's and the limited prefix's compaction (a negative index means
            // no such prefix), or other keys under the same retention policy have older history.
            var isPurged = (floor > root.LastCompaction.Value && (limitPolicy < 0 || floor > compacted[limitPolicy]))
                || RetentionPoliciesOf(policies, start).Any(policy => floor > lowest[policy]);
            yield return (new(start, at + 1 < starts.Count ? starts[at + 1] : KeyRange.FromKey), floor, isPurged);
        }
    }

    // Innermost first.
    private static IEnumerable<int> RetentionPoliciesOf(PolicyTable policies, byte[] key)
    {
        for (var at = policies.Innermost(key); at >= 0; at = policies.Parent(at))
        {
            if (policies.Prefixes[at].KeepHistorySeconds > 0)
            {
                yield return at;
            }
        }
    }
}

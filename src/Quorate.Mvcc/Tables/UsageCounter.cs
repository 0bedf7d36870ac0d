using System.Collections.Immutable;

namespace Quorate.Mvcc;

/// <summary>
/// Counts the keys and bytes under each prefix that has a policy, as entries are applied. The counts are derived from
/// the keys and never stored, so they cannot disagree with the keys after a restore or a salvage.
/// </summary>
internal sealed unsafe class UsageCounter
{
    private PolicyTable _policies = PolicyTable.Empty;
    private PrefixUsage[] _usage = [];
    private ImmutableArray<PrefixUsage> _frozen = [];
    private PrefixSpace[] _space = [];
    private ImmutableArray<PrefixSpace> _frozenSpace = [];

    /// <summary>Whether any prefix has a limit.</summary>
    public bool HasLimits => _policies.HasLimits;

    /// <summary>
    /// Returns an immutable copy of each prefix's usage, in the order of <see cref="PolicyTable.Prefixes"/>.
    /// </summary>
    public ImmutableArray<PrefixUsage> Freeze() => _frozen.IsDefault ? _frozen = [.. _usage] : _frozen;

    /// <summary>Like <see cref="Freeze"/>, for the space that each prefix holds.</summary>
    public ImmutableArray<PrefixSpace> FreezeSpace() =>
        _frozenSpace.IsDefault ? _frozenSpace = [.. _space] : _frozenSpace;

    /// <summary>
    /// Replaces the tracked policies. The usage of each new prefix is measured by scanning its keys, without reading
    /// values.
    /// </summary>
    public void Track(PolicyTable policies, KvReader keys, HistoryFloors floors) => Track(
        policies,
        policies.Prefixes.Select(policy => _policies.SearchPrefix(policy.Prefix) is >= 0 and var at
            ? (_usage[at], _space[at])
            : Measure(policy.Prefix, keys, floors)));

    /// <summary>Replaces the tracked policies, and takes their usage from the caller instead of measuring it.</summary>
    public void Track(PolicyTable policies, IEnumerable<(PrefixUsage Usage, PrefixSpace Space)> prefixes)
    {
        var rows = prefixes.ToList();
        (_usage, _space) = ([.. rows.Select(static row => row.Usage)], [.. rows.Select(static row => row.Space)]);
        _policies = policies;
        _frozen = default;
        _frozenSpace = default;
    }

    /// <summary>
    /// Adds a key's new version to the usage of its prefixes, and subtracts the previous version, if any.
    /// </summary>
    public void OnWritten(Record* record, Record* before)
    {
        if (_usage.Length == 0)
        {
            return;
        }

        var change = PrefixUsage.Of(record) - PrefixUsage.Of(before);

        // The previous version still takes space, but now as history.
        var growth = PrefixSpace.Of(record)
            + (before is null ? default : PrefixSpace.OfOld(before->KeyLength, before->Cost) - PrefixSpace.Of(before));
        for (var at = _policies.Innermost(Record.Key(record)); at >= 0; at = _policies.Parent(at))
        {
            _usage[at] += change;
            _space[at] += growth;

            // Discard the cached immutable copies that are now out of date.
            if (change != default)
            {
                _frozen = default;
            }

            _frozenSpace = default;
        }
    }

    /// <summary>
    /// Subtracts the history that a compaction or purge discards. It either measures the prefixes again or scans the
    /// compacted revisions, whichever reads fewer versions.
    /// </summary>
    public void OnCompacted(DroppedBytes dropped, KvReader keys, RecordSequence records, HistoryFloors floors)
    {
        var affected = Enumerable.Range(0, _space.Length).Where(at => _space[at].History > 0).ToList();
        _frozenSpace = default;
        if (affected.Sum(at => _space[at].Stored) / Record.CostOf(0, 0) <= dropped.Revisions)
        {
            affected.ForEach(at => _space[at] = Measure(_policies.Prefixes[at].Prefix, keys, floors).Space);
            return;
        }

        dropped.Scan(records, (key, bytes) =>
        {
            for (var at = _policies.Innermost(key); at >= 0; at = _policies.Parent(at))
            {
                _space[at] -= PrefixSpace.OfOld(key.Length, bytes);
            }
        });
    }

    /// <summary>
    /// Checks whether a change in usage would exceed a limit of the policy <c>Prefixes[at]</c>. Returns that limit, or
    /// null.
    /// </summary>
    public ExceededLimit? Check(int at, PrefixUsage change) =>
        ExceededLimit.Of(_policies.Prefixes[at], _usage[at], change);

    // Scans a prefix. Usage counts only its current keys, and space also counts the history that is not compacted.
    private static (PrefixUsage Usage, PrefixSpace Space) Measure(byte[] prefix, KvReader keys, HistoryFloors floors)
    {
        var usage = default(PrefixUsage);
        var space = default(PrefixSpace);
        var (cursor, end) = keys.Seek(prefix, KeyRange.PrefixEnd(prefix));
        for (; !cursor.IsAt(end); cursor.MoveNext())
        {
            var record = keys.LatestAt(cursor.Value);
            var floor = floors.Of(Record.Key(record));
            usage += PrefixUsage.Of(record);
            space += Record.IsKept(record, floor) ? PrefixSpace.Of(record) : default;
            for (var old = keys.Previous(record, floor); old is not null; old = keys.Previous(old, floor))
            {
                space += Record.IsKept(old, floor) ? PrefixSpace.OfOld(old->KeyLength, old->Cost) : default;
            }
        }

        return (usage, space);
    }
}

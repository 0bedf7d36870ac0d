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

    /// <summary>Whether any prefix has a limit.</summary>
    public bool HasLimits { get; private set; }

    /// <summary>
    /// Returns an immutable copy of each prefix's usage, in the order of <see cref="PolicyTable.Prefixes"/>.
    /// </summary>
    public ImmutableArray<PrefixUsage> Freeze() => _frozen.IsDefault ? _frozen = [.. _usage] : _frozen;

    /// <summary>
    /// Replaces the tracked policies. The usage of each new prefix is measured by scanning its keys, without reading
    /// values.
    /// </summary>
    public void Track(PolicyTable policies, KvReader keys) => Track(
        policies,
        policies.Prefixes.Select(policy =>
            _policies.SearchPrefix(policy.Prefix) is >= 0 and var at ? _usage[at] : Measure(policy.Prefix, keys)));

    /// <summary>Replaces the tracked policies, and takes their usage from the caller instead of measuring it.</summary>
    public void Track(PolicyTable policies, IEnumerable<PrefixUsage> usage)
    {
        _usage = [.. usage];
        (_policies, _frozen) = (policies, default);
        HasLimits = policies.Prefixes.Any(static policy => policy.MaxBytes > 0 || policy.MaxKeys > 0);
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
        for (var at = _policies.Innermost(Record.Key(record)); at >= 0 && change != default; at = _policies.Parent(at))
        {
            _usage[at] += change;
            _frozen = default;
        }
    }

    /// <summary>
    /// Checks whether a change in usage would exceed a limit of the policy <c>Prefixes[at]</c>. Returns that limit, or
    /// null.
    /// </summary>
    public ExceededLimit? Check(int at, PrefixUsage change) =>
        ExceededLimit.Of(_policies.Prefixes[at], _usage[at], change);

    private static PrefixUsage Measure(byte[] prefix, KvReader keys)
    {
        PrefixUsage usage = default;
        var (cursor, end) = keys.Seek(prefix, KeyRange.PrefixEnd(prefix));
        for (; !cursor.IsAt(end); cursor.MoveNext())
        {
            usage += PrefixUsage.Of(keys.VersionAt(cursor.Value, KvReader.Newest));
        }

        return usage;
    }
}

using System.Buffers.Binary;

namespace Quorate.Mvcc;

/// <summary>
/// The replicated table of the revision that each key range is compacted to (its floor); see
/// <see cref="HistoryFloors"/> and docs/format/state.md.
/// </summary>
internal sealed class FloorTable : ReplicatedTable
{
    /// <summary>The feature level from which one prefix can be compacted; see <see cref="ReadFloors"/>.</summary>
    public const uint PrefixLevel = 9;

    public static readonly FloorTable Empty = new([], lastCompaction: 0, clockMs: 0, purges: 0);

    private const int HeadBytes = 3 * sizeof(long);
    private const int RangeBytes = 2 * sizeof(long);

    // A purge is rejected if it would grow the table beyond these limits.
    private const int RangesMax = 8192;
    private const int KeyBytesMax = 8 << 20;

    private readonly long _lastCompaction;

    private FloorTable(FloorRange[] ranges, long lastCompaction, long clockMs, long purges)
    {
        Ranges = ranges;
        _lastCompaction = lastCompaction;
        ClockMs = clockMs;
        Purges = purges;
    }

    /// <inheritdoc cref="HistoryFloors.Ranges"/>
    public FloorRange[] Ranges { get; }

    /// <summary>
    /// The time, in Unix milliseconds, at which old versions were last checked for expiry under the retention policies;
    /// 0 while there is no such policy.
    /// </summary>
    public long ClockMs { get; }

    /// <summary>
    /// The number of purge commands applied so far. A purge permanently erases history, so when this number changes,
    /// each member removes the purged values from its files.
    /// </summary>
    public long Purges { get; }

    public bool IsTooLarge => Ranges.Length > RangesMax || Ranges.Sum(static range => range.Start.Length) > KeyBytesMax;

    internal override string Name => "floors";

    internal override uint Level => PolicyTable.FirstLevel;

    internal override int Rows => Ranges.Length == 0 && ClockMs == 0 && Purges == 0 ? 0 : 1 + Ranges.Length;

    /// <summary>
    /// The revision of the last ordinary compaction. The store's compact revision can be higher, because purges and
    /// compactions of one prefix raise it too.
    /// </summary>
    public Revision LastCompaction(Revision compact) => Ranges.Length == 0 ? compact : new Revision(_lastCompaction);

    /// <summary>Whether the compact revision of every key range is at most the given revision.</summary>
    public bool IsAtOrBelow(Revision compact) =>
        LastCompaction(compact) <= compact && Ranges.All(range => range.Floor <= compact.Value);

    public FloorTable WithClock(long unixMs) => new(Ranges, _lastCompaction, unixMs, Purges);

    public FloorTable WithPurge() => new(Ranges, _lastCompaction, ClockMs, Purges + 1);

    /// <summary>Replaces the key ranges, and merges neighbors that are compacted to the same revision.</summary>
    public FloorTable WithRanges(IEnumerable<FloorRange> ranges, Revision lastCompaction, Revision compact)
    {
        List<FloorRange> merged = [];
        foreach (var range in ranges)
        {
            if (merged.Count == 0 || merged[^1].Floor != range.Floor)
            {
                merged.Add(range);
            }
        }

        // If all keys are compacted to the store's compact revision, no ranges need to be stored.
        var isUniform = merged.TrueForAll(range => range.Floor == compact.Value);
        return isUniform
            ? new FloorTable([], lastCompaction: 0, ClockMs, Purges)
            : new FloorTable([.. merged], lastCompaction.Value, ClockMs, Purges);
    }

    /// <summary>
    /// Returns a copy in which every key range is compacted at least to the given revision, even if a retention policy
    /// would keep more. Used when the older history is damaged.
    /// </summary>
    public FloorTable WithoutHistoryBefore(Revision revision, Revision compact) => WithRanges(
        Ranges.Select(range => range.Floor < revision.Value ? new FloorRange(range.Start, revision.Value, 0) : range),
        new Revision(Math.Max(_lastCompaction, revision.Value)),
        compact);

    internal override int RowLength(int row) => row == 0 ? HeadBytes : RangeBytes + Ranges[row - 1].Start.Length;

    internal override void WriteRow(int row, Span<byte> target)
    {
        if (row == 0)
        {
            BinaryPrimitives.WriteInt64LittleEndian(target, _lastCompaction);
            BinaryPrimitives.WriteInt64LittleEndian(target[8..], ClockMs);
            BinaryPrimitives.WriteInt64LittleEndian(target[16..], Purges);
            return;
        }

        var range = Ranges[row - 1];
        BinaryPrimitives.WriteInt64LittleEndian(target, range.Floor);
        BinaryPrimitives.WriteInt64LittleEndian(target[8..], range.UnixMs);
        range.Start.CopyTo(target[RangeBytes..]);
    }

    internal override ReplicatedTable WithRow(ReadOnlySpan<byte> row, in StateLimits limits)
    {
        // The first row has the table's own fields. Each later row is one range.
        var isFirstRow = this == Empty;
        Require(isFirstRow ? row.Length == HeadBytes : row.Length >= RangeBytes, "has rows with all fields");
        var revision = BinaryPrimitives.ReadInt64LittleEndian(row);
        var unixMs = BinaryPrimitives.ReadInt64LittleEndian(row[8..]);
        Require(revision >= Revision.NeverCompacted.Value && unixMs >= 0, "has valid revisions and times");
        if (isFirstRow)
        {
            return new FloorTable([], revision, unixMs, BinaryPrimitives.ReadInt64LittleEndian(row[16..]));
        }

        var start = row[RangeBytes..];
        Require(
            Ranges is [.., var last] ? start.SequenceCompareTo(last.Start) > 0 : start.IsEmpty,
            "has its ranges in key order, from the empty key");
        return new FloorTable([.. Ranges, new(start.ToArray(), revision, unixMs)], _lastCompaction, ClockMs, Purges);
    }

    /// <summary>These commands also need the store's keys, so <see cref="FloorApplier"/> applies them.</summary>
    internal override bool Applies(byte kind) =>
        kind is CommandFormat.Purge or CommandFormat.ExpireHistory or CommandFormat.CompactPrefix;

    internal override uint LevelOf(byte kind) => kind == CommandFormat.CompactPrefix ? PrefixLevel : Level;
}

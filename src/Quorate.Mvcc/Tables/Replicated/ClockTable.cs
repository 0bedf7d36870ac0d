using System.Buffers.Binary;

namespace Quorate.Mvcc;

/// <summary>
/// Corrects revision timestamps that were written while the clock was wrongly ahead. It records each long gap between
/// consecutive timestamps as a possible clock jump. Once a jump is confirmed, it records an upper bound ("cap") for the
/// affected timestamps. Stored timestamps never change; readers apply the caps. See docs/format/stamps.md.
/// </summary>
internal sealed class ClockTable : ReplicatedTable
{
    /// <summary>
    /// Revision timestamps up to this far in the future are not corrected, because the clock soon catches up.
    /// </summary>
    public const long ToleranceMs = 60_000;

    // 2026-01-01. No release wrote timestamps before that date, so a clock that shows an earlier one is wrong.
    private const long EarliestMs = 1_767_225_600_000;
    private const long DayMs = 86_400_000;

    // Replaces ToleranceMs for the store's first timestamp. It is larger because there is no earlier timestamp to
    // confirm that the clock jumped.
    private const long FirstToleranceMs = 2 * DayMs;

    // The longest gap between revision timestamps that is assumed to be idle time. A longer gap may be a clock jump, so
    // it is left out when estimating how much real time has passed.
    private const long IdleMsMax = 30 * DayMs;

    private const int GapsMax = 32;
    private const int CapsMax = 256;
    private const byte GapRow = 1, CapRow = 2;
    private const int RowBytes = 1 + (2 * sizeof(long));

    // _gaps and _caps are each in ascending order by both tuple fields.
    private readonly (long FromMs, long ToMs)[] _gaps;
    private readonly (long Revision, long UnixMs)[] _caps;

    private ClockTable((long, long)[] gaps, (long, long)[] caps)
    {
        _gaps = gaps;
        _caps = caps;
    }

    public static ClockTable Empty { get; } = new([], []);

    internal override string Name => "clock";

    internal override uint Level => Stamp.FirstLevel;

    internal override int Rows => _gaps.Length + _caps.Length;

    /// <summary>Returns a revision's corrected timestamp, given its stored one.</summary>
    public long Cap(long revision, long unixMs)
    {
        for (var at = _caps.Length - 1; at >= 0 && revision <= _caps[at].Revision; at--)
        {
            unixMs = Math.Min(unixMs, _caps[at].UnixMs);
        }

        return unixMs;
    }

    /// <summary>
    /// Records the gap between two consecutive timestamps if it is long enough to be a clock jump. Otherwise returns
    /// the same instance.
    /// </summary>
    public ClockTable Advance(long fromMs, long toMs)
    {
        fromMs = Math.Max(fromMs, EarliestMs);
        return toMs - fromMs > ToleranceMs ? WithGap(fromMs, toMs) : this;
    }

    /// <summary>
    /// Whether the clock seems to have jumped forward and then been set back. A jump leaves a gap between revision
    /// timestamps, and a corrected clock falls inside that gap. The clock must also show at least the gap's start plus
    /// the time that has passed since the jump.
    /// </summary>
    public bool HasReturned(long lastStampMs, long nowMs)
    {
        for (var at = 0; at < _gaps.Length; at++)
        {
            if (nowMs < LatestReturn(at) && nowMs >= EarliestReturn(at, lastStampMs))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the table with the timestamps up to a revision capped at the corrected time.</summary>
    public ClockTable WithCap(long revision, long nowMs)
    {
        (long Revision, long UnixMs)[] caps = [.. _caps.Where(cap => cap.UnixMs < nowMs), (revision, nowMs)];
        if (caps.Length > CapsMax)
        {
            // There are too many clock corrections, so merge the two oldest at some loss of precision. Dropping one
            // instead could make timestamps decrease from one revision to the next.
            caps = [(caps[1].Revision, caps[0].UnixMs), .. caps[2..]];
        }

        // Keep the timestamp gap that the clock jump left, but end it at the corrected time. The clock may be set back
        // again, and HasReturned detects that only if the new time lies within a recorded gap.
        var fromMs = _gaps.Last(gap => gap.FromMs <= nowMs).FromMs;
        return new ClockTable([.. _gaps.Where(gap => gap.FromMs < fromMs)], caps).Advance(fromMs, nowMs);
    }

    internal override bool Applies(byte kind) => kind == CommandFormat.CorrectClock;

    internal override int RowLength(int row) => RowBytes;

    internal override void WriteRow(int row, Span<byte> target)
    {
        (target[0], var (first, second)) =
            row < _gaps.Length ? (GapRow, _gaps[row]) : (CapRow, _caps[row - _gaps.Length]);
        BinaryPrimitives.WriteInt64LittleEndian(target[1..], first);
        BinaryPrimitives.WriteInt64LittleEndian(target[(1 + sizeof(long))..], second);
    }

    internal override ReplicatedTable WithRow(ReadOnlySpan<byte> row, in StateLimits limits)
    {
        // A gap row has the times before and after a possible clock jump. A cap row has a revision and a time limit.
        Require(row is [GapRow or CapRow, ..] && row.Length == RowBytes, "has only gaps and caps");
        var first = BinaryPrimitives.ReadInt64LittleEndian(row[1..]);
        var second = BinaryPrimitives.ReadInt64LittleEndian(row[(1 + sizeof(long))..]);
        var isGap = row[0] == GapRow;
        var (firstBefore, secondBefore) = (isGap ? _gaps : _caps).LastOrDefault();
        Require(first > firstBefore && second > secondBefore && second <= PackedStamp.UnixMsMax, "has ascending rows");
        Require(isGap ? _gaps.Length < GapsMax : _caps.Length < CapsMax, "has a bounded number of rows");
        return isGap
            ? new ClockTable([.. _gaps, (first, second)], _caps)
            : new ClockTable(_gaps, [.. _caps, (first, second)]);
    }

    // Assuming that this gap was a clock jump, returns the earliest possible true time: the start of the gap plus the
    // time elapsed since the jump.
    private long EarliestReturn(int gap, long lastStampMs)
    {
        var elapsedMs = lastStampMs - _gaps[gap].ToMs;
        foreach (var (fromMs, toMs) in _gaps.AsSpan(gap + 1))
        {
            elapsedMs -= toMs - fromMs > IdleMsMax ? toMs - fromMs : 0;
        }

        return _gaps[gap].FromMs + elapsedMs;
    }

    private long LatestReturn(int gap) =>
        _gaps[gap].ToMs - (_gaps[gap].FromMs == EarliestMs ? FirstToleranceMs : ToleranceMs);

    private ClockTable WithGap(long fromMs, long toMs)
    {
        var open = _gaps.Where((_, at) => EarliestReturn(at, fromMs) < LatestReturn(at));
        return new ClockTable([.. open.TakeLast(GapsMax - 1), (fromMs, toMs)], _caps);
    }
}

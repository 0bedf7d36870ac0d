using System.Buffers.Binary;
using System.Collections.Immutable;

namespace Quorate.Mvcc;

/// <summary>
/// The replicated data from which a member recovers the ages of leases after a restart or a snapshot install. A lease
/// checkpoint is a log entry that records the current time. This table keeps the last such time, and a list of marks.
/// Each mark says "this log index had been applied by this time", which dates the renewals up to that index. See
/// <c>ClockMs</c> for the clock that is used.
/// </summary>
internal sealed class LeaseCheckpoints : ReplicatedTable
{
    /// <summary>The table before the first lease checkpoint.</summary>
    public static readonly LeaseCheckpoints Empty = new(index: 0, clockMs: 0, wallMs: 0, []);

    private const int HeadBytes = 3 * sizeof(long);
    private const int MarkBytes = 2 * sizeof(long);
    private const int SpareMarks = 64;

    private static readonly Comparer<Mark> ByIndex =
        Comparer<Mark>.Create(static (one, other) => one.Index.CompareTo(other.Index));

    private readonly ImmutableList<Mark> _marks;

    private LeaseCheckpoints(ulong index, long clockMs, long wallMs, ImmutableList<Mark> marks)
    {
        Index = index;
        ClockMs = clockMs;
        WallMs = wallMs;
        _marks = marks;
    }

    /// <summary>The log index of the last lease checkpoint command; 0 if there is none.</summary>
    public ulong Index { get; }

    /// <summary>
    /// The time of the last lease checkpoint on the lease clock, a monotonic clock that runs only while the cluster can
    /// renew leases.
    /// </summary>
    public long ClockMs { get; }

    /// <summary>
    /// The leader's wall-clock time at the last lease checkpoint. When lease ages are recovered, this time can only
    /// make a lease expire later, never earlier.
    /// </summary>
    public long WallMs { get; }

    /// <inheritdoc/>
    internal override string Name => "lease-checkpoints";

    /// <inheritdoc/>
    internal override uint Level => 4;

    /// <inheritdoc/>
    internal override int Rows => Index == 0 ? 0 : 1 + _marks.Count;

    private ulong Covered => _marks.IsEmpty ? 0 : _marks[^1].Index;

    /// <summary>
    /// How long a lease had gone without renewal, at least, when the last lease checkpoint was taken. Null if its last
    /// renewal is too recent to be included in a checkpoint.
    /// </summary>
    public long? AgeMs(in Lease lease)
    {
        var at = Find(lease);
        return at < _marks.Count ? ClockMs - _marks[at].Ms : null;
    }

    /// <summary>Returns a copy of the table with a checkpoint command applied at the given log index.</summary>
    public LeaseCheckpoints With(LeaseCheckpointCommand checkpoint, ulong index, LeaseTable leases)
    {
        // Each lease needs only one (log index, time) mark to compute its age. Drop the unused marks once there are
        // over twice as many marks as leases. Waiting until then keeps the amortized cost per checkpoint at O(1).
        var marks = _marks.Count >= (2 * leases.Leases.Count) + SpareMarks ? MarksUsedBy(leases) : _marks;
        return new(
            index, checkpoint.ClockMs, checkpoint.WallMs,
            checkpoint.Covers > Covered ? marks.Add(new Mark(checkpoint.Covers, checkpoint.ClockMs)) : marks);
    }

    /// <inheritdoc/>
    internal override bool Applies(byte kind) => kind == CommandFormat.LeaseCheckpoint;

    /// <inheritdoc/>
    internal override int RowLength(int row) => row == 0 ? HeadBytes : MarkBytes;

    /// <inheritdoc/>
    internal override void WriteRow(int row, Span<byte> target)
    {
        var (index, ms) = row == 0 ? new Mark(Index, ClockMs) : _marks[row - 1];
        BinaryPrimitives.WriteUInt64LittleEndian(target, index);
        BinaryPrimitives.WriteInt64LittleEndian(target[sizeof(long)..], ms);
        if (row == 0)
        {
            BinaryPrimitives.WriteInt64LittleEndian(target[MarkBytes..], WallMs);
        }
    }

    /// <inheritdoc/>
    internal override ReplicatedTable WithRow(ReadOnlySpan<byte> row, in StateLimits limits)
    {
        Require(row.Length == RowLength(Rows), "has one row of 24 bytes, then rows of 16 bytes");
        var index = BinaryPrimitives.ReadUInt64LittleEndian(row);
        var ms = BinaryPrimitives.ReadInt64LittleEndian(row[sizeof(long)..]);
        Require(index > Covered && ms >= 0, "has ascending log indexes and no negative time");
        if (Rows == 0)
        {
            return new LeaseCheckpoints(index, ms, BinaryPrimitives.ReadInt64LittleEndian(row[MarkBytes..]), []);
        }

        Require(index < Index && ms <= ClockMs, "has no mark after its last checkpoint");
        return new LeaseCheckpoints(Index, ClockMs, WallMs, _marks.Add(new Mark(index, ms)));
    }

    // Returns the position of the first mark at or after the lease's last renewal, or the count if there is none.
    private int Find(in Lease lease)
    {
        var at = _marks.BinarySearch(new Mark(lease.RenewedAt, 0), ByIndex);
        return at < 0 ? ~at : at;
    }

    private ImmutableList<Mark> MarksUsedBy(LeaseTable leases)
    {
        var isUsed = new bool[_marks.Count + 1];
        foreach (var lease in leases.Leases)
        {
            isUsed[Find(lease)] = true;
        }

        return [.. _marks.Where((_, at) => isUsed[at])];
    }

    private readonly record struct Mark(ulong Index, long Ms);
}

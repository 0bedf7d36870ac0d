using System.Buffers.Binary;
using System.Collections.Immutable;

namespace Quorate.Mvcc;

/// <summary>
/// Remembers clients' latest writes, so that a retried write is not applied twice (Raft thesis, 6.3). A client gives
/// each write a slot number, and runs one write at a time per slot. Only a slot's latest write is kept, so the table
/// grows with the number of concurrent writes, not with their rate.
/// </summary>
/// <remarks>
/// Invariant: for every write applied after <see cref="EvictedUpTo"/>, the table holds either that write or a later one
/// from the same slot.
/// </remarks>
internal sealed class WriteSlots : ReplicatedTable
{
    /// <summary>The feature level from which commands may carry a write id.</summary>
    public const uint FirstLevel = 7;

    /// <summary>
    /// The maximum number of writes that are remembered, one per slot. The limit affects how log entries are applied,
    /// so it is part of the format and must be the same on all members.
    /// </summary>
    public const int SlotsMax = 32_768;

    public static readonly WriteSlots Empty = new([], evictedUpTo: 0);

    private const int ErrorOffset = 5 * sizeof(ulong);
    private const int FixedBytes = ErrorOffset + 1;

    private readonly ImmutableList<Row> _bySlot;

    private WriteSlots(ImmutableList<Row> bySlot, ulong evictedUpTo)
    {
        _bySlot = bySlot;
        EvictedUpTo = evictedUpTo;
    }

    /// <summary>The highest log index of any write that was evicted from this table.</summary>
    public ulong EvictedUpTo { get; }

    /// <inheritdoc/>
    internal override string Name => "write-slots";

    /// <inheritdoc/>
    internal override uint Level => FirstLevel;

    /// <inheritdoc/>
    internal override int Rows => _bySlot.Count + (EvictedUpTo == 0 ? 0 : 1);

    /// <summary>Returns the recorded write that has the same slot number as the given one, or null.</summary>
    public Row? Find(Row write)
    {
        var at = _bySlot.BinarySearch(write);
        return at >= 0 ? _bySlot[at] : null;
    }

    /// <summary>Records a write. A full table first evicts the least recently used quarter of its slots.</summary>
    public WriteSlots With(Row write) => _bySlot.BinarySearch(write) switch
    {
        >= 0 and var at => new(_bySlot.SetItem(at, write), EvictedUpTo),
        var gap when _bySlot.Count < SlotsMax => new(_bySlot.Insert(~gap, write), EvictedUpTo),
        _ => Evict().With(write),
    };

    /// <inheritdoc/>
    internal override int RowLength(int row) => row == _bySlot.Count
        ? sizeof(ulong)
        : FixedBytes + (_bySlot[row].Exceeded?.Length ?? _bySlot[row].Trace.Length);

    /// <inheritdoc/>
    internal override void WriteRow(int row, Span<byte> target)
    {
        if (row == _bySlot.Count)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(target, EvictedUpTo);
            return;
        }

        var write = _bySlot[row];
        BinaryPrimitives.WriteUInt64LittleEndian(target, write.Slot);
        BinaryPrimitives.WriteUInt64LittleEndian(target[8..], write.Sequence);
        BinaryPrimitives.WriteUInt64LittleEndian(target[16..], write.Fingerprint);
        BinaryPrimitives.WriteUInt64LittleEndian(target[24..], write.Index);
        BinaryPrimitives.WriteInt64LittleEndian(target[32..], write.Before.Value);
        target[ErrorOffset] = (byte)write.Error;
        write.Trace.CopyTo(target[FixedBytes..]);
        write.Exceeded?.Write(target[FixedBytes..]);
    }

    /// <inheritdoc/>
    internal override ReplicatedTable WithRow(ReadOnlySpan<byte> row, in StateLimits limits)
    {
        // Each slot has a row. If any were evicted, a final short row has the log index of the last eviction.
        Require(EvictedUpTo == 0, "has no row after the index of the last eviction");
        if (row.Length == sizeof(ulong))
        {
            var evictedUpTo = BinaryPrimitives.ReadUInt64LittleEndian(row);
            Require(evictedUpTo > 0, "has a positive index for the last eviction");
            return new WriteSlots(_bySlot, evictedUpTo);
        }

        Require(row.Length >= FixedBytes, "has slots of at least 41 bytes");

        // After the fixed fields comes the limit that rejected the write, or else its Trace.
        var isOverLimit = (ApplyError)row[ErrorOffset] == ApplyError.LimitExceeded;
        var write = new Row(
            BinaryPrimitives.ReadUInt64LittleEndian(row),
            BinaryPrimitives.ReadUInt64LittleEndian(row[8..]),
            BinaryPrimitives.ReadUInt64LittleEndian(row[16..]),
            BinaryPrimitives.ReadUInt64LittleEndian(row[24..]),
            new Revision(BinaryPrimitives.ReadInt64LittleEndian(row[32..])))
        {
            Error = (ApplyError)row[ErrorOffset],
            Trace = isOverLimit ? [] : row[FixedBytes..].ToArray(),
            Exceeded = isOverLimit ? ExceededLimit.Read(row[FixedBytes..]) : null,
        };
        Require(write.Trace.Length <= WriteTrace.BytesMax, "has traces of at most 256 bytes");
        Require(!isOverLimit || write.Exceeded is not null, "has the limit that a write exceeded");
        Require(_bySlot.IsEmpty || _bySlot[^1].Slot < write.Slot, "has its slots in ascending order");
        Require(_bySlot.Count < SlotsMax, "has at most 32,768 slots");
        return new WriteSlots(_bySlot.Add(write), evictedUpTo: 0);
    }

    // Evicts the oldest quarter of the recorded writes. Evicting one at a time would need a second index, ordered by
    // age, that every write would have to update.
    private WriteSlots Evict()
    {
        var upTo = _bySlot.Select(static row => row.Index).Order().ElementAt((SlotsMax / 4) - 1);
        return new WriteSlots([.. _bySlot.Where(row => row.Index > upTo)], upTo);
    }

    /// <summary>A write and its outcome. Rows are ordered by slot.</summary>
    /// <param name="Slot">A random number that the client has chosen.</param>
    /// <param name="Sequence">The number of the write in its slot.</param>
    /// <param name="Fingerprint">A hash of the command's kind and body.</param>
    /// <param name="Index">Its log index.</param>
    /// <param name="Before">The store's revision before the write.</param>
    internal sealed record Row(ulong Slot, ulong Sequence, ulong Fingerprint, ulong Index, Revision Before)
        : IComparable<Row>
    {
        public ApplyError Error { get; init; }

        /// <summary>The limit that caused the write to be rejected, if any. <c>Trace</c> is then empty.</summary>
        public ExceededLimit? Exceeded { get; init; }

        /// <summary>
        /// Which branch each of the write's transactions took, and how many keys each delete removed. Encoded by
        /// <see cref="WriteTrace"/>.
        /// </summary>
        public byte[] Trace { get; init; } = [];

        public int CompareTo(Row? other) => Slot.CompareTo(other!.Slot);
    }
}

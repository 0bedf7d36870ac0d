using System.Buffers.Binary;

namespace Quorate.Mvcc;

/// <summary>Reads a compare in place, without allocating; see docs/format/commands.md.</summary>
internal readonly ref struct CompareReader
{
    public CompareTarget Target { get; private init; }

    public CompareRelation Relation { get; private init; }

    public long Number { get; private init; }

    public ReadOnlySpan<byte> Key { get; private init; }

    public ReadOnlySpan<byte> RangeEnd { get; private init; }

    public ReadOnlySpan<byte> Value { get; private init; }

    /// <summary>The encoded length.</summary>
    public int Length => CommandFormat.CompareFixedBytes + Key.Length + RangeEnd.Length + Value.Length;

    /// <summary>Wraps a compare that is already decoded.</summary>
    public static CompareReader Of(TxnCompare compare) => new()
    {
        Target = compare.Target,
        Relation = compare.Relation,
        Number = compare.Number,
        Key = compare.Key.Span,
        RangeEnd = compare.RangeEnd.Span,
        Value = compare.Value.Span,
    };

    /// <summary>Reads the compare that the bytes begin with. Returns false if it is truncated or malformed.</summary>
    public static bool TryRead(ReadOnlySpan<byte> source, out CompareReader compare)
    {
        compare = default;
        if (source.Length < CommandFormat.CompareFixedBytes)
        {
            return false;
        }

        // The fixed fields are the target (1 byte), the relation (1), the number (8), and the lengths of the key, range
        // end and value (4 each).
        long keyEnd = BinaryPrimitives.ReadUInt32LittleEndian(source[10..]);
        var valueStart = keyEnd + BinaryPrimitives.ReadUInt32LittleEndian(source[14..]);
        var valueEnd = valueStart + BinaryPrimitives.ReadUInt32LittleEndian(source[18..]);
        var bytes = source[CommandFormat.CompareFixedBytes..];
        if (valueEnd > bytes.Length)
        {
            return false;
        }

        compare = new CompareReader
        {
            Target = (CompareTarget)source[0],
            Relation = (CompareRelation)source[1],
            Number = BinaryPrimitives.ReadInt64LittleEndian(source[2..]),
            Key = bytes[..(int)keyEnd],
            RangeEnd = bytes[(int)keyEnd..(int)valueStart],
            Value = bytes[(int)valueStart..(int)valueEnd],
        };
        // Both enums must be in range, and the operand that the target does not use must be unset.
        return compare.Target <= CompareTarget.Lease && compare.Relation <= CompareRelation.NotEqual
            && (compare.Target == CompareTarget.Value ? compare.Number == 0 : compare.Value.IsEmpty);
    }
}

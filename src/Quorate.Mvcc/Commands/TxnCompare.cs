namespace Quorate.Mvcc;

/// <summary>What a compare looks at. The numbers are part of the command format.</summary>
public enum CompareTarget : byte
{
    /// <summary>The number of puts since the key was created.</summary>
    Version = 0,

    /// <summary>The revision in which the key was created.</summary>
    CreateRevision = 1,

    /// <summary>The revision in which the key was last written.</summary>
    ModRevision = 2,

    /// <summary>The value's bytes. A comparison of the value is always false if the key does not exist.</summary>
    Value = 3,

    /// <summary>The lease.</summary>
    Lease = 4,
}

/// <summary>How the stored field must compare to the operand. The values are part of the command format.</summary>
public enum CompareRelation : byte
{
    /// <summary>The stored field equals the operand.</summary>
    Equal = 0,

    /// <summary>The stored field is greater than the operand.</summary>
    Greater = 1,

    /// <summary>The stored field is less than the operand.</summary>
    Less = 2,

    /// <summary>The stored field differs from the operand.</summary>
    NotEqual = 3,
}

/// <summary>
/// One condition of a transaction. A condition on a range must hold for every key in the range. If no key is found, the
/// version, revisions and lease are taken to be 0.
/// </summary>
/// <param name="Key">The key, or the first key of the range.</param>
/// <param name="RangeEnd">The end of the range; see <see cref="KeyRange"/>.</param>
/// <param name="Target">The field to compare.</param>
/// <param name="Relation">How the field must compare to the operand.</param>
/// <param name="Number">The operand, unless the target is the value.</param>
/// <param name="Value">The operand if the target is the value.</param>
public sealed record TxnCompare(
    ReadOnlyMemory<byte> Key,
    ReadOnlyMemory<byte> RangeEnd,
    CompareTarget Target,
    CompareRelation Relation,
    long Number = 0,
    ReadOnlyMemory<byte> Value = default);

namespace Quorate.Mvcc;

/// <summary>The change that invalidated a transaction's reads. The conflict holds its own copies of the keys.</summary>
/// <param name="Span">The key or range that the transaction read.</param>
/// <param name="Key">The lowest key read by the transaction that has since been written or deleted.</param>
/// <param name="IsDeleted">Whether the key's latest change was a deletion.</param>
/// <param name="Base">The revision that was read.</param>
/// <param name="Revision">The revision of the key's latest change.</param>
public sealed record Conflict(KeySpan Span, ReadOnlyMemory<byte> Key, bool IsDeleted, Revision Base, Revision Revision);

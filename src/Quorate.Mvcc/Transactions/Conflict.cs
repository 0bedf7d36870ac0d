namespace Quorate.Mvcc;

/// <summary>The change that invalidated a transaction's reads. Its bytes are copies.</summary>
/// <param name="Span">The span that was read.</param>
/// <param name="Key">The lowest key read by the transaction that has since been written or deleted.</param>
/// <param name="IsDeleted">Whether its latest change deleted it.</param>
/// <param name="Base">The revision that was read.</param>
/// <param name="Revision">The revision of that change.</param>
public sealed record Conflict(KeySpan Span, ReadOnlyMemory<byte> Key, bool IsDeleted, Revision Base, Revision Revision);

namespace Quorate.Mvcc;

/// <summary>What broke the reads of a transaction. Its bytes are copies.</summary>
/// <param name="Span">The span that was read.</param>
/// <param name="Key">The least key of all that was read that has been written or deleted since.</param>
/// <param name="IsDeleted">Whether its latest change deleted it.</param>
/// <param name="Base">The revision that was read.</param>
/// <param name="Revision">The revision of that change.</param>
public sealed record Conflict(KeySpan Span, ReadOnlyMemory<byte> Key, bool IsDeleted, Revision Base, Revision Revision);

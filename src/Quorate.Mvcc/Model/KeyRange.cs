namespace Quorate.Mvcc;

/// <summary>Interprets etcd's (key, range end) notation for key ranges in reads, deletes and compares.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class KeyRange
{
    private static readonly byte[] FromKeyEnd = [0];

    /// <summary>The range end that means "all keys from the key on".</summary>
    public static ReadOnlyMemory<byte> FromKey => FromKeyEnd;

    /// <summary>The order of keys.</summary>
    public static IComparer<ReadOnlyMemory<byte>> Order { get; } =
        Comparer<ReadOnlyMemory<byte>>.Create(static (one, other) => one.Span.SequenceCompareTo(other.Span));

    /// <summary>The range end that covers all keys that begin with <paramref name="prefix"/>.</summary>
    public static byte[] PrefixEnd(ReadOnlySpan<byte> prefix) => KeyBounds.EndOfPrefix(prefix);

    /// <summary>Whether the range end is empty, which selects only the start key.</summary>
    public static bool IsSingle(ReadOnlySpan<byte> rangeEnd) => rangeEnd.IsEmpty;

    /// <summary>Whether the range end is one zero byte, which selects all keys from the start key on.</summary>
    public static bool IsFromKey(ReadOnlySpan<byte> rangeEnd) => rangeEnd.Length == 1 && rangeEnd[0] == 0;

    /// <summary>Whether <paramref name="candidate"/> lies in the range.</summary>
    public static bool Contains(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, ReadOnlySpan<byte> candidate)
    {
        if (IsSingle(rangeEnd))
        {
            return candidate.SequenceEqual(key);
        }

        return candidate.SequenceCompareTo(key) >= 0
            && (IsFromKey(rangeEnd) || candidate.SequenceCompareTo(rangeEnd) < 0);
    }
}

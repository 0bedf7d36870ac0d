namespace Quorate.Client;

/// <summary>
/// Specifies a single key or a range of keys. A key converts implicitly to a range that contains only that key.
/// </summary>
/// <param name="Key">The key, or the inclusive start of the range.</param>
/// <param name="End">
/// The exclusive end of the range. Empty for a single key; a single zero byte for no upper bound.
/// </param>
public readonly record struct KeyRange(Bytes Key, Bytes End)
{
    private static readonly Bytes Zero = new byte[1];

    /// <summary>Gets the range of all keys.</summary>
    public static KeyRange All => new(Zero, Zero);

    /// <summary>Gets a value indicating whether this is a single key rather than a range.</summary>
    public bool IsOneKey => End.IsEmpty;

    /// <summary>Creates a range that contains a single key.</summary>
    public static implicit operator KeyRange(Bytes key) => new(key, Bytes.Empty);

    /// <summary>Creates a range that contains a single key, encoded as UTF-8.</summary>
    public static implicit operator KeyRange(string key) => new(key, Bytes.Empty);

    /// <summary>Creates a range that contains a single key.</summary>
    public static implicit operator KeyRange(byte[] key) => new(key, Bytes.Empty);

    /// <summary>Creates the range of all keys that start with a prefix. An empty prefix matches every key.</summary>
    public static KeyRange Prefix(Bytes prefix) =>
        prefix.IsEmpty ? All : new KeyRange(prefix, KeyBounds.EndOfPrefix(prefix.Span));

    /// <summary>Creates the range of all keys greater than or equal to a key.</summary>
    public static KeyRange From(Bytes first) => new(first.IsEmpty ? Zero : first, Zero);

    /// <summary>
    /// Creates the range from <paramref name="first"/> (inclusive) to <paramref name="end"/> (exclusive).
    /// </summary>
    public static KeyRange Between(Bytes first, Bytes end) => new(first, end);
}

namespace Quorate.Client;

/// <summary>A buffered put or counter adjustment of one key.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value of a put.</param>
/// <param name="Lease">The lease of a put.</param>
/// <param name="Delta">What an adjust adds; null for a put.</param>
internal sealed record BufferedWrite(Bytes Key, Bytes Value = default, LeaseId Lease = default, long? Delta = null)
{
    /// <summary>The size of the write in a commit, in bytes.</summary>
    public long Size => (long)Key.Length + Value.Length;

    /// <summary>Returns the key as the transaction sees it: the stored version with this write applied.</summary>
    /// <param name="stored">The stored version of the key.</param>
    /// <param name="keysOnly">Whether the value is left out.</param>
    public KeyValue Over(KeyValue? stored, bool keysOnly = false)
    {
        var value = keysOnly ? Bytes.Empty
            : Delta is { } delta ? Counter.Encode(unchecked(Counter.Decode(stored) + delta))
            : Value;
        return new KeyValue(Key, value, 0, 0, 0, Delta is null ? Lease : stored?.Lease ?? LeaseId.None);
    }
}

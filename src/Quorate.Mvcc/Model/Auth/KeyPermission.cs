namespace Quorate.Mvcc;

/// <summary>What a permission allows. The numbers are etcd's. As in etcd, any other value allows nothing.</summary>
internal enum KeyAccess
{
    Read = 0,
    Write = 1,
    ReadWrite = 2,
}

/// <summary>Access to one key or a range of keys. The arrays must not be changed.</summary>
/// <param name="Access">What is allowed.</param>
/// <param name="Key">The key, or the first key of the range.</param>
/// <param name="RangeEnd">The end of the range; see <see cref="KeyRange"/>.</param>
internal sealed record KeyPermission(KeyAccess Access, byte[] Key, byte[] RangeEnd)
{
    /// <summary>The encoded size of a permission without its key and range end.</summary>
    public const int FixedBytes = 3 * sizeof(int);

    /// <summary>The encoded size of the permission.</summary>
    public int Bytes => FixedBytes + Key.Length + RangeEnd.Length;

    /// <summary>
    /// Whether <c>Key</c> is not empty and the range contains at least that key. An invalid range grants no access. It
    /// can come from a backup, because etcd 3.4.23 stores invalid ranges.
    /// </summary>
    public bool HasValidRange => Key.Length > 0 && KeyRange.Contains(Key, RangeEnd, Key);
}

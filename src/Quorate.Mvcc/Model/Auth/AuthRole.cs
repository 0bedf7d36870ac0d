using System.Collections.Immutable;

namespace Quorate.Mvcc;

/// <summary>A role. Immutable, apart from caches.</summary>
internal sealed class AuthRole : INamed
{
    private readonly ImmutableList<KeyPermission> _permissions;

    [NonSerialized]
    private KeyCoverage? _readable;

    [NonSerialized]
    private KeyCoverage? _writable;

    /// <summary>A role with these permissions. Permissions with the same key keep their order.</summary>
    public AuthRole(string name, IReadOnlyList<KeyPermission> permissions)
        : this(
            name,
            [.. permissions.OrderBy(static permission => (ReadOnlyMemory<byte>)permission.Key, KeyRange.Order)],
            permissions.Sum(static permission => (long)permission.Bytes))
    {
    }

    private AuthRole(string name, ImmutableList<KeyPermission> permissions, long bytes)
    {
        Name = name;
        _permissions = permissions;
        Bytes = bytes;
    }

    public string Name { get; }

    /// <summary>
    /// The permissions, sorted by key and then by when they were granted. They have no effect for the root role, which
    /// allows everything. For that role, etcd's RoleGet shows one read-write permission for all keys instead.
    /// </summary>
    public IReadOnlyList<KeyPermission> Permissions => _permissions;

    /// <summary>The encoded size of the permissions.</summary>
    public long Bytes { get; }

    /// <summary>
    /// Returns the keys to which the role has the given access. The result is cached without a lock; at worst,
    /// concurrent callers each compute it.
    /// </summary>
    public KeyCoverage CoverageOf(KeyAccess access) => access == KeyAccess.Read
        ? _readable ??= new KeyCoverage(_permissions, access)
        : _writable ??= new KeyCoverage(_permissions, access);

    /// <summary>
    /// Returns a copy of the role with a permission granted. The new permission replaces the first one that has the
    /// same start key, if their range ends also match. Otherwise it is added. As in etcd, later permissions with that
    /// start key are not compared, so duplicates are possible.
    /// </summary>
    public AuthRole Grant(KeyPermission permission)
    {
        var first = CountBefore(permission.Key, orEqual: false);
        var end = CountBefore(permission.Key, orEqual: true);
        return first < end && _permissions[first].RangeEnd.AsSpan().SequenceEqual(permission.RangeEnd)
            ? new AuthRole(Name, _permissions.SetItem(first, permission), Bytes)
            : new AuthRole(Name, _permissions.Insert(end, permission), Bytes + permission.Bytes);
    }

    /// <summary>
    /// Returns a copy of the role with its permissions for exactly this range removed, or null if there is no such
    /// permission.
    /// </summary>
    public AuthRole? Revoke(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
    {
        var kept = _permissions;
        var bytes = Bytes;
        var first = CountBefore(key, orEqual: false);
        for (var at = CountBefore(key, orEqual: true) - 1; at >= first; at--)
        {
            if (rangeEnd.SequenceEqual(_permissions[at].RangeEnd))
            {
                kept = kept.RemoveAt(at);
                bytes -= _permissions[at].Bytes;
            }
        }

        return bytes == Bytes ? null : new AuthRole(Name, kept, bytes);
    }

    private int CountBefore(ReadOnlySpan<byte> key, bool orEqual)
    {
        var low = 0;
        var high = _permissions.Count;
        while (low < high)
        {
            var middle = (low + high) >> 1;
            var order = key.SequenceCompareTo(_permissions[middle].Key);
            if (order > 0 || (order == 0 && orEqual))
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }
}

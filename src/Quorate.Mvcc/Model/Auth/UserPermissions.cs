namespace Quorate.Mvcc;

/// <summary>
/// What one principal may do with keys: the union of the permissions of its roles, so a range may span several
/// adjacent permissions. Immutable. Checks do not allocate once the roles' ranges are merged.
/// </summary>
internal sealed class UserPermissions
{
    /// <summary>The permissions of <see cref="AuthTable.Anonymous"/> and of unknown users.</summary>
    public static readonly UserPermissions None = new([]);

    /// <summary>The permissions of a user with the role root.</summary>
    public static readonly UserPermissions Root = new([]) { IsRoot = true };

    /// <summary>
    /// The permissions of the server itself: everything that root may do, plus proposing internal commands.
    /// </summary>
    public static readonly UserPermissions System = new([]) { IsRoot = true };

    private readonly AuthRole[] _roles;

    private UserPermissions(AuthRole[] roles) => _roles = roles;

    /// <summary>Whether the principal may access all keys and administer the cluster.</summary>
    public bool IsRoot { get; private init; }

    /// <summary>Whether the principal exists, even if it has no permission.</summary>
    public bool IsKnown => this != None;

    /// <summary>The keys that may be read.</summary>
    public SpanSet Readable => SpansOf(KeyAccess.Read);

    /// <summary>The keys that may be written.</summary>
    public SpanSet Writable => SpansOf(KeyAccess.Write);

    /// <summary>The permissions of a user with these roles.</summary>
    public static UserPermissions Of(AuthRole[] roles) => new(roles);

    /// <summary>
    /// Whether every key of a range may be read. The range follows <see cref="KeyRange"/>. A range that ends at or
    /// before its start is checked as the single start key.
    /// </summary>
    public bool CanRead(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) => Covers(KeyAccess.Read, key, rangeEnd);

    /// <summary>Whether every key of a range may be written or deleted; see <see cref="CanRead"/>.</summary>
    public bool CanWrite(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) => Covers(KeyAccess.Write, key, rangeEnd);

    /// <summary>
    /// Whether the principal has the given access to every key attached to a lease. True if the lease does not exist.
    /// </summary>
    public bool CoversLease(KeyAccess access, LeaseKeys.Version leased, long lease)
    {
        if (IsRoot)
        {
            return true;
        }

        // Once a key is found in a permitted range, skip the lease's other keys in that range. This keeps the check
        // cheap for a lease with many keys. `from` becomes null after a range that has no upper bound.
        byte[]? from = [];
        while (from is not null && leased.FindFirst(lease, from) is { } key)
        {
            if (!TryFind(access, key, out from))
            {
                return false;
            }
        }

        return true;
    }

    private SpanSet SpansOf(KeyAccess access) => new(IsRoot
        ? [new KeySpan(default, KeyRange.FromKey)]
        : _roles.SelectMany(role => role.CoverageOf(access).Spans));

    private bool Covers(KeyAccess access, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
    {
        if (IsRoot)
        {
            return true;
        }

        // Several permissions may cover the range together. Follow them, each from the end of the one before, until one
        // reaches the range's end or has no upper bound (null).
        for (; TryFind(access, key, out var end); key = end)
        {
            if (end is null || (!KeyRange.IsFromKey(rangeEnd) && rangeEnd.SequenceCompareTo(end) <= 0))
            {
                return true;
            }
        }

        return false;
    }

    private bool TryFind(KeyAccess access, ReadOnlySpan<byte> key, out byte[]? end)
    {
        // Treat the empty key as "\0", so that a permission for all keys covers it. That permission starts at "\0",
        // because a permission cannot name the empty key.
        key = key.IsEmpty ? "\0"u8 : key;
        foreach (var role in _roles)
        {
            if (role.CoverageOf(access).TryFind(key, out end))
            {
                return true;
            }
        }

        end = null;
        return false;
    }
}

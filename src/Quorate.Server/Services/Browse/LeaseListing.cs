using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>
/// Lists leases. A user sees a lease only if the user may read all its keys. A lease without keys is listed only for
/// the root role, because any user who knows its id can revoke it.
/// </summary>
internal sealed class LeaseListing(ReadView view, UserPermissions user, Func<Lease, ReadView, LeaseFound> timeOf)
{
    private const int KeysShown = 3;

    private readonly LeaseKeys.Version _leased = view.Root.Leased;

    /// <summary>
    /// Returns a page of leases, starting at the lease id <c>from</c>. Each lease lists its first few keys.
    /// </summary>
    public LeasePage List(long from, int limit)
    {
        var leases = view.Leases.Leases;
        var first = view.Leases.CountBefore(from);
        if (!user.IsRoot)
        {
            leases = [.. leases.Where(IsVisible)];
            first = leases.Count(lease => lease.Id < from);
        }

        var end = Math.Min(leases.Count, first + limit);
        var page = Enumerable.Range(first, end - first).Select(at => Summarize(leases[at], [], KeysShown));
        return new LeasePage(view.Revision, [.. page], leases.Count, end < leases.Count ? leases[end].Id : null);
    }

    /// <summary>One lease and a page of its keys.</summary>
    public LeasePage Find(long id, byte[] cursor, int limit)
    {
        if (!view.Leases.TryGet(id, out var lease) || !IsVisible(lease))
        {
            return new LeasePage(view.Revision, [], Count: 0, Next: null);
        }

        return new LeasePage(view.Revision, [Summarize(lease, cursor, limit)], Count: 1, Next: null);
    }

    private bool IsVisible(Lease lease) => user.IsRoot
        || (_leased.FindFirst(lease.Id, []) is not null && CommandPolicy.CanReadLease(user, lease.Id, view));

    private LeaseSummary Summarize(Lease lease, byte[] cursor, int limit)
    {
        List<Excerpt> keys = [];
        var next = _leased.FindFirst(lease.Id, cursor);
        while (next is not null && keys.Count < limit)
        {
            keys.Add(Excerpt.OfKey(next));

            // Appending a zero byte gives the smallest key after this one.
            next = _leased.FindFirst(lease.Id, [.. next, 0]);
        }

        var rest = next is null ? null : Excerpt.OfKey(next).Bytes;
        return new LeaseSummary(timeOf(lease, view), _leased.CountOf(lease.Id), keys, rest);
    }
}

using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>
/// Paged reads for browsing the store. They are open to any user, but listings and counts omit the keys that the user
/// may not read. Each call reads one consistent view of the store, and is scheduled as an expensive read.
/// </summary>
/// <param name="member">Reports the remaining time to live of leases.</param>
/// <param name="kv">Opens views.</param>
internal sealed class BrowseCalls(IHostedMember member, KvCalls kv)
{
    /// <summary>The keys and folders directly under a prefix, or all of its keys.</summary>
    public ValueTask<Outcome<KeyPage>> ListAsync(PageQuery query, CallOptions options) =>
        ReadAsync(Privilege.AnyUser, options, (view, user) =>
        {
            var page = FolderListing.Read(view, user.Readable, query) with
            {
                WriteAccess = AccessTo(query.Prefix, user),
            };
            return !query.IsFlat ? page : page with
            {
                Keys = [.. page.Keys.Select(key => key with { IsWritable = user.CanWrite(key.Key.Bytes, []) })],
            };
        });

    /// <summary>
    /// Finds the keys under a prefix that contain the search text, ignoring case. An empty page does not always mean
    /// that the search has finished.
    /// </summary>
    public ValueTask<Outcome<KeyPage>> SearchAsync(PageQuery query, KeySearch search, CallOptions options) =>
        ReadAsync(Privilege.AnyUser, options, (view, user) => search.Read(view, user.Readable, query));

    /// <summary>The versions of a key that were written before a revision, newest first.</summary>
    public ValueTask<Outcome<HistoryPage>> HistoryAsync(byte[] key, long before, int limit, CallOptions options) =>
        ReadAsync(Privilege.Read(key), options, (view, user) =>
        {
            List<KeySummary> versions = [];
            using var values = new ValueReader(view.Segments);
            var next = FindBefore(view.History.Latest(key), before);
            while (next is { } version && versions.Count < limit)
            {
                versions.Add(
                    KeySummary.Of(version.Show(values), version.IsDelete) with { Stamp = version.Stamp.Copy() });
                next = FindBefore(version, version.Revision);
            }

            var lease = versions is [var newest, ..] && view.Leases.TryGet(newest.Lease, out var found)
                ? TimeOf(found, view)
                : (LeaseFound?)null;
            return new HistoryPage(
                view.Revision, view.CompactRevision, view.History.FloorOf(key, []), versions, More: next is not null,
                IsWritable: user.CanWrite(key, []), lease);
        });

    /// <summary>The value that was written to a key in a revision; null if there is none, or it is compacted.</summary>
    public ValueTask<Outcome<byte[]?>> ValueAsync(byte[] key, long revision, CallOptions options) =>
        ReadAsync(Privilege.Read(key), options, (view, _) =>
        {
            using var values = new ValueReader(view.Segments);
            return view.History.Latest(key)?.At(revision) is { } version && version.Revision == revision
                ? version.Show(values).Value.ToArray()
                : null;
        });

    /// <summary>The latest changes under a prefix since a revision.</summary>
    public ValueTask<Outcome<ChangePage>> ChangesAsync(byte[] prefix, long after, CallOptions options) =>
        ReadAsync(Privilege.AnyUser, options, (view, user) => RecentChanges.Read(view, user.Readable, prefix, after));

    /// <summary>A page of leases, starting at an id.</summary>
    public ValueTask<Outcome<LeasePage>> LeasesAsync(long from, int limit, CallOptions options) =>
        ReadLeasesAsync(options, leases => leases.List(from, limit));

    /// <summary>One lease and a page of its keys. The page is empty if the caller may not see the lease.</summary>
    public ValueTask<Outcome<LeasePage>> LeaseAsync(long id, byte[] cursor, int limit, CallOptions options) =>
        ReadLeasesAsync(options, leases => leases.Find(id, cursor, limit));

    /// <summary>A page of locks and elections, with their holders and waiters.</summary>
    public ValueTask<Outcome<LockPage>> LocksAsync(byte[] cursor, int limit, CallOptions options) =>
        ReadAsync(Privilege.AnyUser, options, (view, user) => LockListing.Read(view, user, TimeOf, cursor, limit));

    private static WriteAccess AccessTo(byte[] prefix, UserPermissions user) =>
        user.CanWrite(prefix, KeyRange.PrefixEnd(prefix)) ? WriteAccess.All
        : user.Writable.Overlaps(new(prefix, KeyRange.PrefixEnd(prefix))) ? WriteAccess.Some
        : user.Writable.Ranges.Count > 0 ? WriteAccess.Elsewhere
        : WriteAccess.None;

    private static KeptVersion? FindBefore(KeptVersion? version, long revision)
    {
        while (version?.Revision >= revision)
        {
            version = version.Value.Older;
        }

        return version;
    }

    private LeaseFound TimeOf(Lease lease, ReadView view) =>
        new(lease, Math.Max(0, member.SecondsLeft(lease)), view.Revision);

    private ValueTask<Outcome<LeasePage>> ReadLeasesAsync(CallOptions options, Func<LeaseListing, LeasePage> read) =>
        ReadAsync(Privilege.AnyUser, options, (view, user) => read(new(view, user, TimeOf)), readsValues: false);

    private async ValueTask<Outcome<T>> ReadAsync<T>(
        Privilege needed, CallOptions options, Func<ReadView, UserPermissions, T> read, bool readsValues = true)
    {
        options = options with { IsExpensive = true };
        var opened = await kv.ViewAsync(needed, options);
        if (!opened.TryGet(out var view, out var error))
        {
            return error;
        }

        using (view)
        {
            options.CallerGone.ThrowIfCancellationRequested();
            return await kv.Values.RunAsync(
                readsValues && ValueReads.MayBeCold(view), Authorizer.PermissionsIn(view, options.Caller),
                Outcome<T> (user) => read(view, user), options);
        }
    }
}

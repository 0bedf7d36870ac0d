using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>
/// A page of a history response: key changes, or differences between two points in history. It is copied from a
/// <see cref="VersionSelection"/>.
/// </summary>
internal sealed record TransitionPage(
    ReadPoint At, KeyTransition[] Items, byte[] Cursor, long From, long To, long FromMs);

/// <summary>
/// The store's revision and compact revision after a purge, and how many keys the purge matched, including deleted
/// ones.
/// </summary>
internal sealed record PurgeResult(Revision At, Revision Compacted, long Matched);

/// <summary>Reads and purges key history, including versions that retention policies protect from compaction.</summary>
internal sealed class HistoryCalls(IHostedMember member, KvCalls kv, TimeProvider time)
{
    /// <summary>
    /// The memory to reserve for a response, as a multiple of its data size. It covers the data copied from the store
    /// and the encoded response, which may be JSON.
    /// </summary>
    public const int Copies = 3;

    /// <summary>The time from which a point such as "10m ago" counts back.</summary>
    public long NowMs
    {
        get
        {
            var clusterMs = member.ClusterTimeMs;
            return clusterMs > 0 ? clusterMs : time.GetUtcNow().ToUnixTimeMilliseconds();
        }
    }

    /// <summary>Reads a page of changes.</summary>
    /// <param name="query">The keys, revisions and filters that select the changes.</param>
    /// <param name="options">The caller and the options of the call.</param>
    /// <param name="onlyReadable">Leaves out the keys that the caller may not read, instead of failing.</param>
    public ValueTask<Outcome<TransitionPage>> ChangesAsync(
        HistoryQuery query, CallOptions options, bool onlyReadable = false) =>
        ReadPageAsync(
            query, onlyReadable ? Privilege.AnyUser : Privilege.Read([query.Keys]), ChangeListing.Select, options);

    /// <summary>
    /// Reads a page of the differences between two points in history (revisions or times), or of the keys at one point.
    /// </summary>
    public ValueTask<Outcome<TransitionPage>> DiffAsync(HistoryQuery query, CallOptions options) =>
        ReadPageAsync(query, Privilege.Read([query.Keys]), DiffListing.Select, options);

    /// <summary>Reads one key as of a given revision or time.</summary>
    public async ValueTask<Outcome<Found>> GetAsync(byte[] key, StorePoint at, CallOptions options)
    {
        var diffed = await DiffAsync(new(new KeySpan(key)) { To = at }, options);
        if (!diffed.TryGet(out var page, out var error))
        {
            return error;
        }

        var found = page.Items.FirstOrDefault()?.After;
        return new Found(found is not null, found ?? default, page.At with { Revision = new(page.To) });
    }

    /// <summary>
    /// Starts to read a range as of the revision or time <c>at</c>. If the query has its own revision, as when it
    /// continues a paged read, <c>at</c> is ignored.
    /// </summary>
    public async ValueTask<Outcome<RangeReading>> RangeAsync(RangeQuery query, StorePoint at, CallOptions options)
    {
        if (query.Revision > 0)
        {
            at = StorePoint.AtRevision(query.Revision);
        }

        var opened = await kv.ViewAsync(Privilege.Read(query), options);
        if (!opened.TryGet(out var view, out var error))
        {
            return error;
        }

        using (view)
        {
            if (at.Resolve(view, new KeySpan(query.Key, query.RangeEnd), NowMs, out var revision) is { } fault)
            {
                return HistoryFailures.Of(fault, view.Revision);
            }

            // A retention policy may have kept these keys' history below the compact revision.
            query = query with { Revision = revision, ReadsKeptHistory = true };
        }

        // Opening the first view has confirmed that this member is recent enough, so skip a second read index.
        return await kv.RangeAsync(query, options with { IsConfirmed = true });
    }

    /// <summary>Discards all versions of some keys except the current ones.</summary>
    public async ValueTask<Outcome<PurgeResult>> PurgeAsync(KeySpan keys, CallOptions options)
    {
        if (HistoryFailures.Validate(keys) is { } invalid)
        {
            return invalid;
        }

        // Count the keys for the response first, while the deleted ones are still in the history.
        var matched = await HistoryRead.RunAsync<long>(
            kv.Reads, Privilege.Root, options with { Level = ReadLevel.Default },
            context => new PendingCopy<long>(Bytes: 0, context.View.History.Keys(keys).LongCount));
        if (matched.Rejected is { } readFailure)
        {
            return readFailure;
        }

        var purged = await kv.WriteAsync(new PurgeCommand(keys.Key, keys.RangeEnd), options);
        if (purged.Rejected is { } error)
        {
            return error;
        }

        if (!kv.Reads.Open(Privilege.AnyUser, options.Caller).TryGet(out var view, out var closed))
        {
            // The purge was applied, so the error must not claim that the call had no effect.
            return closed with { IsPartlyDone = true };
        }

        using (view)
        {
            return new PurgeResult(view.Revision, view.CompactRevision, matched.Value);
        }
    }

    private ValueTask<Outcome<TransitionPage>> ReadPageAsync(
        HistoryQuery query, Privilege needed, Func<ReadView, HistoryQuery, long, VersionSelection> select,
        CallOptions options)
    {
        return HistoryFailures.Validate(query) is { } invalid
            ? new(invalid)
            : HistoryRead.RunAsync<TransitionPage>(kv.Reads, needed, options, context =>
            {
                var page = select(context.View, query, NowMs);
                return page.Fault is { } fault
                    ? HistoryFailures.Of(fault, context.View.Revision)
                    : new PendingCopy<TransitionPage>(
                        Copies * page.Bytes,
                        () => new(context.At, page.Copy(), page.Cursor, page.From, page.To, page.FromMs));
            });
    }
}

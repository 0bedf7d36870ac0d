using System.Diagnostics;
using System.Runtime.CompilerServices;
using Quorate.Client.Calls;
using Quorate.Protocol;

namespace Quorate.Client;

/// <summary>Implements the key-value operations with the KV service.</summary>
internal sealed class KvClient(Caller caller, LeaseClient leases, TransactionClient transactions) : IKvClient
{
    private readonly WriteIds _ids = new();

    /// <summary>The atomic updates that are in progress.</summary>
    public UpdateQueues Updates =>
        LazyInitializer.EnsureInitialized(ref field, () => new(this, transactions, caller.CallTimeout));

    /// <summary>Runs a transaction whose <c>Then</c> branch has a put that may have a TTL.</summary>
    /// <param name="kv">The client.</param>
    /// <param name="options">The options of the put.</param>
    /// <param name="createTxn">
    /// Builds the transaction. It receives the put's options, with the TTL replaced by a newly granted lease.
    /// </param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public static Task<TxnAnswer> TxnAsync(
        IKvClient kv, PutOptions? options, Func<PutOptions?, Txn> createTxn, CancellationToken cancellationToken) =>
        options?.TimeToLive is not null && kv is KvClient own
            ? own.WithLeaseAsync(
                options,
                (put, startedAt) => own.SendAsync(createTxn(put), isIdempotent: false, startedAt, cancellationToken),
                cancellationToken)
            : kv.TxnAsync(createTxn(options), cancellationToken);

    /// <inheritdoc/>
    public async Task<GetAnswer> GetAsync(
        KeyRange keys, GetOptions? options = null, CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Kv.RangeAsync(
                request, request.Serializable ? Caller.WithoutLeader(limits) : limits).ResponseAsync,
            KvRequests.Of(keys, options), isIdempotent: true, cancellationToken).ConfigureAwait(false);
        return KvResponses.Of(response, caller.HeaderOf(from, response.Header));
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<KeyValue> ScanAsync(
        KeyRange keys, GetOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var request = KvRequests.Of(keys, options);
        if (request.Revision == 0)
        {
            // Scan at an explicit revision, so that the scan sees the same data if it resumes at another member.
            var now = await GetAsync(
                keys.Key, new GetOptions { CountOnly = true, IsStaleAllowed = request.Serializable }, cancellationToken)
                .ConfigureAwait(false);
            request.Revision = now.Header.Revision;
        }

        using var scan = new RangeScan(request);
        while (!scan.IsOver)
        {
            var piece = await NextPieceAsync(scan, options, cancellationToken).ConfigureAwait(false);
            if (piece is null)
            {
                break;
            }

            foreach (var kv in piece)
            {
                yield return KvResponses.Of(kv);
            }
        }

        if (scan.IsOver)
        {
            yield break;
        }

        var rest = (options ?? new()) with { Revision = request.Revision, Limit = scan.Rest.Limit };
        var pages = RangePages.ReadAsync(this, keys with { Key = new Bytes(scan.Rest.Key) }, rest, cancellationToken);
        await foreach (var kv in pages.SelectMany(static page => page.KeyValues).ConfigureAwait(false))
        {
            yield return kv;
        }
    }

    /// <inheritdoc/>
    public Task<PutAnswer> PutAsync(
        Bytes key, Bytes value, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        options?.TimeToLive is null
            ? SendAsync(KvRequests.Of(key, value, options), Stopwatch.GetTimestamp(), cancellationToken)
            : PutExpiringAsync(key, value, options, cancellationToken);

    /// <inheritdoc/>
    public async Task<DeleteAnswer> DeleteAsync(
        KeyRange keys, DeleteOptions? options = null, CancellationToken cancellationToken = default)
    {
        using var write =
            new PendingWrite<DeleteRangeRequest>(KvRequests.Of(keys, options), _ids, Stopwatch.GetTimestamp());
        var (response, from) = await caller.AskAsync(
            static (endpoint, write, limits) => endpoint.Kv.DeleteRangeAsync(write.Request, limits).ResponseAsync,
            write, isIdempotent: false, cancellationToken).ConfigureAwait(false);
        return KvResponses.Of(response, caller.HeaderOf(from, response.Header));
    }

    /// <inheritdoc/>
    public Task<TxnAnswer> TxnAsync(Txn txn, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(txn);
        return TxnAsync(txn, isIdempotent: false, cancellationToken);
    }

    /// <summary>
    /// Runs a transaction. If it is idempotent (<c>isIdempotent</c>), it may be resent even to a cluster that cannot
    /// deduplicate writes by request id.
    /// </summary>
    public Task<TxnAnswer> TxnAsync(Txn txn, bool isIdempotent, CancellationToken cancellationToken) =>
        KvRequests.ChangesNothing(txn)
            ? ReadAsync(txn, cancellationToken)
            : SendAsync(txn, isIdempotent, Stopwatch.GetTimestamp(), cancellationToken);

    /// <inheritdoc/>
    public async Task<Answer> CompactAsync(
        long revision, bool waitForSpace = false, CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Kv.CompactAsync(request, limits).ResponseAsync,
            new CompactionRequest { Revision = revision, Physical = waitForSpace },
            isIdempotent: false, cancellationToken).ConfigureAwait(false);
        return new Answer(caller.HeaderOf(from, response.Header));
    }

    // Returns null if the server cannot stream, like etcd before 3.7, and the rest can be read in pages instead.
    private async Task<IReadOnlyList<Protocol.KeyValue>?> NextPieceAsync(
        RangeScan scan, GetOptions? options, CancellationToken cancellationToken)
    {
        try
        {
            var (piece, _) = await caller.AskAsync(
                static (endpoint, scan, limits) => scan.NextAsync(endpoint, limits),
                scan, isIdempotent: true, cancellationToken).ConfigureAwait(false);
            return piece;
        }
        catch (QuorateException error) when (error.Reason == QuorateErrorReason.Unsupported
            && options is null or { SortBy: SortBy.Key, Order: not SortOrder.Descending })
        {
            return null;
        }
    }

    private async Task<PutAnswer> SendAsync(PutRequest request, long startedAt, CancellationToken cancellationToken)
    {
        using var write = new PendingWrite<PutRequest>(request, _ids, startedAt);
        var (response, from) = await caller.AskAsync(
            static (endpoint, write, limits) => endpoint.Kv.PutAsync(write.Request, limits).ResponseAsync,
            write, isIdempotent: false, cancellationToken).ConfigureAwait(false);
        return KvResponses.Of(response, caller.HeaderOf(from, response.Header));
    }

    private async Task<TxnAnswer> SendAsync(
        Txn txn, bool isIdempotent, long startedAt, CancellationToken cancellationToken)
    {
        using var write = new PendingWrite<TxnRequest>(KvRequests.Of(txn), _ids, startedAt);
        var (response, from) = await caller.AskAsync(
            static (endpoint, write, limits) => endpoint.Kv.TxnAsync(write.Request, limits).ResponseAsync,
            write, isIdempotent, cancellationToken).ConfigureAwait(false);
        return KvResponses.Of(response, caller.HeaderOf(from, response.Header));
    }

    private async Task<TxnAnswer> ReadAsync(Txn txn, CancellationToken cancellationToken)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Kv.TxnAsync(request, limits).ResponseAsync,
            KvRequests.Of(txn), isIdempotent: true, cancellationToken).ConfigureAwait(false);
        return KvResponses.Of(response, caller.HeaderOf(from, response.Header));
    }

    // This is a separate method so that a put without a TTL does not allocate the lambda's closure.
    private Task<PutAnswer> PutExpiringAsync(
        Bytes key, Bytes value, PutOptions options, CancellationToken cancellationToken) => WithLeaseAsync(
        options, (leased, startedAt) => SendAsync(KvRequests.Of(key, value, leased), startedAt, cancellationToken),
        cancellationToken);

    /// <summary>
    /// Grants a lease for a put's TTL, runs the write, and revokes the lease if it was not used. All three steps share
    /// one call timeout.
    /// </summary>
    public async Task<T> WithLeaseAsync<T>(
        PutOptions options, Func<PutOptions, long, Task<T>> write, CancellationToken cancellationToken)
    {
        var (timeToLive, startedAt) = (options.TimeToLive!.Value, Stopwatch.GetTimestamp());
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeToLive, TimeSpan.Zero);
        if (options.Lease != LeaseId.None || options.IgnoreLease)
        {
            throw new ArgumentException("TimeToLive cannot be combined with Lease or IgnoreLease", nameof(options));
        }

        var lease = await leases.GrantAsync(timeToLive, id: default, cancellationToken).ConfigureAwait(false);
        var isSent = false;
        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            isSent = true;
            var response = await write(options with { TimeToLive = null, Lease = lease.Id }, startedAt)
                .ConfigureAwait(false);
            if (response is TxnAnswer { Succeeded: false })
            {
                await RevokeUnusedAsync(lease.Id, error: null, startedAt, cancellationToken).ConfigureAwait(false);
            }

            return response;
        }
        catch (Exception error) when (!isSent || WasNotApplied(error))
        {
            await RevokeUnusedAsync(lease.Id, error, startedAt, cancellationToken).ConfigureAwait(false);
            throw;
        }
    }

    // After any other error, including a cancellation, the key may be attached to the lease.
    private static bool WasNotApplied(Exception error) =>
        error is ArgumentException or QuorateException { Reason: not QuorateErrorReason.OutcomeUnknown };

    // The revoke is retried in the background until it succeeds. The caller waits for the first attempt within the call
    // timeout, but only briefly if the write's error shows that the cluster is unavailable.
    private async Task RevokeUnusedAsync(
        LeaseId lease, Exception? error, long startedAt, CancellationToken cancellationToken)
    {
        var release = leases.NewRelease($"lease {lease}", closed => leases.EnsureRevokedAsync(lease, closed));
        var revoking = Outage.IgnoreErrorsAsync(release.RunAsync(cancellationToken));
        if (error is QuorateException fault && Outage.IsTransient(fault))
        {
            revoking = Outage.WaitForCleanupAsync(revoking);
        }

        var left = caller.CallTimeout - Stopwatch.GetElapsedTime(startedAt);
        if (left > TimeSpan.Zero)
        {
            await Outage.IgnoreErrorsAsync(revoking.WaitAsync(left, cancellationToken)).ConfigureAwait(false);
        }
    }
}

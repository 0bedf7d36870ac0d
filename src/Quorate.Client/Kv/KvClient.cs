using System.Runtime.CompilerServices;
using Quorate.Client.Calls;
using Quorate.Protocol;

namespace Quorate.Client;

/// <summary>Keys, over the service KV.</summary>
internal sealed class KvClient(Caller caller, LeaseClient leases) : IKvClient
{
    /// <inheritdoc/>
    public async Task<GetAnswer> GetAsync(
        KeyRange keys, GetOptions? options = null, CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Kv.RangeAsync(
                request, request.Serializable ? Caller.WithoutLeader(limits) : limits).ResponseAsync,
            KvRequests.Of(keys, options), isHarmlessTwice: true, cancellationToken).ConfigureAwait(false);
        return KvAnswers.Of(response, caller.HeaderOf(from, response.Header));
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<KeyValue> ScanAsync(
        KeyRange keys, GetOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var request = KvRequests.Of(keys, options);
        if (request.Revision == 0)
        {
            // Pinned, so that another member can go on where one has ended.
            var now = await GetAsync(
                keys.Key, new GetOptions { CountOnly = true, IsStaleAllowed = request.Serializable }, cancellationToken)
                .ConfigureAwait(false);
            request.Revision = now.Header.Revision;
        }

        using var scan = new RangeScan(request);
        while (!scan.IsOver)
        {
            var (piece, _) = await caller.AskAsync(
                static (endpoint, scan, limits) => scan.NextAsync(endpoint, limits),
                scan, isHarmlessTwice: true, cancellationToken).ConfigureAwait(false);
            foreach (var kv in piece)
            {
                yield return KvAnswers.Of(kv);
            }
        }
    }

    /// <inheritdoc/>
    public async Task<PutAnswer> PutAsync(
        Bytes key, Bytes value, PutOptions? options = null, CancellationToken cancellationToken = default)
    {
        if (options?.TimeToLive is { } timeToLive)
        {
            return await PutExpiringAsync(key, value, timeToLive, options, cancellationToken).ConfigureAwait(false);
        }

        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Kv.PutAsync(request, limits).ResponseAsync,
            KvRequests.Of(key, value, options), isHarmlessTwice: false, cancellationToken).ConfigureAwait(false);
        return KvAnswers.Of(response, caller.HeaderOf(from, response.Header));
    }

    /// <inheritdoc/>
    public async Task<DeleteAnswer> DeleteAsync(
        KeyRange keys, DeleteOptions? options = null, CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Kv.DeleteRangeAsync(request, limits).ResponseAsync,
            KvRequests.Of(keys, options), isHarmlessTwice: false, cancellationToken).ConfigureAwait(false);
        return KvAnswers.Of(response, caller.HeaderOf(from, response.Header));
    }

    /// <inheritdoc/>
    public Task<TxnAnswer> TxnAsync(Txn txn, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(txn);
        return TxnAsync(txn, KvRequests.ChangesNothing(txn), cancellationToken);
    }

    /// <summary>The same for a transaction of which its caller knows whether it is harmless twice.</summary>
    public async Task<TxnAnswer> TxnAsync(Txn txn, bool isHarmlessTwice, CancellationToken cancellationToken)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Kv.TxnAsync(request, limits).ResponseAsync,
            KvRequests.Of(txn), isHarmlessTwice, cancellationToken).ConfigureAwait(false);
        return KvAnswers.Of(response, caller.HeaderOf(from, response.Header));
    }

    /// <inheritdoc/>
    public async Task<Answer> CompactAsync(
        long revision, bool waitForSpace = false, CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Kv.CompactAsync(request, limits).ResponseAsync,
            new CompactionRequest { Revision = revision, Physical = waitForSpace },
            isHarmlessTwice: false, cancellationToken).ConfigureAwait(false);
        return new Answer(caller.HeaderOf(from, response.Header));
    }

    private async Task<PutAnswer> PutExpiringAsync(
        Bytes key, Bytes value, TimeSpan timeToLive, PutOptions options, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeToLive, TimeSpan.Zero);
        if (options.Lease != LeaseId.None || options.IgnoreLease)
        {
            throw new ArgumentException("TimeToLive cannot be combined with Lease or IgnoreLease", nameof(options));
        }

        var lease = await leases.GrantAsync(timeToLive, id: default, cancellationToken).ConfigureAwait(false);
        try
        {
            return await PutAsync(key, value, options with { TimeToLive = null, Lease = lease.Id }, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (QuorateException error)
            when (error.Reason != QuorateErrorReason.OutcomeUnknown && !Outage.IsTransient(error))
        {
            // The put was rejected. In the other cases the lease stays until it expires, because it may hold the key.
            await leases.EnsureRevokedAsync(lease.Id, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }
}

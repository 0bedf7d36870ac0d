using System.Buffers;
using System.Globalization;
using Quorate.Client;
using Quorate.Extensions;

namespace Quorate.DistributedLock;

/// <summary>
/// One caller's place in a lock's queue: the key <c>name/lease</c>, as in etcd's clients. The lease belongs to this key
/// alone, so revoking it also undoes a write whose outcome is unknown.
/// </summary>
internal sealed class Ticket(IQuorateClient client, string prefix, LockMode mode, IKeptLease lease)
{
    // After this time, the client continues the release in the background.
    private static readonly TimeSpan ReleaseWait = TimeSpan.FromSeconds(5);

    private static readonly SearchValues<byte> LeaseDigits = SearchValues.Create("-0123456789abcdef"u8);

    private readonly Bytes _prefix = prefix;

    /// <summary>The caller's key.</summary>
    public Bytes Key { get; } = prefix + lease.Id.Value.ToString("x", CultureInfo.InvariantCulture);

    /// <summary>The create revision of the key.</summary>
    public long Fence { get; private set; }

    /// <summary>Canceled before the lease can expire, and when the ticket is released.</summary>
    public CancellationToken LeaseLost => lease.Lost;

    // Only the reader-writer lock has values. Data that shares a plain lock's prefix is not transferred.
    private GetOptions Listing => new() { KeysOnly = mode.Value.IsEmpty };

    /// <summary>Joins the queue, and returns whether the caller holds the lock immediately.</summary>
    public async Task<bool> EnqueueAsync(CancellationToken cancellationToken)
    {
        var list = new Op.Get(KeyRange.Prefix(_prefix), Listing);
        var put = new Op.Put(Key, mode.Value, new PutOptions { Lease = lease.Id });
        var txn = new Txn { If = [Compare.Missing(Key)], Then = [put, list], Else = [list] };
        var answer = await Retry.UnconfirmedAsync(() => client.Kv.TxnAsync(txn, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        var (own, blockers) = Inspect((GetAnswer)answer.Answers[^1], mode);
        Fence = own.CreateRevision;
        return blockers.Count == 0;
    }

    /// <summary>Reads the queue once, and returns whether nothing blocks the caller.</summary>
    public async Task<bool> IsFirstAsync(LockMode wanted, CancellationToken cancellationToken) =>
        Inspect(await ListAsync(cancellationToken).ConfigureAwait(false), wanted).Blockers.Count == 0;

    /// <summary>Waits until nothing blocks the caller, through any outage that its lease survives.</summary>
    /// <exception cref="QuorateException">With <c>NotHeld</c> if the caller has lost its place.</exception>
    public async Task WaitAsync(LockMode wanted, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lease.Lost);
        try
        {
            while (!await AdvanceAsync(wanted, either.Token).ConfigureAwait(false))
            {
                either.Token.ThrowIfCancellationRequested();
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw NotHeld();
        }
    }

    /// <summary>Rewrites the key. Each attempt is conditional, so a delayed one cannot undo a later rewrite.</summary>
    public async Task RewriteAsync(LockMode wanted, CancellationToken cancellationToken)
    {
        while (true)
        {
            var own = (await client.Kv.GetAsync(Key, null, cancellationToken).ConfigureAwait(false)).First;
            var txn = Rewrite(own?.CreateRevision == Fence ? own : throw NotHeld(), wanted);
            if ((await Retry.UnconfirmedAsync(() => client.Kv.TxnAsync(txn, cancellationToken), cancellationToken)
                .ConfigureAwait(false)).Succeeded)
            {
                return;
            }
        }
    }

    /// <summary>Leaves the queue. It does not throw, and does not wait for the end of an outage.</summary>
    public async Task ReleaseAsync() => await lease.DisposeAsync().AsTask().WaitAsync(ReleaseWait)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    // Returns true if nothing blocks the caller, and false once the queue is worth reading again.
    private async Task<bool> AdvanceAsync(LockMode wanted, CancellationToken cancellationToken)
    {
        try
        {
            var listed = await ListAsync(cancellationToken).ConfigureAwait(false);
            var (own, blockers) = Inspect(listed, wanted);
            if (blockers is [var upgrade] && LockMode.MustYield(own, upgrade))
            {
                await client.Kv.TxnAsync(Rewrite(own, wanted, Compare.Unchanged(upgrade)), cancellationToken)
                    .ConfigureAwait(false);
            }
            else if (blockers.Count > 0)
            {
                var keys = blockers.Select(static blocker => blocker.Key).ToHashSet();
                await client.Watch.WatchAsync(
                        blockers is [var only] ? only.Key : KeyRange.Prefix(_prefix),
                        new WatchOptions { StartRevision = listed.Header.Revision + 1 },
                        cancellationToken)
                    .AnyAsync(answer => answer.Events.Any(change => keys.Contains(change.Key)), cancellationToken)
                    .ConfigureAwait(false);
            }

            return blockers.Count == 0;
        }
        catch (QuorateException error) when (Retry.IsTransient(error) || error.Reason == QuorateErrorReason.Compacted)
        {
            await Task.Delay(Retry.Delay, cancellationToken).ConfigureAwait(false);
            return false;
        }
    }

    private Task<GetAnswer> ListAsync(CancellationToken cancellationToken) =>
        client.Kv.GetAsync(KeyRange.Prefix(_prefix), Listing, cancellationToken);

    // Keys that do not end in a lease ID are data, or belong to a lock with a longer name such as "name/child".
    private (KeyValue Own, List<KeyValue> Blockers) Inspect(GetAnswer listed, LockMode wanted)
    {
        if (lease.Lost.IsCancellationRequested || listed.KeyValues.FirstOrDefault(key => key.Key == Key) is not { } own)
        {
            throw NotHeld();
        }

        var others = listed.KeyValues
            .Where(key => key.Key != Key && key.Key.Span[_prefix.Length..] is { IsEmpty: false } rest
                && !rest.ContainsAnyExcept(LeaseDigits))
            .OrderBy(static key => key.CreateRevision)
            .ToList();
        return (own, [.. wanted.Blockers(others, own)]);
    }

    private Txn Rewrite(KeyValue own, LockMode wanted, params Compare[] conditions) => new()
    {
        If = [Compare.Unchanged(own), .. conditions],
        Then = [new Op.Put(Key, wanted.Value, new PutOptions { Lease = lease.Id })],
    };

    private QuorateException NotHeld() => new(
        QuorateErrorReason.NotHeld, $"The lock key '{Key}' is lost: its lease expired, or the key was deleted.");
}

using System.Globalization;

namespace Quorate.Client;

/// <summary>
/// Who holds a name, and who waits for it: the recipe of etcd's clients, with their keys. Whoever wants it puts a key
/// under the name, bound to a lease, and holds it when no older key is left there.
/// </summary>
/// <remarks>
/// The server has the same as a service. There a broken connection would give the place away behind the back of whoever
/// asks again at another member.
/// </remarks>
internal sealed class Candidates(KvClient kv, IWatchClient watch, ILeaseClient leases)
{
    private readonly Departures _departures = new(kv);

    /// <summary>The keys of all who hold or want a name.</summary>
    public static KeyRange Of(Bytes name) => KeyRange.Prefix((byte[])[.. name.Span, (byte)'/']);

    /// <summary>Gets in line. Null if somebody else holds it and the caller does not wait.</summary>
    /// <param name="name">What is to be held.</param>
    /// <param name="value">What the key says.</param>
    /// <param name="options">On what it hangs.</param>
    /// <param name="isPatient">Whether the caller waits until it has it.</param>
    /// <param name="cancellationToken">Gives up the place in the line.</param>
    public async Task<Hold?> EnterAsync(
        Bytes name, Bytes value, HoldOptions? options, bool isPatient, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        options ??= new HoldOptions();
        var isLeaseOwn = options.Lease is null;
        var lease = options.Lease
            ?? await leases.KeepNewAsync(options.TimeToLive, cancellationToken).ConfigureAwait(false);
        Hold? hold = null;
        var isHeld = false;
        try
        {
            await _departures.FinishAsync(KeyOf(name, lease), cancellationToken).ConfigureAwait(false);
            (hold, isHeld) = await GetInLineAsync(name, value, lease, isLeaseOwn).ConfigureAwait(false);
            if (!isHeld && isPatient)
            {
                await OutlastOthersAsync(hold, cancellationToken).ConfigureAwait(false);
                isHeld = true;
            }

            return isHeld ? hold : null;
        }
        finally
        {
            if (!isHeld && hold is not null)
            {
                await hold.DisposeAsync().ConfigureAwait(false);
            }
            else if (!isHeld && isLeaseOwn)
            {
                await lease.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private static Bytes KeyOf(Bytes name, IKeptLease lease)
    {
        Bytes end = lease.Id.Value.ToString("x", CultureInfo.InvariantCulture);
        return (byte[])[.. Of(name).Key.Span, .. end.Span];
    }

    // Harmless twice: the second time it finds its own key, and its place in the line is the old one. It cannot be
    // cancelled: a key that its owner does not know of would hold up the others as long as the lease lives.
    private async Task<(Hold Hold, bool IsFirst)> GetInLineAsync(
        Bytes name, Bytes value, IKeptLease lease, bool isLeaseOwn)
    {
        var (all, key) = (Of(name), KeyOf(name, lease));
        Op[] looks =
        [
            new Op.Get(key),
            new Op.Get(all, new GetOptions { Limit = 1, Order = SortOrder.Ascending, SortBy = SortBy.CreateRevision }),
        ];
        var answer = await kv.TxnAsync(
            new Txn
            {
                If = [Compare.Missing(key)],
                Then = [new Op.Put(key, value, new PutOptions { Lease = lease.Id }), .. looks],
                Else = looks,
            },
            isHarmlessTwice: true, CancellationToken.None).ConfigureAwait(false);
        var own = ((GetAnswer)answer.Answers[^2]).First!;
        var first = ((GetAnswer)answer.Answers[^1]).First!;
        var hold = new Hold(kv, name, own, lease, isLeaseOwn ? null : _departures) { Answer = answer };
        if (own.Value != value)
        {
            await hold.ProclaimAsync(value).ConfigureAwait(false);
        }

        return (hold, first.Key == key);
    }

    private async Task OutlastOthersAsync(Hold hold, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, hold.Lost);
        try
        {
            var own = await Outage.OutlastAsync(() => SeeFirstAsync(hold, either.Token), either.Token)
                .ConfigureAwait(false);
            hold.Answer = own.First?.CreateRevision == hold.Fence ? own : throw Hold.NotHeld(hold.Name);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw Hold.NotHeld(hold.Name);
        }
    }

    private async Task<GetAnswer> SeeFirstAsync(Hold hold, CancellationToken cancellationToken)
    {
        while (await FindOlderAsync(hold, cancellationToken).ConfigureAwait(false) is { First: { } older } found)
        {
            await SeeGoneAsync(older.Key, found.Header.Revision + 1, cancellationToken).ConfigureAwait(false);
        }

        return await kv.GetAsync(hold.Key, cancellationToken: cancellationToken).ConfigureAwait(false);
    }

    // Only the next one in front is waited for, so that one wakes up when one leaves.
    private Task<GetAnswer> FindOlderAsync(Hold hold, CancellationToken cancellationToken) => kv.GetAsync(
        Of(hold.Name),
        new GetOptions
        {
            Limit = 1,
            Order = SortOrder.Descending,
            SortBy = SortBy.CreateRevision,
            MaxCreateRevision = hold.Fence - 1,
        },
        cancellationToken);

    private async Task SeeGoneAsync(Bytes key, long from, CancellationToken cancellationToken)
    {
        try
        {
            var options = new WatchOptions { StartRevision = from, IgnorePuts = true };
            await foreach (var _ in watch.WatchAsync(key, options, cancellationToken).ConfigureAwait(false))
            {
                return;
            }
        }
        catch (QuorateException exception) when (exception.Reason == QuorateErrorReason.Compacted)
        {
            // Whether it is gone is looked up anew.
        }
    }
}

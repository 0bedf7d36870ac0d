using System.Collections.Concurrent;

namespace Quorate.Client;

/// <summary>Deletes the keys of places that were given up while their leases live on.</summary>
internal sealed class Departures(KvClient kv)
{
    private readonly ConcurrentDictionary<Bytes, Txn> _unfinished = new();

    /// <summary>From now on the key counts as given up.</summary>
    public void Begin(IHold hold) =>
        _unfinished[hold.Key] = new Txn { If = [hold.IsHeld], Then = [new Op.Delete(hold.Key)] };

    /// <summary>Tries once for its caller, and goes on by itself where that has failed.</summary>
    public async Task LeaveAsync(Bytes key, IKeptLease lease)
    {
        Task first = FinishAsync(key, lease.Lost);
        await first.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!first.IsCompletedSuccessfully)
        {
            _ = GoOnAsync(key, lease);
        }
    }

    /// <summary>
    /// Deletes a key if it was given up, and tells whether it was. Who wants the same key does so first: it would take
    /// the old one for its own, and lose it unawares. No late delete hits a new key, which has another revision.
    /// </summary>
    public async Task<bool> FinishAsync(Bytes key, CancellationToken cancellationToken)
    {
        if (!_unfinished.TryGetValue(key, out var delete))
        {
            return false;
        }

        await kv.TxnAsync(delete, isHarmlessTwice: true, cancellationToken).ConfigureAwait(false);
        _unfinished.TryRemove(KeyValuePair.Create(key, delete));
        return true;
    }

    private async Task GoOnAsync(Bytes key, IKeptLease lease)
    {
        Task finishing = Outage.OutlastAsync(() => FinishAsync(key, lease.Lost), lease.Lost);
        await finishing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (lease.Lost.IsCancellationRequested)
        {
            _unfinished.TryRemove(key, out _);
        }
    }
}

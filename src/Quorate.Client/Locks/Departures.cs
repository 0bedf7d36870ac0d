using System.Collections.Concurrent;

namespace Quorate.Client;

/// <summary>Deletes the keys of places that were given up while their leases live on.</summary>
internal sealed class Departures(KvClient kv)
{
    private readonly ConcurrentDictionary<Bytes, Task> _unfinished = new();

    /// <summary>Tries once for its caller, and goes on by itself where that has failed.</summary>
    public async Task LeaveAsync(IHold hold, IKeptLease lease)
    {
        var delete = new Txn { If = [hold.IsHeld], Then = [new Op.Delete(hold.Key)] };
        Task first = DeleteAsync();
        await first.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!first.IsCompletedSuccessfully)
        {
            _ = KeepAsync(hold.Key, Outage.OutlastAsync(DeleteAsync, lease.Lost));
        }

        async Task<TxnAnswer> DeleteAsync() =>
            await kv.TxnAsync(delete, isHarmlessTwice: true, lease.Lost).ConfigureAwait(false);
    }

    /// <summary>Waits until a key is no longer being deleted: who took it for its own would lose it unawares.</summary>
    public async Task WaitForAsync(Bytes key, CancellationToken cancellationToken)
    {
        if (_unfinished.TryGetValue(key, out var leaving))
        {
            await Task.WhenAny(leaving).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task KeepAsync(Bytes key, Task leaving)
    {
        _unfinished[key] = leaving;
        await leaving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _unfinished.TryRemove(KeyValuePair.Create(key, leaving));
    }
}

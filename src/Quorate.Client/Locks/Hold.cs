namespace Quorate.Client;

/// <summary>A place in the line for a name; whoever is first holds it.</summary>
internal sealed class Hold : IHeldLock, ILeadership
{
    private readonly KvClient _kv;
    private readonly IKeptLease _lease;
    private readonly Departures? _departures;
    private readonly CancellationTokenSource _lost;

    /// <summary>A place that was just taken.</summary>
    /// <param name="kv">The store.</param>
    /// <param name="name">What is held, or wanted.</param>
    /// <param name="own">The key that stands for it.</param>
    /// <param name="lease">On which that hangs.</param>
    /// <param name="departures">Delete the key; null where the lease is for this alone, and ends with it.</param>
    public Hold(KvClient kv, Bytes name, KeyValue own, IKeptLease lease, Departures? departures)
    {
        _kv = kv;
        _lease = lease;
        _departures = departures;
        _lost = CancellationTokenSource.CreateLinkedTokenSource(lease.Lost);
        Lost = _lost.Token;
        Name = name;
        Key = own.Key;
        Fence = own.CreateRevision;
        IsHeld = new Compare.CreateRevision(own.Key, CompareResult.Equal, own.CreateRevision);
    }

    /// <inheritdoc/>
    public required Answer Answer { get; set; }

    /// <inheritdoc/>
    public Bytes Name { get; }

    /// <inheritdoc/>
    public Bytes Key { get; }

    /// <inheritdoc/>
    public long Fence { get; }

    /// <inheritdoc/>
    public Compare IsHeld { get; }

    /// <inheritdoc/>
    public CancellationToken Lost { get; }

    /// <summary>Says that somebody else may hold it.</summary>
    public static QuorateException NotHeld(Bytes name) => new(
        QuorateErrorReason.NotHeld, $"'{name}' is not held any more: its lease has ended, or somebody deleted its key");

    /// <inheritdoc/>
    public async Task<Answer> ProclaimAsync(Bytes value, CancellationToken cancellationToken = default)
    {
        var said = new Op.Put(Key, value, new PutOptions { Lease = _lease.Id });
        var answer = await _kv.TxnAsync(new Txn { If = [IsHeld], Then = [said] }, cancellationToken)
            .ConfigureAwait(false);
        return answer.Succeeded ? answer : throw NotHeld(Name);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (Lost.IsCancellationRequested)
        {
            _lost.Dispose();
            return;
        }

        _departures?.Begin(this);
        await _lost.CancelAsync().ConfigureAwait(false);
        _lost.Dispose();
        if (_departures is null)
        {
            await _lease.DisposeAsync().ConfigureAwait(false);
            return;
        }

        await _departures.LeaveAsync(Key, _lease).ConfigureAwait(false);
    }
}

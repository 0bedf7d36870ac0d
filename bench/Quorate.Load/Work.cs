namespace Quorate.Load;

/// <summary>The source of operations, shared by all connections.</summary>
/// <param name="options">Specifies the mix of operations and the number of keys.</param>
/// <param name="count">The number of operations to issue; 0 to continue until the run ends.</param>
/// <param name="revisions">The last known mod revision of each key, for transactions.</param>
/// <param name="once">If set, this operation runs once on each key in order, instead of the random mix.</param>
internal sealed class Work(LoadOptions options, long count, int[] revisions, OperationKind? once = null)
{
    // Generated keys have 15 digits: the first five come from the seed, and the last ten are a counter.
    private long _lastNewKey = (long)(1 + (options.Seed % 99_999)) * 10_000_000_000;
    private long _taken;
    private long _transactions;
    private volatile bool _over;

    public bool IsOver => _over;

    /// <summary>Stops issuing operations. Those in flight still complete.</summary>
    public void End() => _over = true;

    /// <summary>Picks the next operation, using the connection's own random number generator.</summary>
    public bool TryTake(ref Chance chance, out Operation operation)
    {
        operation = default;
        if (_over)
        {
            return false;
        }

        long number = 0;
        if (count > 0)
        {
            number = Interlocked.Increment(ref _taken) - 1;
            if (number >= count)
            {
                _over = true;
                return false;
            }
        }

        operation = once is { } kind ? InTurn(kind, number) : Draw(ref chance);
        return true;
    }

    /// <summary>
    /// Remembers a key's mod revision for the next transaction on that key. The revision comes from a transaction's
    /// response, or from the initial read of all keys.
    /// </summary>
    public void OnAnswer(in Answer answer)
    {
        if ((answer.Of == OperationKind.Txn || once == OperationKind.Get) && answer.Revision > 0)
        {
            revisions[answer.Key] = answer.Revision;
        }
    }

    private Operation InTurn(OperationKind kind, long number) =>
        new(kind, kind == OperationKind.Put ? number * options.KeysPerPut : number);

    private Operation Draw(ref Chance chance)
    {
        var kind = options.Mix.KindAt(chance.Below(100));
        if (kind == OperationKind.Txn)
        {
            // Keys are taken in order, so that concurrent transactions do not conflict.
            var key = Interlocked.Increment(ref _transactions) % options.Keys;
            return new Operation(kind, key, revisions[key]);
        }

        return new Operation(kind, kind switch
        {
            OperationKind.Put when options.IsDistinct => Interlocked.Add(ref _lastNewKey, options.KeysPerPut),
            OperationKind.Get => chance.Below(options.Keys - options.KeysEach + 1),
            OperationKind.Renew => chance.Below(options.Leases),

            // A grant requests the lease id key + 1. So -1 requests id 0, which lets the server choose the id.
            OperationKind.Grant => -1,
            _ => chance.Below(options.Keys),
        });
    }
}

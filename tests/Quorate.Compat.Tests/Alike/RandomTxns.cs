using Google.Protobuf;
using Quorate.Protocol;
using Order = Quorate.Protocol.RangeRequest.Types.SortOrder;
using Result = Quorate.Protocol.Compare.Types.CompareResult;
using Sort = Quorate.Protocol.RangeRequest.Types.SortTarget;
using Target = Quorate.Protocol.Compare.Types.CompareTarget;

namespace Quorate.Compat.Tests.Alike;

/// <summary>Generates key/value requests, alone and in transactions.</summary>
internal sealed class RandomTxns(Random random, Seen seen)
{
    private const int DepthMax = 3;
    private const int OperationsMax = 128;
    private static readonly ByteString TooLarge = ByteString.CopyFrom(new byte[1_600_000]);

    private bool _mayKeep = true;

    /// <summary>A random revision from six before the store's newest revision to two after it.</summary>
    public long Near() => seen.Revision + random.Next(-6, 3);

    // Picks from only twelve keys. When etcd sorts more keys than that, the order of ties is unpredictable.
    public ByteString Key() => Chance(60)
        ? ByteString.Empty
        : ByteString.CopyFromUtf8($"{(char)('a' + random.Next(3))}{(Chance(2) ? "" : $"{random.Next(3)}")}");

    public ByteString End() => random.Next(5) switch
    {
        0 or 1 => ByteString.Empty,
        2 => ByteString.CopyFrom(0),
        _ => Key(),
    };

    public ByteString Value() => Chance(8) ? ByteString.Empty : ByteString.CopyFromUtf8($"{random.Next(5)}");

    public PutRequest Put()
    {
        var keepsValue = _mayKeep && Chance(15);
        var keepsLease = _mayKeep && Chance(15);
        return new PutRequest
        {
            Key = Key(),
            Value = keepsValue && !Chance(6) ? ByteString.Empty : Chance(1500) ? TooLarge : Value(),
            Lease = keepsLease && !Chance(6) ? 0 : Chance(5) ? random.Next(1, 6) : 0,
            IgnoreValue = keepsValue,
            IgnoreLease = keepsLease,
            PrevKv = Chance(3),
        };
    }

    public DeleteRangeRequest Delete() => new() { Key = Key(), RangeEnd = End(), PrevKv = Chance(2) };

    public RangeRequest Range()
    {
        var range = new RangeRequest
        {
            Key = Key(),
            RangeEnd = End(),
            Limit = Chance(3) ? random.Next(4) : 0,
            Revision = Chance(4) ? Near() : 0,
            SortOrder = (Order)random.Next(3),
            SortTarget = (Sort)random.Next(5),
            Serializable = Chance(4),
            KeysOnly = Chance(6),
            CountOnly = Chance(8),
        };
        if (Chance(5))
        {
            range.MinModRevision = Chance(2) ? Near() - 5 : 0;
            range.MaxModRevision = Chance(2) ? Near() : 0;
            range.MinCreateRevision = Chance(2) ? Near() - 5 : 0;
            range.MaxCreateRevision = Chance(2) ? Near() : 0;
        }

        return range;
    }

    /// <summary>Half of the transactions are nested. A few exceed the operation limit.</summary>
    public TxnRequest Txn()
    {
        // etcd 3.4 panics if a transaction deletes a key and then puts it with ignore_lease. So a generated transaction
        // may contain deletes or ignore_lease puts, but never both.
        _mayKeep = Chance(2);
        var txn = Txn(depth: Chance(2) ? 0 : DepthMax);
        if (Chance(100))
        {
            txn.Success.Add(Enumerable.Repeat(new RequestOp { RequestRange = Range() }, OperationsMax + 1));
        }

        _mayKeep = true;
        return txn;
    }

    private bool Chance(int oneIn) => random.Next(oneIn) == 0;

    private TxnRequest Txn(int depth)
    {
        var txn = new TxnRequest();
        txn.Compare.Add(Enumerable.Range(0, random.Next(3)).Select(_ => Compare()));
        txn.Success.Add(Enumerable.Range(0, random.Next(4)).Select(_ => Operation(depth)));
        txn.Failure.Add(Enumerable.Range(0, random.Next(3)).Select(_ => Operation(depth)));
        if (depth == 0)
        {
            txn.Success.Add(new RequestOp { RequestTxn = Txn(depth + 1) });
        }

        return txn;
    }

    private RequestOp Operation(int depth) => random.Next(depth < DepthMax ? 10 : 7) switch
    {
        < 3 => new RequestOp { RequestPut = Put() },
        < 5 => new RequestOp { RequestRange = Range() },
        < 7 when _mayKeep => new RequestOp { RequestPut = Put() },
        < 7 => Chance(60) ? new RequestOp() : new RequestOp { RequestDeleteRange = Delete() },
        _ => new RequestOp { RequestTxn = Txn(depth + 1) },
    };

    private Compare Compare()
    {
        var compare = new Compare
        {
            Key = Key(),
            RangeEnd = Chance(4) ? End() : ByteString.Empty,
            Target = (Target)random.Next(5),
            Result = (Result)random.Next(4),
        };
        switch (Chance(12) ? (Target)random.Next(5) : compare.Target)
        {
            case Target.Version:
                compare.Version = random.Next(4);
                break;
            case Target.Create:
                compare.CreateRevision = Chance(2) ? 0 : Near();
                break;
            case Target.Mod:
                compare.ModRevision = Chance(2) ? 0 : Near();
                break;
            case Target.Value:
                compare.Value = Value();
                break;
            default:
                compare.Lease = random.Next(4);
                break;
        }

        return compare;
    }
}

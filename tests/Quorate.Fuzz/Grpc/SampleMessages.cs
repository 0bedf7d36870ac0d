using Google.Protobuf;
using Quorate.Protocol;
using V1 = Quorate.Protocol.V1;

namespace Quorate.Fuzz.Grpc;

/// <summary>Sample gRPC messages, used to build the fuzzer's initial inputs.</summary>
internal static class SampleMessages
{
    private static readonly ByteString A = ByteString.CopyFromUtf8("a"), B = ByteString.CopyFromUtf8("b"),
        C = ByteString.CopyFromUtf8("c");

    public static PutRequest Put => new() { Key = A, Value = B, Lease = 7, PrevKv = true };

    public static TxnRequest Txn => new()
    {
        Compare = { Condition, new Compare { Key = A, Target = Compare.Types.CompareTarget.Value, Value = B } },
        Success =
        {
            new RequestOp { RequestPut = Put },
            new RequestOp { RequestDeleteRange = new() { Key = B, RangeEnd = C } },
        },
        Failure =
        {
            new RequestOp { RequestRange = new() { Key = A, RangeEnd = C, Limit = 5, Revision = 3, KeysOnly = true } },
            new RequestOp { RequestTxn = new() { Success = { new RequestOp { RequestPut = Put } } } },
        },
    };

    public static V1.CommitRequest Commit => new()
    {
        BaseRevision = 5,
        Label = "label",
        Reads = { new V1.KeySpan { Key = A, RangeEnd = C } },
        Conditions = { Condition },
        Removes = { new V1.KeySpan { Key = B } },
        Puts = { new V1.Write { Key = A, Value = B } },
        Adjusts = { new V1.Adjust { Key = C, Delta = -1 } },
    };

    public static RangeResponse Range =>
        new() { Header = new() { Revision = 9 }, Kvs = { Stored, new KeyValue { Key = B } }, Count = 2, More = true };

    public static WatchResponse Watch => new()
    {
        Header = new() { Revision = 9 },
        WatchId = 1,
        Events = { new Event { Kv = Stored, PrevKv = Stored }, new Event { Type = Event.Types.EventType.Delete } },
    };

    private static Compare Condition => new() { Key = A, Target = Compare.Types.CompareTarget.Mod, ModRevision = 4 };

    private static KeyValue Stored =>
        new() { Key = A, Value = B, CreateRevision = 127, ModRevision = 129, Version = 1, Lease = -1 };
}

using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Server.Tests.Http;
using static Quorate.Protocol.Compare.Types;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

/// <summary>
/// A transaction is rejected before it is proposed if its compares would make the apply loop read too many stored
/// values.
/// </summary>
public sealed class CompareLimitTests
{
    [Theory]
    [InlineData(CompareResult.Greater, "a", "b", 64, true, false)]
    [InlineData(CompareResult.Greater, "a", "b", 65, true, true)]
    [InlineData(CompareResult.Greater, "a", "b", 65, false, false)]
    [InlineData(CompareResult.Equal, "a", "b", 65, true, true)]
    [InlineData(CompareResult.NotEqual, "large", "m", 65, true, false)]
    [InlineData(CompareResult.Less, "large", "", 32, true, false)]
    [InlineData(CompareResult.Less, "large", "", 33, true, true)]
    [InlineData(CompareResult.Equal, "large", "", 33, true, false)]
    public async Task Txn_is_rejected_only_if_applying_its_compares_would_read_too_much_stored_data(
        CompareResult relation, string key, string end, int compares, bool writes, bool isRejected)
    {
        await using var api = await ApiUnderTest.StartAsync();
        using var channel = GrpcChannel.ForAddress(api.Url);
        api.Member.Propose = static () => ProposeOutcome.Done(new ApplyResult { Txn = new(false, []) }, default);
        api.Member.Store("large"u8.ToArray(), new byte[1 << 20]);
        for (byte i = 0; i < CompareCost.ValuesMax / 64; i++)
        {
            api.Member.Store([(byte)'a', i], "x"u8.ToArray());
        }

        var compare = new Compare
        {
            Key = Bytes(key),
            RangeEnd = Bytes(end),
            Target = Compare.Types.CompareTarget.Value,
            Result = relation,
            Value = Bytes("x"),
        };
        var txn = new TxnRequest { Compare = { Enumerable.Repeat(compare, compares) } };
        var put = new RequestOp { RequestPut = new PutRequest { Key = Bytes("written") } };
        txn = writes ? new TxnRequest { Success = { put, new RequestOp { RequestTxn = txn } } } : txn;

        var fault = await Xunit.Record.ExceptionAsync(async () => await new KV.KVClient(channel).TxnAsync(txn));

        Assert.Equal(isRejected ? StatusCode.InvalidArgument : null, ((RpcException?)fault)?.StatusCode);
        Assert.Equal(writes && !isRejected ? 1 : 0, api.Member.Proposed.Count);
    }
}

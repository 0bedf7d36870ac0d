using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Tests.Http;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

/// <summary>Read-only transactions, on a fake member that records requests.</summary>
public sealed class ReadTxnTests : IAsyncLifetime
{
    private ApiUnderTest _api = null!;
    private GrpcChannel _channel = null!;

    private KV.KVClient Kv => new(_channel);

    public async Task InitializeAsync()
    {
        _api = await ApiUnderTest.StartAsync();
        _api.Member.Store("a"u8.ToArray(), "1"u8.ToArray());
        _channel = GrpcChannel.ForAddress(_api.Url);
    }

    public async Task DisposeAsync()
    {
        _channel.Dispose();
        await _api.DisposeAsync();
    }

    [Fact]
    public async Task Read_only_transactions_are_confirmed_by_a_quorum_without_a_log_entry()
    {
        var txn = new TxnRequest { Success = { Read("a") }, Failure = { Read("b", serializable: true) } };
        txn.Compare.Add(new Compare { Key = Bytes("a"), Target = Compare.Types.CompareTarget.Version, Version = 1 });

        var done = await Kv.TxnAsync(txn);

        Assert.Empty(_api.Member.Proposed);
        Assert.NotNull(_api.Member.LastTimeout);
        Assert.Equal((true, 2L), (done.Succeeded, done.Header.Revision));
        Assert.Equal(Bytes("1"), Assert.Single(done.Responses).ResponseRange.Kvs.Single().Value);
        Assert.Equal(2, done.Responses[0].ResponseRange.Header.Revision);
    }

    [Fact]
    public async Task Serializable_transactions_need_no_quorum()
    {
        _api.Member.Status = FakeMember.StatusOf(leader: 0);

        var done = await Kv.TxnAsync(new TxnRequest { Success = { Read("a", serializable: true) } });
        var empty = await Kv.TxnAsync(new TxnRequest());

        Assert.Null(_api.Member.LastTimeout);
        Assert.Equal(1, done.Responses[0].ResponseRange.Count);
        Assert.True(empty.Succeeded);
    }

    [Fact]
    public async Task Invalid_reads_get_the_same_errors_as_in_a_write_transaction()
    {
        var future = Read("a");
        future.RequestRange.Revision = 3;

        Assert.Equal(
            (StatusCode.OutOfRange, "etcdserver: mvcc: required revision is a future revision"),
            await RefusalOfAsync(Kv.TxnAsync(new TxnRequest { Success = { future } })));
        Assert.Equal(
            (StatusCode.InvalidArgument, "etcdserver: key is not provided"),
            await RefusalOfAsync(Kv.TxnAsync(new TxnRequest { Success = { Read("") } })));
    }

    [Fact]
    public async Task Nested_transaction_goes_through_the_log()
    {
        var inner = new RequestOp { RequestTxn = new TxnRequest { Success = { Read("a", serializable: true) } } };
        _api.Member.Propose = static () => Quorate.Node.ProposeOutcome.Done(
            new ApplyResult { Revision = new Revision(2), Txn = new TxnResult(true, []) }, default);

        await Kv.TxnAsync(new TxnRequest { Success = { inner } });

        Assert.IsType<TxnCommand>(Assert.Single(_api.Member.Proposed));
    }

    private static RequestOp Read(string key, bool serializable = false) =>
        new() { RequestRange = new RangeRequest { Key = Bytes(key), Serializable = serializable } };
}

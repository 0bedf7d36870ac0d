using Grpc.Core;
using Grpc.Core.Interceptors;
using Quorate.Client.Tests.Nodes;
using Quorate.Client.Tests.Security;
using Quorate.Protocol.V1;

namespace Quorate.Client.Tests;

/// <summary>What the client does after a write's response is lost.</summary>
public sealed class WriteIdTests(OneNode node) : IClassFixture<OneNode>, IAsyncLifetime
{
    private readonly string _key = $"{Guid.NewGuid()}";
    private readonly LoseFirstWrite _proxy = new();
    private QuorateClient _client = null!;

    private IKvClient Other => node.Client.Kv;

    public async Task InitializeAsync()
    {
        // A new cluster needs a moment to reach the feature level that supports write ids. A put with a TTL waits for
        // that level, so write ids work once this put returns.
        await Other.PutAsync(_key, "old", TimeSpan.FromHours(1));
        _client = new(node.Server.CallInvoker.Intercept(_proxy), SecureNode.Patient("unused") with
        {
            LeaderTimeout = TimeSpan.Zero,
        });
    }

    public async Task DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task Retried_transaction_returns_its_original_branch_and_reads()
    {
        _proxy.AfterFirst = () => Other.PutAsync(_key, "later");

        var txn = await _client.Kv.TxnAsync(new Txn
        {
            If = [new Compare.Value(_key, CompareResult.Equal, "old")],
            Then = [new Op.Get(_key), new Op.Put(_key, "new"), new Op.Get(_key)],
        });

        Assert.True(txn.Succeeded);
        Assert.Equal(["old", "new"], txn.Answers.OfType<GetAnswer>().Select(static get => $"{get.First!.Value}"));
        Assert.Equal(txn.Header.Revision + 1, (await Other.GetAsync(_key)).First!.ModRevision);
    }

    [Fact]
    public async Task Retried_write_returns_its_original_KeyNotFound_error_even_if_the_key_now_exists()
    {
        await Other.DeleteAsync(_key);
        _proxy.AfterFirst = () => Other.PutAsync(_key, "later");

        Assert.Equal(QuorateErrorReason.KeyNotFound, await FailureOfPutAsync(new() { IgnoreLease = true }));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Retried_write_returns_the_original_limit_error_even_after_the_limit_is_removed(bool isCommit)
    {
        var prefix = TestPrefix.Stored(_key);
        await node.Client.Policies.SetPrefixAsync(prefix, new() { MaxKeys = 1 });
        _proxy.AfterFirst = () => node.Client.Policies.DeletePrefixAsync(prefix);

        var error = await Assert.ThrowsAsync<QuorateException>(
            () => isCommit ? CommitAsync() : _client.Kv.PutAsync($"{_key}/2", "new"));

        Assert.Equal((QuorateErrorReason.LimitExceeded, 2), (error.Reason, _proxy.Writes));
        Assert.Contains($"prefix \"{prefix}\" has max-keys 1", error.Message);

        async Task CommitAsync()
        {
            await using var transaction = _client.BeginTransaction(new() { TimeLimit = Wait.Limit });
            transaction.Put($"{_key}/2", "new");
            var lost = await Assert.ThrowsAsync<QuorateException>(() => transaction.CommitAsync());
            Assert.Equal(QuorateErrorReason.OutcomeUnknown, lost.Reason);
            await transaction.CommitAsync();
        }
    }

    [Fact]
    public async Task Retried_put_reports_OutcomeUnknown_if_the_previous_value_it_must_return_was_compacted()
    {
        _proxy.AfterFirst = async () => await Other.CompactAsync((await Other.GetAsync(_key)).Header.Revision);

        Assert.Equal(QuorateErrorReason.OutcomeUnknown, await FailureOfPutAsync(new() { ReturnPrevious = true }));
        Assert.Equal(2, (await Other.GetAsync(_key)).First!.Version);
    }

    [Theory]
    [InlineData(0L)]
    [InlineData(-1L)]
    [InlineData(null)]
    public async Task Write_is_not_resent_to_a_server_that_does_not_support_write_ids(long? floor)
    {
        _proxy.OnDescribe = response =>
            response.WriteIdFloor = floor ?? throw new RpcException(new Status(StatusCode.Unimplemented, ""));

        Assert.Equal(QuorateErrorReason.OutcomeUnknown, await FailureOfPutAsync(new()));
        Assert.Equal(1, _proxy.Writes);
    }

    [Fact]
    public async Task Write_is_not_resent_if_the_cluster_id_has_changed()
    {
        var clusters = 0UL;
        _proxy.OnDescribe = response => response.Header.ClusterId = ++clusters;
        var failure = FailureOfPutAsync(new());
        await Wait.UntilAsync(() => clusters >= 3 || failure.IsCompleted);

        await _client.DisposeAsync();

        Assert.Equal(QuorateErrorReason.OutcomeUnknown, await failure.WaitAsync(Wait.Limit / 2));
        Assert.Equal(1, _proxy.Writes);
    }

    [Fact]
    public async Task Write_is_retried_with_a_new_id_after_the_server_rejects_its_id_as_out_of_range()
    {
        _proxy.Writes = 1;
        _proxy.OnDescribe = response => response.WriteIdFloor += _proxy.Writes == 1 ? 1_000_000 : 0;

        await _client.Kv.PutAsync(_key, "new");

        Assert.Equal((3, 2), (_proxy.Writes, (await Other.GetAsync(_key)).First!.Version));
    }

    [Theory]
    [InlineData('0', 48)]
    [InlineData('x', 48)]
    [InlineData('1', 47)]
    public async Task Server_rejects_a_malformed_write_id(char digit, int count)
    {
        var error = await Assert.ThrowsAsync<RpcException>(() => new Protocol.KV.KVClient(node.Server.CallInvoker)
            .PutAsync(KvRequests.Of(_key, "new", null), [new("quorate-write-id", new string(digit, count))])
            .ResponseAsync);

        Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
    }

    private async Task<QuorateErrorReason> FailureOfPutAsync(PutOptions options) =>
        (await Assert.ThrowsAsync<QuorateException>(() => _client.Kv.PutAsync(_key, "new", options))).Reason;

    private sealed class LoseFirstWrite : Interceptor
    {
        public int Writes { get; set; }

        public Func<Task> AfterFirst { get; set; } = static () => Task.CompletedTask;

        public Action<DescribeResponse>? OnDescribe { get; set; }

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            var call = continuation(request, context);
            return new(RespondAsync(), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);

            async Task<TResponse> RespondAsync()
            {
                if (call.ResponseAsync is Task<DescribeResponse> describing)
                {
                    OnDescribe?.Invoke(await describing);
                }
                else if (request is not BeginRequest && ++Writes == 1)
                {
                    await Task.WhenAny(call.ResponseAsync);
                    await AfterFirst();
                    throw new RpcException(new Status(StatusCode.Unavailable, "", new IOException("reset")));
                }

                return await call;
            }
        }
    }
}

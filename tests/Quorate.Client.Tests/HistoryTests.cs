using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Quorate.Client.Tests.Security;

namespace Quorate.Client.Tests;

/// <summary>Paging, previews and retries of the history calls.</summary>
public sealed class HistoryTests(OneNode node) : IClassFixture<OneNode>, IAsyncLifetime
{
    private readonly string _key = $"{Guid.NewGuid()}";
    private HistoryPoint _start;

    private IKvClient Kv => node.Client.Kv;

    private IHistoryClient History => node.Client.History;

    // History calls work only after a new cluster has raised its feature level, shortly after startup. A put with a TTL
    // waits for that upgrade, so the one below ensures that the tests start after it.
    public async Task InitializeAsync() =>
        _start = HistoryPoint.AtRevision((await Kv.PutAsync(_key, "old", TimeSpan.FromHours(1))).Header.Revision);

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Paginated_results_do_not_reflect_writes_made_after_the_first_page()
    {
        var range = KeyRange.Prefix($"{_key}/");
        Bytes[] keys = [.. Enumerable.Range(0, 2_500).Select(i => (Bytes)$"{_key}/{i:0000}")];
        foreach (var part in keys.Chunk(120))
        {
            await Kv.TxnAsync(new Txn { Then = [.. part.Select(static key => new Op.Put(key, "v"))] });
        }

        var history = await History.GetChangesAsync(range);
        var past = await History.GetAtAsync(range, HistoryPoint.Now);
        var diff = await History.DiffAsync(range, _start);
        await Kv.DeleteAsync(range);

        Assert.Equal(keys, await history.Changes.Select(static one => one.Key).Order().ToArrayAsync());
        Assert.Equal(keys, await past.KeyValues.Select(static one => one.Key).ToArrayAsync());
        Assert.Equal(keys, await diff.Differences.Select(static one => one.Key).ToArrayAsync());
    }

    [Fact]
    public async Task Revert_fails_with_a_conflict_if_the_key_changed_after_the_dry_run()
    {
        await Kv.PutAsync(_key, "new");
        var plan = await History.RevertAsync(_key, _start, new() { DryRun = true });
        await Kv.PutAsync(_key, "newer");

        var reason = await FailureOfAsync(History.RevertAsync(_key, _start, new() { Preview = plan.Preview }));

        Assert.Equal((QuorateErrorReason.Conflict, "newer"), (reason, await ValueOfAsync(_key)));
    }

    [Fact]
    public async Task Moving_a_key_is_applied_once_even_if_the_response_is_lost()
    {
        await using var client = Intercepted(async call =>
        {
            if (call == 2)
            {
                await Kv.PutAsync(_key, "later");
                throw Reset();
            }
        });

        var moved = await client.History.MoveAsync(_key, $"{_key}/to", new() { Overwrite = true });

        Assert.Equal((_start.Revision + 1, 2), (moved.Revision, moved.Differences.Count));
        Assert.Equal(("later", "old"), (await ValueOfAsync(_key), await ValueOfAsync($"{_key}/to")));
    }

    [Fact]
    public async Task Revert_has_an_unknown_outcome_if_its_response_is_lost_and_its_retry_is_rejected()
    {
        await using var client = Intercepted(static call => call switch
        {
            1 => Task.CompletedTask,
            2 => throw Reset(),
            _ => throw new RpcException(
                new Status(StatusCode.OutOfRange, "etcdserver: mvcc: required revision has been compacted")),
        });
        await Kv.PutAsync(_key, "new");

        Assert.Equal(QuorateErrorReason.OutcomeUnknown, await FailureOfAsync(client.History.RevertAsync(_key, _start)));
    }

    [Fact]
    public async Task Copy_uses_the_new_value_if_the_source_key_changes_during_the_call()
    {
        await using var client = Intercepted(call => call == 1 ? Kv.PutAsync(_key, "new") : Task.CompletedTask);

        await client.History.CopyAsync(_key, $"{_key}/to");

        Assert.Equal("new", await ValueOfAsync($"{_key}/to"));
    }

    [Fact]
    public async Task Failed_history_calls_report_a_distinct_error_reason_for_each_cause()
    {
        await Kv.CompactAsync((await Kv.PutAsync($"{_key}/to", "v")).Header.Revision);
        var future = HistoryPoint.AtRevision(long.MaxValue);

        Assert.Equal(QuorateErrorReason.Compacted, await FailureOfAsync(History.GetAtAsync(_key, _start)));
        Assert.Equal(QuorateErrorReason.FutureRevision, await FailureOfAsync(History.GetAtAsync(_key, future)));
        Assert.Equal(QuorateErrorReason.KeyExists, await FailureOfAsync(History.CopyAsync(_key, $"{_key}/to")));
        Assert.Equal(QuorateErrorReason.KeyNotFound, await FailureOfAsync(History.CopyAsync("missing", "to")));
    }

    [Fact]
    public async Task Error_explains_that_the_server_lacks_the_history_service()
    {
        await using var client = Intercepted(static _ => throw new RpcException(new(StatusCode.Unimplemented, "")));

        var error = await Assert.ThrowsAsync<QuorateException>(() => client.History.GetChangesAsync(_key));

        Assert.Equal(QuorateErrorReason.Unsupported, error.Reason);
        Assert.Contains("it runs etcd, or a version of Quorate", error.Message);
    }

    [Fact]
    public async Task Revert_neither_takes_a_held_lock_nor_revives_a_released_one()
    {
        var locks = node.Client.Lock;
        await using var lease = await node.Client.Lease.KeepNewAsync(TimeSpan.FromHours(1));
        var released = await locks.AcquireAsync($"{_key}/report", new() { Lease = lease });
        var good = HistoryPoint.AtRevision((await Kv.PutAsync($"{_key}/color", "good")).Header.Revision);
        await released.DisposeAsync();
        await Kv.PutAsync($"{_key}/color", "bad");
        await using var held = await locks.AcquireAsync($"{_key}/billing", new() { Lease = lease });

        var done = await History.RevertAsync(KeyRange.Prefix(_key), good);

        Assert.Equal("good", $"{Assert.Single(done.Differences).After!.Value}");
        Assert.Equal([held.Key, released.Key], done.SkippedKeys.Select(static skip => skip.Key));
    }

    [Fact]
    public async Task Edit_fails_if_an_older_server_would_ignore_its_rules()
    {
        await using var client = new QuorateClient(
            node.Server.CallInvoker.Intercept(new OlderServer()), SecureNode.Patient("unused"));
        await Kv.PutAsync($"{_key}/a", "v");
        var keys = KeyRange.Prefix(_key);
        var plan = await client.History.RevertAsync(keys, _start, new() { DryRun = true });
        var options = new EditOptions { Exclude = [$"{_key}/a"] };

        QuorateErrorReason[] reasons =
        [
            await FailureOfAsync(client.History.RevertAsync(keys, _start, options)),
            await FailureOfAsync(client.History.RevertAsync(keys, _start, options with { Preview = plan.Preview })),
            await FailureOfAsync(client.History.MoveAsync(_key, "to", new() { IsPrefix = true })),
        ];

        Assert.All(reasons, static reason => Assert.Equal(QuorateErrorReason.Unsupported, reason));
        Assert.Equal("v", await ValueOfAsync($"{_key}/a"));
    }

    private static RpcException Reset() => new(new Status(StatusCode.Unavailable, "", new IOException("reset")));

    private static async Task<QuorateErrorReason> FailureOfAsync(Task call) =>
        (await Assert.ThrowsAsync<QuorateException>(() => call)).Reason;

    private async Task<string> ValueOfAsync(string key) => $"{(await Kv.GetAsync(key)).First?.Value}";

    private QuorateClient Intercepted(Func<int, Task> afterCall) =>
        new(node.Server.CallInvoker.Intercept(new AfterEachCall(afterCall)), SecureNode.Patient("unused"));

    // Ignores exclusions, edits keys with a lease, and returns no summary.
    private sealed class OlderServer : Interceptor
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            var options = (IMessage)Field(request, "options").GetValue((IMessage)request);
            Field(options, "exclude").Clear(options);
            Field(options, "include_leased").SetValue(options, true);
            var call = continuation(request, context);
            return new(RespondAsync(), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);

            async Task<TResponse> RespondAsync()
            {
                var response = await call;
                Field(response, "summary").Clear((IMessage)response);
                return response;
            }
        }

        private static Google.Protobuf.Reflection.IFieldAccessor Field(object message, string name) =>
            ((IMessage)message).Descriptor.Fields[name].Accessor;
    }

    private sealed class AfterEachCall(Func<int, Task> action) : Interceptor
    {
        private int _calls;

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            var call = continuation(request, context);
            return new(RespondAsync(), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);

            async Task<TResponse> RespondAsync()
            {
                await Task.WhenAny(call.ResponseAsync);
                await action(++_calls);
                return await call;
            }
        }
    }
}

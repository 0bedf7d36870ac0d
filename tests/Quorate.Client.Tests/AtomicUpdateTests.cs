using System.Collections.Concurrent;
using System.Text.Json;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Quorate.Client.Tests.Nodes;

namespace Quorate.Client.Tests;

public sealed class AtomicUpdateTests(OneNode node) : IClassFixture<OneNode>, IDisposable
{
    private readonly IKvClient _kv = node.Client.Kv;
    private readonly string _key = $"{Guid.NewGuid()}";
    private readonly List<QuorateClient> _clients = [];

    public void Dispose() => _clients.ForEach(static client => client.Dispose());

    [Fact]
    public async Task One_concurrent_create_succeeds_and_the_others_leave_no_lease_behind()
    {
        var before = (await node.Client.Lease.ListAsync()).Ids;
        var expiring = new PutOptions { TimeToLive = TimeSpan.FromHours(1) };

        var won = await Task.WhenAll(Enumerable.Range(0, 8).Select(n => _kv.PutIfAbsentAsync(_key, $"{n}", expiring)));

        var stored = (await _kv.GetAsync(_key)).First!;
        Assert.Equal($"{Assert.Single(won.Index(), static one => one.Item).Index}", stored.Value);
        Assert.Equal([stored.Lease], (await node.Client.Lease.ListAsync()).Ids.Except(before));
    }

    [Fact]
    public async Task Conditional_writes_check_the_value_or_the_revision()
    {
        Assert.False(await _kv.CompareAndSetAsync(_key, "", "a"));
        await _kv.PutAsync(_key, "a");
        var read = (await _kv.GetAsync(_key)).First!;

        Assert.True(await _kv.PutIfUnchangedAsync(read, "b"));
        Assert.False(await _kv.CompareAndSetAsync(_key, "a", "c"));
        Assert.True(await _kv.CompareAndSetAsync(_key, "b", "a"));
        Assert.False(await _kv.PutIfUnchangedAsync(read, "d"));
        Assert.False(await _kv.DeleteIfUnchangedAsync(read));
        Assert.Equal("a!", await _kv.UpdateStringAsync(_key, static text => text + "!"));
        Assert.True(await _kv.DeleteIfUnchangedAsync((await _kv.GetAsync(_key)).First!));
    }

    [Fact]
    public async Task Concurrent_increments_return_each_number_once()
    {
        var numbers = await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => _kv.IncrementAsync(_key)));

        Assert.Equal(Enumerable.Range(1, 30), numbers.Order().Select(static number => (int)number));
        Assert.Equal("30", await _kv.GetStringAsync(_key));
    }

    [Fact]
    public async Task Concurrent_increments_of_several_clients_share_writes()
    {
        var clients = Enumerable.Range(0, 4).Select(_ => CountedClient()).ToList();

        var numbers = await Task.WhenAll(
            Enumerable.Range(0, 500).Select(caller => clients[caller % 4].Client.Kv.IncrementAsync(_key)));

        Assert.Equal(Enumerable.Range(1, 500), numbers.Order().Select(static number => (int)number));
        Assert.Equal("500", await _kv.GetStringAsync(_key));
        Assert.InRange(clients.Sum(static one => one.Calls.Count), 1, 500);
    }

    [Fact]
    public async Task Concurrent_updates_of_one_client_do_not_conflict()
    {
        var (client, calls) = CountedClient();

        await Task.WhenAll(
            Enumerable.Range(0, 50).Select(_ => client.Kv.UpdateStringAsync(_key, static text => text + "x")));

        Assert.Equal(new string('x', 50), await _kv.GetStringAsync(_key));
        Assert.Equal(50, calls.Count(static method => method == "Txn"));
    }

    [Fact]
    public async Task Increment_that_overflows_or_is_canceled_does_not_affect_those_beside_it()
    {
        var reading = new TaskCompletionSource();
        var (client, _) = CountedClient(method => method == "Range" ? reading.Task : Task.CompletedTask);
        using var cancel = new CancellationTokenSource();
        var canceled = client.Kv.IncrementAsync(_key, 100, cancel.Token);
        var first = client.Kv.IncrementAsync(_key);
        var overflowing = client.Kv.IncrementAsync(_key, long.MaxValue);
        var last = client.Kv.IncrementAsync(_key, 2);

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);
        reading.SetResult();

        await Assert.ThrowsAsync<OverflowException>(() => overflowing);
        Assert.Equal((1, 3, "3"), (await first, await last, await _kv.GetStringAsync(_key)));
    }

    [Fact]
    public async Task Exception_for_an_outdated_value_is_not_reported()
    {
        await _kv.PutAsync(_key, "bad");

        var written = await _kv.UpdateStringAsync(_key, text =>
        {
            if (text == "bad")
            {
                _kv.PutAsync(_key, "good").Wait();
                throw new FormatException();
            }

            return text + "!";
        });

        Assert.Equal("good!", written);
    }

    [Fact]
    public async Task Increment_sets_its_ttl_only_if_the_key_has_no_lease()
    {
        var before = (await node.Client.Lease.ListAsync()).Ids;
        await _kv.PutAsync(_key, "1");

        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => _kv.IncrementAsync(_key, 1, TimeSpan.FromHours(1))));
        await _kv.IncrementAsync(_key, 1, TimeSpan.FromHours(2));

        var lease = (await _kv.GetAsync(_key)).First!.Lease;
        Assert.Equal([lease], (await node.Client.Lease.ListAsync()).Ids.Except(before));
        await node.Client.Lease.RevokeAsync(lease);
        Assert.Equal(5, await _kv.IncrementAsync(_key, 5, TimeSpan.FromHours(2)));
        Assert.NotEqual(LeaseId.None, (await _kv.GetAsync(_key)).First!.Lease);
    }

    [Fact]
    public async Task Update_that_always_conflicts_ends_at_the_call_timeout()
    {
        // Like etcd, this server cannot reserve keys.
        var (client, _) = CountedClient(
            method => method == "Txn" ? _kv.PutAsync(_key, "rival")
                : method == "Begin" ? throw new RpcException(new Status(StatusCode.Unimplemented, ""))
                : Task.CompletedTask,
            TimeSpan.FromSeconds(3));

        var error = await Assert.ThrowsAsync<QuorateException>(
            () => client.Kv.UpdateStringAsync(_key, static _ => "mine").WaitAsync(Wait.Limit / 4));

        // The outcome is unknown only if this machine stalls during the last write.
        Assert.True(error.Reason is QuorateErrorReason.Timeout or QuorateErrorReason.OutcomeUnknown, error.Message);
        Assert.NotEqual("mine", await _kv.GetStringAsync(_key));
    }

    [Fact]
    public async Task Client_that_loses_every_conflict_reserves_the_key_and_keeps_its_lease()
    {
        await _kv.PutAsync(_key, "0", TimeSpan.FromHours(1));
        var rivals = 0;
        var (distant, _) = CountedClient(
            method => method == "Txn" && ++rivals > 0 ? _kv.IncrementAsync(_key) : Task.CompletedTask,
            TimeSpan.FromSeconds(20));

        var number = await distant.Kv.IncrementAsync(_key, 1000).WaitAsync(Wait.Limit / 4);

        var stored = (await _kv.GetAsync(_key)).First!;
        Assert.Equal((1000 + rivals, $"{number}"), (number, $"{stored.Value}"));
        Assert.NotEqual(LeaseId.None, stored.Lease);
    }

    [Theory]
    [InlineData("is canceled")]
    [InlineData("needs a lease")]
    [InlineData("meets a failed reservation")]
    public async Task Distant_increment_is_applied_once_although_another_caller(string trouble)
    {
        using var cancellation = new CancellationTokenSource();
        var (rivals, reservations, other) = (0, 0, Task.FromResult(0L));
        var (distant, _) = CountedClient(BeforeCallAsync, TimeSpan.FromSeconds(20));

        var increment = distant.Kv.IncrementAsync(_key, 1000);
        other = trouble == "needs a lease"
            ? distant.Kv.IncrementAsync(_key, 1_000_000, TimeSpan.FromHours(1))
            : distant.Kv.IncrementAsync(_key, 1_000_000, cancellation.Token);

        await increment;
        await ((Task)other).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        var stored = (await _kv.GetAsync(_key)).First!;
        Assert.Equal($"{rivals + (trouble == "is canceled" ? 1000 : 1_001_000)}", $"{stored.Value}");
        Assert.Equal(trouble == "needs a lease", stored.Lease != LeaseId.None);

        // A rival wins against every conditional write.
        async Task BeforeCallAsync(string method)
        {
            if (method == "Txn")
            {
                rivals++;
                await _kv.IncrementAsync(_key);
            }
            else if (method is not ("Begin" or "Read" or "Reserve") || reservations++ > 0)
            {
                await Task.Yield();
            }
            else if (trouble == "is canceled")
            {
                await cancellation.CancelAsync();
                await Task.WhenAny(other);
            }
            else if (trouble == "meets a failed reservation")
            {
                throw new RpcException(new(StatusCode.Aborted, "quorate: basis lost"));
            }
        }
    }

    [Fact]
    public async Task Invalid_TTL_fails_only_its_own_increment()
    {
        var queued = new TaskCompletionSource();
        var (client, _) = CountedClient(_ => queued.Task);
        var invalid = client.Kv.IncrementAsync(_key, 100, TimeSpan.MaxValue);
        Task<long>[] others = [client.Kv.IncrementAsync(_key), client.Kv.IncrementAsync(_key, 1, TimeSpan.FromDays(1))];

        queued.SetResult();

        Assert.Equal(new long[] { 1, 2 }, await Task.WhenAll(others));
        var error = await Assert.ThrowsAsync<QuorateException>(() => invalid);
        Assert.Equal(QuorateErrorReason.InvalidArgument, error.Reason);
        Assert.NotEqual(LeaseId.None, (await _kv.GetAsync(_key)).First!.Lease);
    }

    [Fact]
    public async Task Increment_keeps_the_lease_of_the_key_and_throws_on_overflow_or_a_non_decimal_value()
    {
        await _kv.PutAsync(_key, "5", TimeSpan.FromHours(1));

        await Assert.ThrowsAsync<OverflowException>(() => _kv.IncrementAsync(_key, long.MaxValue));
        Assert.Equal(-2, await _kv.IncrementAsync(_key, -7));
        Assert.NotEqual(LeaseId.None, (await _kv.GetAsync(_key)).First!.Lease);
        await _kv.PutAsync(_key, Counter.Encode(5));
        var error = await Assert.ThrowsAsync<QuorateException>(() => _kv.IncrementAsync(_key));
        Assert.Equal(QuorateErrorReason.NotCounter, error.Reason);
    }

    [Fact]
    public async Task Json_methods_work_without_a_JsonTypeInfo_argument()
    {
        Assert.Null(await _kv.GetJsonAsync<Cart>(_key));
        await _kv.PutJsonAsync(_key, new Cart(1), JsonSerializerOptions.Web);
        Assert.Equal("""{"items":1}""", await _kv.GetStringAsync(_key));

        await _kv.UpdateJsonAsync<Cart>(_key, static cart => new(cart!.Items + 1));

        Assert.Equal(new Cart(2), await _kv.GetJsonAsync<Cart>(_key));
    }

    private (QuorateClient Client, ConcurrentQueue<string> Calls) CountedClient(
        Func<string, Task>? beforeCall = null, TimeSpan? timeout = null)
    {
        var calls = new ConcurrentQueue<string>();
        var hook = new Hook(method =>
        {
            calls.Enqueue(method);
            return beforeCall?.Invoke(method) ?? Task.CompletedTask;
        });
        _clients.Add(new(node.Server.CallInvoker.Intercept(hook), new() { CallTimeout = timeout ?? Wait.Limit }));
        return (_clients[^1], calls);
    }

    private sealed record Cart(int Items);

    private sealed class Hook(Func<string, Task> beforeCall) : Interceptor
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            return new(CallAsync(), Task.FromResult(Metadata.Empty), () => Status.DefaultSuccess, () => [], () => { });

            async Task<TResponse> CallAsync()
            {
                await beforeCall(context.Method.Name);
                return await continuation(request, context);
            }
        }
    }
}

using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Quorate.Client.Tests.Nodes;
using Quorate.Protocol;

namespace Quorate.Client.Tests;

/// <summary>A watch delivers its events or fails, whatever it finds after a reconnect.</summary>
public sealed class WatchResumeTests : IClassFixture<OneNode>, IAsyncLifetime
{
    private readonly CancellationTokenSource _limit = new(4 * Wait.Limit);
    private readonly OneNode _node;
    private readonly FaultyLink _link;
    private readonly GrpcChannel _channel;
    private readonly QuorateClient _client;
    private volatile Action<WatchResponse>? _rewrite;

    public WatchResumeTests(OneNode node)
    {
        _node = node;
        _link = new(node.Endpoint);
        _channel = GrpcChannel.ForAddress(
            $"http://{_link.Endpoint}", new() { HttpHandler = new SocketsHttpHandler { UseProxy = false } });
        _client = new(
            _channel.Intercept(new WatchRewriter(response => _rewrite?.Invoke(response))),
            new() { CallTimeout = Wait.Limit, LeaderTimeout = Wait.Limit });
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        _channel.Dispose();
        _link.Dispose();
        _limit.Dispose();
    }

    [Fact]
    public async Task Watch_fails_in_another_cluster()
    {
        await using var nodes = new CalmNodes();
        var other = await nodes.StartFirstAsync();
        await using var watch = await OpenAsync("key");

        _link.Reconnect(other.Endpoint);

        var error = await Assert.ThrowsAsync<QuorateException>(async () => await watch.MoveNextAsync());
        Assert.Equal((QuorateErrorReason.Compacted, 2), (error.Reason, error.CompactRevision));
        Assert.Contains("cluster ID changed", error.Message);
    }

    [Fact]
    public async Task Watch_fails_if_its_cluster_has_gone_back_to_an_older_revision()
    {
        _rewrite = static response => response.Header.Revision += 1000;
        await using var watch = await OpenAsync("key");

        _rewrite = null;
        _link.Reset();

        var error = await Assert.ThrowsAsync<QuorateException>(async () => await watch.MoveNextAsync());
        Assert.Contains("revision went back", error.Message);
    }

    [Fact]
    public async Task Watch_resumes_without_a_gap_at_a_member_that_lags()
    {
        await _node.Client.Kv.PutAsync("lag", "before");
        await using var watch = await OpenAsync("lag");

        _rewrite = static response => response.Header.Revision = response.Created ? 1 : response.Header.Revision;
        _link.Reset();
        await _node.Client.Kv.PutAsync("lag", "after");

        Assert.Equal("after", await NextValueAsync(watch));
    }

    [Fact]
    public async Task Watches_get_their_own_events_from_a_server_that_numbers_them_itself()
    {
        _rewrite = static response => response.WatchId--;
        string[] keys = ["a", "b", "c", "d"];
        var watches = await Task.WhenAll(keys.Select(OpenAsync));

        await Task.WhenAll(keys.Select(key => _node.Client.Kv.PutAsync(key, key)));

        Assert.Equal(keys, await Task.WhenAll(watches.Select(NextValueAsync)));
    }

    [Fact]
    public async Task Revision_that_does_not_fit_in_memory_fails_only_its_own_watch()
    {
        for (var i = 0; i < 6; i++)
        {
            await _node.Client.Kv.PutAsync($"large/{i}", new byte[1_000_000]);
        }

        await using var other = await OpenAsync("other");
        _rewrite = static response =>
        {
            if (response is { Fragment: false, Events: [{ PrevKv: not null }, ..] })
            {
                throw new InsufficientMemoryException();
            }
        };
        var deleted = await _node.Client.Kv.DeleteAsync(KeyRange.Prefix("large/"));
        var options = new WatchOptions { ReturnPrevious = true, StartRevision = deleted.Header.Revision };

        var error = await Assert.ThrowsAsync<QuorateException>(
            async () => await _client.Watch.WatchAsync(KeyRange.Prefix("large/"), options).FirstAsync(_limit.Token));
        await _node.Client.Kv.PutAsync("other", "alive");

        Assert.Equal(QuorateErrorReason.TooLarge, error.Reason);
        Assert.Equal("alive", await NextValueAsync(other));
    }

    [Fact]
    public async Task Weak_transaction_does_not_wait_for_a_revision_of_a_store_that_was_replaced()
    {
        await using var nodes = new CalmNodes();
        var other = await nodes.StartFirstAsync();
        await _node.Client.Kv.PutAsync("seen", "1");
        await _client.Transactions.RunAsync(static transaction =>
        {
            transaction.Put("seen", "2");
            return Task.CompletedTask;
        });

        _link.Reconnect(other.Endpoint);
        var (found, _) = await _client.Transactions.RunAsync(
            static async transaction => await transaction.GetAsync("first"),
            new() { Isolation = Isolation.EventualCommitted, TimeLimit = Wait.Limit }, _limit.Token);

        Assert.NotNull(found);
    }

    private static async Task<string> NextValueAsync(IAsyncEnumerator<WatchAnswer> watch)
    {
        await watch.MoveNextAsync();
        return $"{Assert.Single(watch.Current.Events).Value}";
    }

    private async Task<IAsyncEnumerator<WatchAnswer>> OpenAsync(string key)
    {
        var watch = _client.Watch.WatchAsync(key, new() { CreatedNotify = true }, _limit.Token).GetAsyncEnumerator();
        await watch.MoveNextAsync();
        return watch;
    }
}

using System.Net;
using System.Net.Sockets;
using Quorate.Client.Tests.Nodes;

namespace Quorate.Client.Tests;

/// <summary>Tests which failed calls the client retries at another endpoint.</summary>
public sealed class RepetitionTests(OneNode node) : IClassFixture<OneNode>
{
    private readonly string _good = node.Client.Endpoints[0];

    [Fact]
    public async Task Call_fails_over_when_the_connection_is_refused()
    {
        await using var client = new QuorateClient(Ports.TakeAddress(), _good);

        var put = await client.Kv.PutAsync("elsewhere", "1");

        Assert.Equal(_good, put.Header.Endpoint);
    }

    [Fact]
    public async Task Call_fails_over_when_connecting_times_out()
    {
        // A full accept queue simulates a host that is up but does not respond.
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start(backlog: 0);
        var queue = new List<TcpClient>();
        for (var i = 0; i < 3; i++)
        {
            queue.Add(new TcpClient());
            _ = queue[i].ConnectAsync((IPEndPoint)silent.LocalEndpoint);
        }

        await using var client = new QuorateClient(new QuorateClientOptions
        {
            Endpoints = [$"{silent.LocalEndpoint}", _good],
            ConnectTimeout = TimeSpan.FromMilliseconds(500),
            CallTimeout = Wait.Limit,
            LeaderTimeout = Wait.Limit,
        });

        var put = await client.Kv.PutAsync("elsewhere", "2");

        Assert.Equal(_good, put.Header.Endpoint);
        queue.ForEach(static waiting => waiting.Dispose());
    }

    [Fact]
    public async Task After_a_broken_connection_a_read_is_retried_but_a_non_idempotent_write_is_not()
    {
        await using var breaking = new BreakingListener();
        await using var reader = new QuorateClient(breaking.Endpoint, _good);
        await using var writer = new QuorateClient(breaking.Endpoint, _good);

        var read = await reader.Kv.GetAsync("once");
        var unknown = await Assert.ThrowsAsync<QuorateException>(() => writer.Auth.AddRoleAsync("once"));

        Assert.Equal(_good, read.Header.Endpoint);
        Assert.Equal((QuorateErrorReason.OutcomeUnknown, breaking.Endpoint), (unknown.Reason, unknown.Endpoint));
        Assert.Contains("read the keys before retrying", unknown.Message, StringComparison.Ordinal);
        Assert.Equal(2, breaking.Broken);
        Assert.Empty((await reader.Auth.ListRolesAsync()).Roles);
    }

    [Fact]
    public async Task Error_lists_the_endpoints_when_none_responds()
    {
        var closed = Ports.TakeAddress();
        await using var client = new QuorateClient(new QuorateClientOptions
        {
            Endpoints = [closed],
            LeaderTimeout = TimeSpan.Zero,
        });

        var put = await Assert.ThrowsAsync<QuorateException>(() => client.Kv.PutAsync("k", "v"));
        var watch = await Assert.ThrowsAsync<QuorateException>(async () =>
        {
            await foreach (var _ in client.Watch.WatchAsync("k"))
            {
            }
        });

        Assert.Equal((QuorateErrorReason.Unreachable, closed), (put.Reason, put.Endpoint));
        Assert.Contains($"cannot reach {closed}", put.Message, StringComparison.Ordinal);
        Assert.Equal(QuorateErrorReason.Unreachable, watch.Reason);
    }

    [Fact]
    public async Task Watch_of_a_disposed_client_ends_after_its_buffered_events()
    {
        var client = new QuorateClient(new QuorateClientOptions { Endpoints = [_good], WatchAnswersMax = 1 });
        var first = await client.Kv.PutAsync("unread", "1");
        var options = new WatchOptions { StartRevision = first.Header.Revision, TellCreated = true };
        var watch = client.Watch.WatchAsync("unread", options).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());

        await client.DisposeAsync();

        await Assert.ThrowsAsync<ObjectDisposedException>(async () =>
        {
            while (await watch.MoveNextAsync())
            {
            }
        });
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.Kv.GetAsync("unread"));
    }

    [Fact]
    public async Task Client_switches_endpoints_for_the_next_write_after_a_connection_breaks()
    {
        await using var breaking = new BreakingListener();
        await using var client = new QuorateClient(breaking.Endpoint, _good);
        await Assert.ThrowsAsync<QuorateException>(() => client.Auth.AddRoleAsync("next"));

        Assert.Equal(_good, (await client.Kv.PutAsync("next", "2")).Header.Endpoint);
        Assert.Equal(1, breaking.Broken);
    }
}

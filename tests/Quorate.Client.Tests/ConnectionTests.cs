using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Quorate.Client.Tests.Nodes;
using Quorate.Client.Tests.Security;
using static Quorate.Client.QuorateConnectionState;

namespace Quorate.Client.Tests;

/// <summary>Connection strings, the connection state, and time limits in an outage.</summary>
public sealed class ConnectionTests(OneNode node) : IClassFixture<OneNode>, IDisposable
{
    private readonly string _good = node.Client.Endpoints[0];
    private readonly FaultyLink _proxy = new(node.Client.Endpoints[0]);

    private QuorateClientOptions Patient =>
        SecureNode.Patient(_proxy.Endpoint) with { KeepAlivePingDelay = TimeSpan.FromHours(1) };

    public void Dispose() => _proxy.Dispose();

    [Fact]
    public async Task Constructor_accepts_a_connection_string()
    {
        var closed = Ports.TakeAddress();
        await using var client = new QuorateClient($"{closed},{_good};Timeout=2m");
        Assert.Equal(Idle, client.ConnectionState);

        await client.ConnectAsync();

        Assert.Equal([closed, _good], client.Endpoints);
        Assert.Equal(Connected, client.ConnectionState);
        Assert.Throws<ArgumentException>(() => new QuorateClient($"{_good};Tmeout=2m"));
    }

    [Theory]
    [InlineData("MaxKeyWatches")]
    [InlineData("KeyWatchesMax")]
    public void Key_watch_limit_can_be_configured_as_MaxKeyWatches_or_KeyWatchesMax(string name)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new(name, "7")]).Build();
        var settings = new QuorateClientSettings { ConnectionString = $"{_good};{name}=7" };

        Assert.Equal(7, configuration.Get<QuorateClientOptions>()!.MaxKeyWatches);
        Assert.Equal(7, settings.ToOptions().KeyWatchesMax);
    }

    [Fact]
    public async Task Client_with_FailFast_detects_an_outage_while_idle_and_rejects_calls_until_it_reconnects()
    {
        var states = new ConcurrentQueue<QuorateConnectionState>();
        await using var client = new QuorateClient(Patient with { FailFast = true });
        await client.ConnectAsync();
        client.ConnectionStateChanged += static (_, _) => throw new InvalidOperationException();
        client.ConnectionStateChanged += (_, change) => states.Enqueue(change.State);

        _proxy.Reconnect(Ports.TakeAddress());
        await Wait.UntilAsync(() => states.Count == 1);
        var put = client.Kv.PutAsync("fast", "1");
        Assert.Equal(QuorateErrorReason.Unreachable, (put.Exception?.InnerException as QuorateException)?.Reason);
        _proxy.Reconnect(_good);
        await Wait.UntilAsync(() => states.Count == 2);
        await client.Kv.PutAsync("fast", "2");
        await client.DisposeAsync();

        await Wait.UntilAsync(() => states.Count == 3);
        Assert.Equal([Disconnected, Connected, Closed], states);
    }

    // Only CallTimeout can end these calls, because all other timeouts are far longer than the test waits.
    [Fact]
    public async Task Call_timeout_ends_calls_to_a_frozen_member()
    {
        await using var client = new QuorateClient(Patient with { CallTimeout = TimeSpan.FromMilliseconds(300) });
        _proxy.IsCut = true;

        Task[] calls =
        [
            client.Kv.ScanAsync("k", new() { Revision = 1 }).ToListAsync().AsTask(),
            client.Kv.PutAsync("k", "v"),
            client.Kv.PutAsync("k", "v", TimeSpan.FromHours(1)),
            client.Kv.IncrementAsync("k"),
            client.ConnectAsync(),
        ];

        foreach (var call in calls)
        {
            var error = await Assert.ThrowsAsync<QuorateException>(() => call.WaitAsync(Wait.Limit / 2));
            Assert.Equal(QuorateErrorReason.Timeout, error.Reason);
        }
    }

    [Fact]
    public async Task Disposal_does_not_wait_for_a_frozen_member()
    {
        var client = new QuorateClient(Patient);
        await client.Lock.AcquireAsync("held", new() { TimeToLive = TimeSpan.FromHours(1) });
        var transaction = client.BeginTransaction(new() { PinTime = Wait.Limit, TimeLimit = Wait.Limit });
        await transaction.OpenAsync();
        _proxy.IsCut = true;

        await Task.WhenAll(transaction.DisposeAsync().AsTask(), client.DisposeAsync().AsTask())
            .WaitAsync(Wait.Limit / 2);

        Assert.Equal(Closed, client.ConnectionState);
    }
}

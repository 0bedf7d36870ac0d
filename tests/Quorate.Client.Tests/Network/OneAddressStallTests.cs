using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Quorate.Client.Tests.Nodes;
using Quorate.Client.Tests.Security;

namespace Quorate.Client.Tests;

/// <summary>A client knows one address, and its connection stays open but delivers nothing.</summary>
[Trait("Tier", "Extended")]
public sealed class OneAddressStallTests : IClassFixture<ThreeNodes>, IDisposable
{
    private const int ConnectionStalled = 4031;

    private readonly ThreeNodes _nodes;
    private readonly FaultyLink _frozen;
    private readonly LoadBalancer _service;
    private readonly TestLog _log = new(LogLevel.Trace);

    public OneAddressStallTests(ThreeNodes nodes)
    {
        _nodes = nodes;
        _frozen = new(nodes.Endpoint);
        _service = new(nodes.Cluster.Nodes[1]);
        _service.Detours.Enqueue(_frozen.Endpoint);
    }

    // Keepalive pings would end a stall too.
    private QuorateClientOptions Options => SecureNode.Patient($"{_service.Address}") with
    {
        StallTimeout = TimeSpan.FromMilliseconds(600),
        KeepAlivePingDelay = TimeSpan.FromHours(1),
        LoggerFactory = _log,
    };

    public void Dispose()
    {
        _service.Dispose();
        _frozen.Dispose();
    }

    [Fact]
    public async Task Write_and_watch_leave_a_frozen_member_even_if_a_new_connection_reaches_it_again()
    {
        await using var client = new QuorateClient(Options);
        await using var watch = client.Watch.WatchAsync("moves", new() { TellCreated = true }).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());
        _service.Detours.Enqueue(_frozen.Endpoint);
        _frozen.IsCut = true;

        await client.Kv.PutAsync("moves", "1");

        Assert.True(await watch.MoveNextAsync().AsTask().WaitAsync(Wait.Limit));
        Assert.Equal(1, (await client.Kv.GetAsync("moves")).First!.Version);
    }

    [Fact]
    public async Task Watch_whose_first_connection_reaches_a_frozen_member_is_created_at_another_one()
    {
        _frozen.IsCut = true;
        await using var client = new QuorateClient(Options);

        await client.Watch.WatchAsync("new", new() { TellCreated = true }).FirstAsync().AsTask().WaitAsync(Wait.Limit);
    }

    // Without stall detection, the lease has time for only two connections.
    [Fact]
    public async Task Lease_is_kept_although_two_connections_in_a_row_reach_a_frozen_member()
    {
        _service.Detours.Clear();
        await using var client = new QuorateClient(Options);
        await client.ConnectAsync();
        _frozen.IsCut = true;
        _service.Detours.Enqueue(_frozen.Endpoint);
        _service.Detours.Enqueue(_frozen.Endpoint);

        await using var lease = await client.Lease.KeepNewAsync(TimeSpan.FromSeconds(24));

        await Eventually.IsRenewedAsync(lease);
    }

    [Fact]
    public async Task Admin_read_is_repeated_on_a_new_connection()
    {
        _frozen.IsCut = true;
        await using var client = new QuorateClient(Options with { CallTimeout = TimeSpan.FromSeconds(20) });

        await client.Admin.GetStatusAsync();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Write_without_an_id_is_not_interrupted_whichever_member_a_new_connection_reaches(int member)
    {
        _service.Target = _nodes.Cluster.Nodes[member];
        await using var client = new QuorateClient(Options);
        await client.ConnectAsync();
        _frozen.IsCut = true;

        // This write has no id, so closing its connection would leave its outcome unknown.
        var write = client.Auth.AddRoleAsync($"busy{member}");
        await Wait.UntilAsync(() => _log.Records.Any(static one => one.Id == ConnectionStalled));
        _frozen.IsCut = false;

        await write;
    }

    [Fact]
    public async Task Paused_member_gets_few_connections_and_completes_its_write()
    {
        const int Connections = 3;
        _service.Target = _nodes.Cluster.Nodes[0];
        await using var client = new QuorateClient(Options);
        await client.ConnectAsync();
        Array.ForEach([.. Enumerable.Repeat(_frozen.Endpoint, 1000)], _service.Detours.Enqueue);
        var (startedAt, before) = (Stopwatch.GetTimestamp(), _service.Accepted);
        _frozen.IsCut = true;

        var write = client.Auth.AddRoleAsync("paused");
        await Wait.UntilAsync(() => _service.Accepted >= before + Connections);
        var seconds = Stopwatch.GetElapsedTime(startedAt).TotalSeconds;
        _frozen.IsCut = false;

        await write;
        Assert.InRange(seconds, Connections - 1, double.MaxValue);
        await Wait.UntilAsync(() => _service.Open == 1);
    }
}

/// <summary>Three nodes with the default options.</summary>
public sealed class ThreeNodes() : ClusterFixture(3);

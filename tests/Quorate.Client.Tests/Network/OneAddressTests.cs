using System.Diagnostics;
using System.Net;
using Quorate.Client.Tests.Nodes;
using Quorate.Client.Tests.Security;

namespace Quorate.Client.Tests;

/// <summary>A client knows one address, behind which are three members.</summary>
[Trait("Tier", "Extended")]
public sealed class OneAddressTests() : ClusterFixture(3)
{
    [Fact]
    public async Task Watches_leases_and_writes_leave_a_member_that_has_lost_its_peers()
    {
        var (cutOff, healthy) = await ChooseNodesAsync();
        using var service = new LoadBalancer(cutOff);
        await using var client = new QuorateClient(Through(service));
        await using var watch = client.Watch.WatchAsync("n", new() { TellCreated = true }).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());
        await using var lease = await client.Lease.KeepNewAsync(TimeSpan.FromSeconds(20));
        await client.Kv.PutAsync("n", "1");
        await Wait.UntilAsync(() => service.Accepted == 2);

        Cluster.Partition(cutOff);
        service.Target = healthy;
        await healthy.CreateClient().Kv.PutAsync("n", "2");
        await client.Kv.PutAsync("n", "3");
        await client.Kv.PutAsync("n", "4");

        List<(string, long)> seen = [];
        while (seen.Count < 4 && await watch.MoveNextAsync().AsTask().WaitAsync(Wait.Limit))
        {
            seen.AddRange(watch.Current.Events.Select(static one => ($"{one.Value}", one.Revision)));
        }

        Assert.Equal(["1", "2", "3", "4"], seen.Select(static one => one.Item1));
        Assert.Equal(4, (await client.Kv.GetAsync("n")).First!.Version);
        await Eventually.IsRenewedAsync(lease);

        // The replaced connections close, which leaves one for calls and one for renewals.
        await Wait.UntilAsync(() => service.Open <= 2);
    }

    [Fact]
    public async Task Client_that_fails_fast_reconnects_although_it_sends_no_calls()
    {
        var (cutOff, healthy) = await ChooseNodesAsync();
        using var service = new LoadBalancer(cutOff);
        var options = Through(service) with { FailFast = true, ConnectTimeout = TimeSpan.FromSeconds(2) };
        await using var client = new QuorateClient(options);
        await Wait.UntilAsync(() => client.ConnectionState == QuorateConnectionState.Connected);

        Cluster.Partition(cutOff);
        await Wait.UntilAsync(() => client.ConnectionState == QuorateConnectionState.Disconnected);
        service.Target = healthy;

        await Wait.UntilAsync(() => client.ConnectionState == QuorateConnectionState.Connected);
    }

    [FactNeeding(Needs.Linux)]
    public async Task New_connections_try_another_address_of_the_name_first()
    {
        var (cutOff, healthy) = await ChooseNodesAsync();
        using var first = new LoadBalancer(cutOff);
        using var second = new LoadBalancer(healthy, new(IPAddress.Parse("127.0.0.2"), first.Address.Port));
        var options = Through(first) with { Endpoints = [$"members.test:{first.Address.Port}"] };
        await using var client = new QuorateClient(options with { Dialer = NewDialer() });
        await using var admin = new QuorateClient(options with { Dialer = NewDialer() });
        await client.Kv.PutAsync("k", "before");

        Cluster.Partition(cutOff);

        await client.Kv.PutAsync("k", "after");
        await admin.Admin.GetAlarmsAsync();
        Assert.True(second.Accepted >= 2);

        Shared.Dialer NewDialer() =>
            new((_, _) => Task.FromResult<IPAddress[]>([first.Address.Address, second.Address.Address]));
    }

    [Fact]
    public async Task Election_fails_no_call_and_opens_few_connections()
    {
        const int Writers = 10;
        var (follower, _) = await ChooseNodesAsync();

        // A member's first write is slow, and a client that waits too long for it opens spare connections.
        await follower.CreateClient().Kv.PutAsync("first", "x");
        using var service = new LoadBalancer(follower);
        await using var client = new QuorateClient(Through(service));
        using var done = new CancellationTokenSource();
        var writers = Enumerable.Range(0, Writers).Select(i => WriteAsync($"w{i}")).ToArray();
        await UntilCountAsync("w", Writers);

        var startedAt = Stopwatch.GetTimestamp();
        await (await Cluster.WaitForLeaderAsync()).KillAsync();
        await client.Kv.PutAsync("after", "the election");
        await done.CancelAsync();
        var written = await Task.WhenAll(writers);

        var stored = await client.Kv.GetAsync(KeyRange.Prefix("w"));
        Assert.Equal(written, stored.KeyValues.Select(static one => one.Version));
        Assert.InRange(service.Accepted, 1, 2 + (Stopwatch.GetElapsedTime(startedAt).TotalSeconds / 2));

        async Task<long> WriteAsync(string key)
        {
            var count = 0L;
            for (; !done.IsCancellationRequested; count++)
            {
                await client.Kv.PutAsync(key, "x");
            }

            return count;
        }
    }

    private static QuorateClientOptions Through(LoadBalancer service) =>
        SecureNode.Patient($"{service.Address}") with { RequireLeader = true };

    private async Task<(TestNode Follower, TestNode Leader)> ChooseNodesAsync()
    {
        var leader = await Cluster.WaitForLeaderAsync();
        return (Cluster.Nodes.First(node => node != leader), leader);
    }
}

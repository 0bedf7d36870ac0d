using System.Net;
using Grpc.Net.Client;
using Quorate.Client;
using Quorate.Server.Tests.ColdReads;
using Quorate.Server.Tests.Grpc;

namespace Quorate.Server.Tests.Nodes;

/// <summary>
/// Tests when a member appears available to a gRPC load balancer, which uses a connection only after it has received
/// the HTTP/2 server preface.
/// </summary>
/// <remarks>They run alone, because members detect stalls in real time.</remarks>
[Collection(nameof(RunsAlone))]
[Trait("Tier", "Extended")]
public sealed class AvailabilityTests
{
    [Fact]
    public async Task Removed_or_wiped_member_appears_unavailable_to_load_balancers()
    {
        var nodes = RunningNode.Cluster("n1", "n2", "n3");
        await using RunningNode healthy = nodes[0], second = nodes[1], victim = nodes[2];
        await victim.StartAsync();
        using (var early = await Http2Wire.ConnectAsync(victim.ClientUrl))
        {
            var preface = early.NextAsync(Http2Wire.Settings);
            await AssertStatusOverHttp2Async(victim, "first_start");
            Assert.False(preface.IsCompleted);
            await Task.WhenAll(healthy.StartAsync(), second.StartAsync(), preface);
        }

        await Task.WhenAll(nodes.Select(static node => node.Server.Ready));
        await SucceedsAsync(healthy, HttpMethod.Put, "/key/k", "v");

        await victim.StopAsync();
        Directory.Delete(victim.MemberOptions.DataDirectory, recursive: true);
        await victim.StartAsync();
        await AssertClosedAsync(victim, "first_start");

        await SucceedsAsync(
            healthy, HttpMethod.Post, "/members/n3/replace", $$"""{"peerUrls":["http://{{victim.PeerAddress}}"]}""");
        await victim.Server.Ready;
        using var established = await Http2Wire.ConnectAsync(victim.ClientUrl);
        await established.NextAsync(Http2Wire.Settings);
        Assert.Equal("""{"k":"v"}""", (await victim.GetAsync("/key/k?level=stale")).Text);

        await SucceedsAsync(healthy, HttpMethod.Delete, $"/members/{victim.Server.Member.Self.Value:x}", "");
        await established.NextAsync(Http2Wire.GoAway);
        await AssertClosedAsync(victim, "removed");
    }

    [Fact]
    public async Task Member_with_a_stalled_disk_keeps_leases_alive_and_sends_other_calls_elsewhere()
    {
        var (nodes, disk) = (RunningNode.Cluster("n1", "n2", "n3"), new SlowDisk());
        await using RunningNode healthy = nodes[0], second = nodes[1], victim = nodes[2];
        (victim.Files, victim.RequestTimeout) = (disk, TimeSpan.FromMinutes(1));
        await RunningNode.StartWithStableLeaderAsync(nodes, electionTimeout: TimeSpan.FromSeconds(4));

        // A member can forward renewals only if it has applied the leader's client URL before its disk stalls.
        await Wait.UntilAsync(() => victim.Server.Host.Status.ClientUrlsOf(healthy.Server.Member.Self).Count > 0);
        await SucceedsAsync(victim, HttpMethod.Post, "/v3/lease/grant", """{"ID":7,"TTL":600}""");
        using var channel = GrpcChannel.ForAddress(victim.ClientUrl);
        using var renewals = new Protocol.Lease.LeaseClient(channel).LeaseKeepAlive();
        using var established = await Http2Wire.ConnectAsync(victim.ClientUrl);
        await established.NextAsync(Http2Wire.Settings);
        await using var client = new QuorateClient(victim.ClientUrl, healthy.ClientUrl);
        var stall = new TaskCompletionSource();

        disk.SyncsWaitFor = stall.Task;
        try
        {
            await AssertRenewsAsync();
            await established.NextAsync(Http2Wire.GoAway);
            await AssertRenewsAsync();
            await client.Kv.PutAsync("k", "v");
            foreach (var path in new[] { "/v3/kv/put", "/v3/kv/range" })
            {
                var rejected = await victim.PostAsync(path, """{"key":"aw=="}""");
                Assert.Contains("etcdserver: no leader", rejected.Text, StringComparison.Ordinal);
            }

            Assert.Equal(HttpStatusCode.OK, (await victim.GetAsync("/range?level=stale")).Status);
            Assert.True((await victim.GetAsync("/status")).Json.GetProperty("diskStalled").GetBoolean());
        }
        finally
        {
            stall.SetResult();
        }

        await SucceedsAsync(victim, HttpMethod.Post, "/v3/kv/put", """{"key":"aw=="}""");
        using var returning = await Http2Wire.ConnectAsync(victim.ClientUrl);
        await returning.NextAsync(Http2Wire.Settings);

        async Task AssertRenewsAsync()
        {
            await renewals.RequestStream.WriteAsync(new() { ID = 7 });
            Assert.True(await renewals.ResponseStream.MoveNext(default));
            Assert.Equal(600, renewals.ResponseStream.Current.TTL);
        }
    }

    // Retries the request, because an election or a membership change may be in progress.
    private static Task SucceedsAsync(RunningNode node, HttpMethod method, string target, string body) =>
        Wait.UntilAsync(async () =>
        {
            var response = await node.SendAsync(method, target, System.Text.Encoding.UTF8.GetBytes(body));
            Assert.True((int)response.Status is < 300 or 409 or 503 or 504, response.Text);
            return (int)response.Status < 300;
        });

    private static async Task AssertClosedAsync(RunningNode node, string state)
    {
        using var balancer = await Http2Wire.ConnectAsync(node.ClientUrl);
        Assert.Null(await balancer.ReadAsync());
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await node.GetAsync("/key/k?level=stale")).Status);
        await AssertStatusOverHttp2Async(node, state);
    }

    private static async Task AssertStatusOverHttp2Async(RunningNode node, string state)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        var status = await client.GetStringAsync(new Uri($"{node.ClientUrl}/status"));
        Assert.Contains($"\"nodeState\":\"{state}\"", status, StringComparison.Ordinal);
    }
}

using System.Net;
using Quorate.Server.Tests.Http;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Limits;

[Trait("Tier", "Extended")]
public sealed class ClusterLoadTests
{
    [Fact]
    public async Task Leases_are_limited_per_member_but_request_statistics_are_summed_over_reachable_members()
    {
        var nodes = RunningNode.Cluster("n1", "n2", "n3");
        await using RunningNode one = nodes[0], two = nodes[1], three = nodes[2];
        await RunningNode.StartWithStableLeaderAsync(nodes);
        await Wait.UntilAsync(async () =>
            (await one.PostAsync("/policies", """{"user":"127.0.0.1","maxLeases":1}""")).Status == HttpStatusCode.OK);

        Assert.Equal(HttpStatusCode.OK, (await GrantAsync(one, 1)).Status);
        Assert.Contains("max-leases 1", (await GrantAsync(one, 2)).Text);
        Assert.Equal(HttpStatusCode.OK, (await GrantAsync(two, 3)).Status);
        Assert.Equal(HttpStatusCode.OK, (await three.PostAsync("/v3/lease/revoke", """{"ID":1}""")).Status);
        Assert.Equal(HttpStatusCode.OK, (await GrantAsync(one, 4)).Status);

        await three.StopAsync();
        var round = 0;
        await Wait.UntilAsync(async () =>
        {
            var prefix = $"round{round++}/";
            await Task.WhenAll(nodes[..2].Select(node => node.GetAsync($"/key/{prefix}k?level=stale")));
            var top = await one.GetAsync("/top?limit=100");
            var missing = top.Json.GetProperty("members").EnumerateArray()
                .Where(member => member.TryGetProperty("error", out _)).Select(member => member.GetProperty("name"));
            return string.Concat(missing) == "n3" && top.Text.Contains($"\"{prefix}\",\"requests\":2,");
        });

        static Task<Answer> GrantAsync(RunningNode node, int id) =>
            node.PostAsync("/v3/lease/grant", $$"""{"ID":{{id}},"TTL":600}""");
    }

    [Fact]
    public async Task Metrics_show_the_usage_of_a_prefix_while_auth_is_off()
    {
        await using var node = new RunningNode();
        await node.StartAsync();
        await Wait.UntilAsync(async () =>
            (await node.PostAsync("/policies", """{"prefixBase64":"+wo=","maxBytes":9}""")).Status
                == HttpStatusCode.OK);
        await node.PostAsync("/v3/kv/put", """{"key":"+wo=","value":"YWJj"}""");

        var metrics = await node.Client.GetStringAsync("/metrics");

        Assert.Contains("""quorate_prefix_used_bytes{prefix="\\xfb\\x0a"} 5""", metrics);
    }

    [Fact]
    public async Task Slow_read_is_logged_with_its_range_and_its_caller()
    {
        await using var api = await ApiUnderTest.StartAsync();
        using var log = new TestLog();
        var monitor = new Services.RequestMonitor(
            api.Member, outages: null!, api.Services.Rejections, TimeSpan.Zero, TimeProvider.System,
            log.CreateLogger());
        var caller = new Caller(new Credentials(IPAddress.Loopback)) { User = "a\nb" };

        monitor.LogIfSlowRange(new("/a/"u8.ToArray(), "/a0"u8.ToArray()), caller, bytes: 7, TimeSpan.FromSeconds(1));

        Assert.Equal(
            "Slow request: read from \"/a/\" to \"/a0\" took 1000 ms: response of 7 bytes. "
            + "Caller: user \"a%0Ab\" at 127.0.0.1.",
            Assert.Single(log.Lines));
    }

    [Theory]
    [InlineData("limit=0")]
    [InlineData("limit=101")]
    [InlineData("by=size")]
    [InlineData("scope=all")]
    public async Task Top_rejects_invalid_parameters(string query)
    {
        await using var api = await ApiUnderTest.StartAsync();

        Assert.StartsWith($"{query.Split('=')[0]} must be", (await api.GetAsync($"/top?{query}")).Message);
    }
}

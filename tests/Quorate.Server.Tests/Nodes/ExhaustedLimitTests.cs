using System.Net;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Quorate.Server.Tests.Grpc;
using static Quorate.Server.Tests.Grpc.Http2Wire;

namespace Quorate.Server.Tests.Nodes;

/// <summary>A node that has reached a limit on memory or connections logs that, and can still be monitored.</summary>
/// <remarks>They run alone, because the node closes a rejected connection after five seconds of real time.</remarks>
[Collection(nameof(RunsAlone))]
public sealed class ExhaustedLimitTests : IAsyncLifetime
{
    private readonly List<Http2Wire> _wires = [];
    private readonly RunningNode _node = new() { Limits = new() { MemoryBudgetBytes = MemoryBudget.MinBytes } };

    private MemoryBudget Budget => _node.Server.Services.Memory;

    [Theory]
    [InlineData("requests", "does not fit in the memory budget", "--memory-budget-bytes")]
    [InlineData("connection memory", "connections hold", "--memory-budget-bytes")]
    [InlineData("connection count", "the limit of 1 is reached", "--max-connections")]
    public async Task Rejections_are_logged_once_and_monitoring_still_works(string limit, string cause, string flag)
    {
        await StartAsync(connectionsMax: limit == "connection count" ? 1 : 10_000);
        Budget.Add(limit == "requests" ? 2 * Budget.Limit : 0);
        Budget.Connections.AddState(10_000, limit == "connection memory" ? 4 * Budget.Limit : 0);

        Assert.Equal(HttpStatusCode.TooManyRequests, await GetAsync("/key/a", HttpVersion.Version20));
        Assert.Equal(HttpStatusCode.TooManyRequests, await GetAsync("/key/a", HttpVersion.Version20));

        foreach (var path in (string[])["/metrics", "/health?serializable=true", "/livez", "/readyz/serializable_read"])
        {
            Assert.Equal((path, HttpStatusCode.OK), (path, await GetAsync(path, HttpVersion.Version20)));
            Assert.Equal((path, HttpStatusCode.OK), (path, await GetAsync(path, HttpVersion.Version11)));
        }

        using var channel = GrpcChannel.ForAddress(_node.ClientUrl);
        await new Health.HealthClient(channel).CheckAsync(new HealthCheckRequest());
        var line = Assert.Single(_node.Log.Lines, static line => line.StartsWith("Rejected", StringComparison.Ordinal));
        Assert.Contains(cause, line, StringComparison.Ordinal);
        Assert.Contains(flag, line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Probe_is_served_while_rejected_connections_take_every_slot()
    {
        await StartAsync(connectionsMax: 1);
        var connections = _node.Server.Services.Connections;
        for (var count = 0; count < 1100; count++)
        {
            _wires.Add(await ConnectAsync(_node.ClientUrl));
        }

        await Wait.UntilAsync(() => connections.Rejections >= 1100);

        Assert.Equal(HttpStatusCode.OK, await GetAsync("/livez", HttpVersion.Version11));
    }

    [Fact]
    public async Task Unread_metrics_pages_beyond_the_budget_are_bounded()
    {
        await StartAsync(connectionsMax: 1000);
        Budget.Add(Budget.Limit);
        var stalled = new List<Http2Wire>();
        for (var count = 0; count < 32; count++)
        {
            stalled.Add(await ConnectAsync(_node.ClientUrl, window: 0));
            _wires.Add(stalled[^1]);
            await stalled[^1].RepeatAsync(PlainHeadersOf("GET", "/metrics"), [], times: 1);
            await stalled[^1].NextAsync(Headers);
        }

        Assert.Equal(HttpStatusCode.OK, await GetAsync("/metrics", HttpVersion.Version20));

        Assert.Equal(1, (await stalled[0].NextAsync(Reset)).Stream);
        Assert.DoesNotContain(Reset, await stalled[1].SettleAsync());
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _wires.ForEach(static wire => wire.Dispose());
        await _node.DisposeAsync();
    }

    // Starts the node, and opens one connection.
    private async Task StartAsync(int connectionsMax)
    {
        _node.ConnectionsMax = connectionsMax;

        // On a busy machine, a rejected connection could otherwise be closed before it has sent its request.
        _node.Limits = _node.Limits with { RejectedConnectionLifetime = Timeout.InfiniteTimeSpan };
        await _node.StartAsync();
        await _node.Log.AwaitAsync("ready to serve client requests");
        _wires.Add(await ConnectAsync(_node.ClientUrl));
        await _wires[0].SettleAsync();
    }

    private async Task<HttpStatusCode> GetAsync(string path, Version version)
    {
        using var http = new HttpClient
        {
            DefaultRequestVersion = version,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using var response = await http.GetAsync(_node.ClientUrl + path);
        return response.StatusCode;
    }
}

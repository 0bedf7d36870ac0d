using System.Net;
using System.Net.Sockets;
using Grpc.Health.V1;
using Grpc.HealthCheck;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ServiceDiscovery;
using Quorate.Client;
using Quorate.Extensions.Tests.Integrations;
using Quorate.Testing;

namespace Quorate.Extensions.Tests.Discovery;

public sealed class ResolutionTests(OneNode node) : IClassFixture<OneNode>
{
    private readonly string _name = $"s{Guid.NewGuid():N}";

    private string Keys => $"services/{_name}/";

    [Fact]
    public async Task Requests_are_spread_over_the_instances_that_are_registered_now()
    {
        await using var first = await WebService.StartAsync(node.Client, _name);
        await node.UntilCountAsync(Keys, 1);
        await using var caller = await StartCallerAsync(node.Client);
        var http = caller.Get<HttpClient>();
        Assert.Equal(first.Address, await http.GetStringAsync($"http://{_name}"));

        await using var second = await WebService.StartAsync(node.Client, _name);
        await Wait.UntilAsync(async () => await http.GetStringAsync($"https+http://{_name}") == second.Address);
        await first.App.StopAsync();

        await UntilResolvedAsync(caller, $"http://{_name}", $"http://{second.Address}/");
    }

    [Fact]
    public async Task A_grpc_client_reaches_a_named_endpoint()
    {
        await using var service = await WebService.StartAsync(node.Client, $"_grpc.{_name}", isGrpc: true);
        service.App.Services.GetRequiredService<HealthServiceImpl>()
            .SetStatus("", HealthCheckResponse.Types.ServingStatus.Serving);
        await node.UntilCountAsync($"services/_grpc.{_name}/", 1);
        await using var caller = await StartCallerAsync(node.Client, services => services
            .AddGrpcClient<Health.HealthClient>(options => options.Address = new($"http://_grpc.{_name}")));

        var response = await caller.Get<Health.HealthClient>().CheckAsync(new());

        Assert.Equal(HealthCheckResponse.Types.ServingStatus.Serving, response.Status);
    }

    [Fact]
    public async Task Registrations_of_go_services_are_found_and_invalid_ones_are_logged_once()
    {
        string[] values =
        [
            """{"Op":0,"Addr":"192.0.2.1:1","Metadata":null}""", """{"addr":"[2001:db8::1]:2","Metadata":{"a":1}}""",
            """{"Addr":"192.0.2.1:1"}""", """{"Addr":"tls.example.com:3","Metadata":"https"}""",
            "", "[]", """{"Addr":5}""", """{"Addr":"no-port"}""", """{"Addr":"user@host:1/path"}""",
        ];
        foreach (var (index, value) in values.Index())
        {
            await node.Client.Kv.PutAsync($"Go/{_name}/{index}", value);
        }

        await node.Client.Kv.PutAsync($"Go/{_name}-other/0", """{"Addr":"192.0.2.9:9"}""");
        var log = new TestLog();
        await using var caller = await StartCallerAsync(node.Client, services => services
            .AddSingleton<ILoggerProvider>(log)
            .AddQuorateServiceEndpointProvider(options => options.Targets["orders"] = $"Go/{_name}"));

        Assert.Equal(["http://192.0.2.1:1/", "http://[2001:db8::1]:2/"], await ResolveAsync(caller, "http://orders"));
        Assert.Contains("https://tls.example.com:3/", await ResolveAsync(caller, "https+http://orders"));
        Assert.Equal(5, WarningsOf(log).Count(static line => line.StartsWith("Ignoring the key")));
    }

    [Fact]
    public async Task Configuration_overrides_a_service_and_an_unknown_name_is_left_to_dns()
    {
        await node.Client.Kv.PutAsync($"{Keys}1", """{"Addr":"192.0.2.1:1"}""");
        await using var caller = await StartCallerAsync(node.Client);
        caller.Get<IConfiguration>()[$"Services:{_name}:http"] = "http://192.0.2.2:2";

        Assert.Equal(["http://192.0.2.2:2/"], await ResolveAsync(caller, $"http://{_name}"));
        Assert.Contains("example.com", Assert.Single(await ResolveAsync(caller, "https://example.com")));
    }

    [Fact]
    public async Task A_caller_starts_during_an_outage_and_keeps_all_services_during_the_next()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        await cluster.Client.Kv.PutAsync("services/a/1", """{"Addr":"192.0.2.1:1"}""");
        await cluster.Client.Kv.PutAsync("services/b/1", """{"Addr":"192.0.2.2:2"}""");
        await cluster.Nodes[0].StopAsync();
        var log = new TestLog();
        await using var caller = await StartCallerAsync(
            cluster.CreateClient(new() { LeaderTimeout = TimeSpan.Zero }), s => s.AddSingleton<ILoggerProvider>(log));
        Assert.DoesNotContain("http://192.0.2.1:1/", await ResolveAsync(caller, "http://a"));

        await cluster.Nodes[0].StartAsync();
        await UntilResolvedAsync(caller, "http://a", "http://192.0.2.1:1/");
        log.Clear();
        await cluster.Nodes[0].KillAsync();
        await log.AwaitAsync("Using the last known endpoints");

        Assert.Equal(["http://192.0.2.2:2/"], await ResolveAsync(caller, "http://b"));
    }

    [Fact]
    public async Task A_post_fails_over_from_a_crashed_instance_that_is_still_registered()
    {
        await using var alive = await WebService.StartAsync(node.Client, _name);
        await using var crashed = await WebService.StartAsync(node.Client, _name);
        await node.UntilCountAsync(Keys, 2);
        await crashed.App.Services.GetRequiredService<IServer>().StopAsync(new CancellationToken(canceled: true));
        await using var caller = await StartCallerAsync(node.Client);

        for (var request = 0; request < 4; request++)
        {
            using var response = await caller.Get<HttpClient>().PostAsync($"http://{_name}", new StringContent("x"));
            Assert.Equal(alive.Address, await response.Content.ReadAsStringAsync());
        }
    }

    [Fact]
    public async Task A_request_that_may_have_been_handled_is_not_resent_but_its_instance_is_avoided()
    {
        var requests = 0;
        await using var healthy = await WebService.StartAsync(node.Client, _name);
        await using var broken = await WebService.StartAsync(node.Client, _name, services => services
            .AddSingleton<IStartupFilter>(new Aborting(() => requests++)));
        await node.UntilCountAsync(Keys, 2);
        await using var caller = await StartCallerAsync(node.Client);
        var http = caller.Get<HttpClient>();

        await Assert.ThrowsAsync<HttpRequestException>(async () =>
        {
            await http.PostAsync($"http://{_name}", new StringContent("x"));
            await http.PostAsync($"http://{_name}", new StringContent("x"));
        });
        var responses = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => http.GetStringAsync($"http://{_name}")));

        Assert.All(responses, address => Assert.Equal(healthy.Address, address));
        Assert.Equal(1, requests);
    }

    [Theory]
    [InlineData("http", false)]
    [InlineData("https+http", false)]
    [InlineData("http", true)]
    public async Task An_instance_that_just_lost_its_registration_is_the_last_resort(string scheme, bool deadOneStays)
    {
        await using var service = await WebService.StartAsync(node.Client, $"{_name}-other");
        await node.Client.Kv.PutAsync($"{Keys}alive", $$"""{"Addr":"{{service.Address}}","Metadata":"http"}""");
        await node.Client.Kv.PutAsync($"{Keys}dead", """{"Addr":"dead.invalid:1","Metadata":"http"}""");
        var (log, clock) = (new TestLog(), new FakeTimeProvider());
        await using var caller = await StartCallerAsync(node.Client, services => services
            .AddSingleton<ILoggerProvider>(log)
            .AddSingleton<TimeProvider>(clock)
            .ConfigureHttpClientDefaults(static http => http.UseSocketsHttpHandler(static (handler, _) =>
                handler.ConnectCallback = ConnectWithoutDnsAsync)));
        Assert.Equal(2, (await ResolveAsync(caller, $"http://{_name}")).Length);

        await node.Client.Kv.DeleteAsync($"{Keys}alive");
        await UntilResolvedAsync(caller, $"http://{_name}", "http://dead.invalid:1/");
        if (!deadOneStays)
        {
            await node.Client.Kv.DeleteAsync($"{Keys}dead");
            await Wait.UntilAsync(async () => (await ResolveAsync(caller, $"http://{_name}"))[0].Contains(_name));
        }

        var http = caller.Get<HttpClient>();
        Assert.Equal(service.Address, await http.GetStringAsync($"{scheme}://{_name}"));
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetStringAsync($"https://{_name}"));

        // Unlike Advance, this does not fire the timer that evicts idle resolvers.
        clock.AdjustTime(clock.Start.AddSeconds(59));
        Assert.Equal(service.Address, await http.GetStringAsync($"{scheme}://{_name}"));
        Assert.Single(WarningsOf(log), line => line.StartsWith("No registered") && line.Contains(service.Address));

        clock.AdjustTime(clock.Start.AddSeconds(60));
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetStringAsync($"{scheme}://{_name}"));
    }

    private static async ValueTask<Stream> ConnectWithoutDnsAsync(
        SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var address = IPAddress.TryParse(context.DnsEndPoint.Host, out var parsed)
            ? parsed
            : throw new SocketException((int)SocketError.HostNotFound);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(address, context.DnsEndPoint.Port, cancellationToken);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private static Task<App> StartCallerAsync(IQuorateClient client, Action<IServiceCollection>? add = null) =>
        App.StartAsync(client, services =>
        {
            services.AddQuorateServiceEndpointProvider().ConfigureHttpClientDefaults(static http => http
                .AddServiceDiscovery().UseSocketsHttpHandler(static (handler, _) => handler.UseProxy = false));
            add?.Invoke(services);
        });

    private static async Task<string[]> ResolveAsync(App caller, string url) =>
    [
        .. (await caller.Get<ServiceEndpointResolver>().GetEndpointsAsync(url, default)).Endpoints
            .Select(static endpoint => $"{endpoint.EndPoint}"),
    ];

    private static IEnumerable<string> WarningsOf(TestLog log) =>
        log.Records.Where(static one => one.Level == LogLevel.Warning).Select(static one => one.Message);

    private static Task UntilResolvedAsync(App caller, string url, string expected) =>
        Wait.UntilAsync(async () => (await ResolveAsync(caller, url)).SequenceEqual([expected]));

    private sealed class Aborting(Action onRequest) : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => app.Run(context =>
        {
            onRequest();
            context.Abort();
            return Task.CompletedTask;
        });
    }
}

using System.Net;
using Grpc.Health.V1;
using Grpc.HealthCheck;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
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
        await using var caller = await Caller.StartAsync(node.Client);
        var http = caller.Get<HttpClient>();
        Assert.Equal(first.Address, await http.GetStringAsync($"http://{_name}"));

        await using var second = await WebService.StartAsync(node.Client, _name);
        await Wait.UntilAsync(async () => await http.GetStringAsync($"https+http://{_name}") == second.Address);
        await first.App.StopAsync();

        await UntilResolvedAsync(caller, $"http://{_name}", $"http://{second.Address}/");
    }

    [Fact]
    public async Task A_rolling_replacement_loses_no_post_of_a_caller_that_does_not_retry()
    {
        await using var old = await WebService.StartAsync(
            node.Client, _name, configure: static options => options.DrainDelay = 2 * Wait.Limit);
        await node.UntilCountAsync(Keys, 1);
        await using var caller = await Caller.StartAsync(node.Client);
        using var drained = new CancellationTokenSource();
        List<string?> responses = [await PostAsync()];

        await using var next = await WebService.StartAsync(node.Client, _name);
        await PostUntilAsync(() => Task.FromResult(responses[^1] == next.Address));
        var stopping = old.App.StopAsync(drained.Token);
        await PostUntilAsync(async () => (await caller.ResolveAsync($"http://{_name}")).Length == 1);
        await caller.CatchUpAsync();
        await drained.CancelAsync();
        await stopping;
        responses.AddRange(await Task.WhenAll(PostAsync(), PostAsync()));

        Assert.DoesNotContain(null, responses);

        Task<string?> PostAsync() => caller.TrySendAsync(HttpMethod.Post, $"http://{_name}");

        Task PostUntilAsync(Func<Task<bool>> holds) => Wait.UntilAsync(async () =>
        {
            responses.Add(await PostAsync());
            return await holds();
        });
    }

    [Fact]
    public async Task A_grpc_client_reaches_a_named_endpoint()
    {
        await using var service = await WebService.StartAsync(node.Client, $"_grpc.{_name}", isGrpc: true);
        service.App.Services.GetRequiredService<HealthServiceImpl>()
            .SetStatus("", HealthCheckResponse.Types.ServingStatus.Serving);
        await node.UntilCountAsync($"services/_grpc.{_name}/", 1);
        await using var caller = await Caller.StartAsync(node.Client, services => services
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
        await using var caller = await Caller.StartAsync(node.Client, services => services
            .AddSingleton<ILoggerProvider>(log)
            .AddQuorateServiceEndpointProvider(options => options.Targets["orders"] = $"Go/{_name}"));

        Assert.Equal(["http://192.0.2.1:1/", "http://[2001:db8::1]:2/"], await caller.ResolveAsync("http://orders"));
        Assert.Contains("https://tls.example.com:3/", await caller.ResolveAsync("https+http://orders"));
        Assert.Equal(5, WarningsOf(log).Count(static line => line.StartsWith("Ignoring the key")));
    }

    [Fact]
    public async Task Configuration_overrides_a_service_and_an_unknown_name_is_left_to_dns()
    {
        await node.Client.Kv.PutAsync($"{Keys}1", """{"Addr":"192.0.2.1:1"}""");
        await using var caller = await Caller.StartAsync(node.Client);
        caller.Get<IConfiguration>()[$"Services:{_name}:http"] = "http://192.0.2.2:2";

        Assert.Equal(["http://192.0.2.2:2/"], await caller.ResolveAsync($"http://{_name}"));
        Assert.Contains("example.com", Assert.Single(await caller.ResolveAsync("https://example.com")));
    }

    [Fact]
    public async Task A_caller_starts_during_an_outage_and_keeps_all_services_during_the_next()
    {
        using var fatalErrors = new FatalErrorCheck();
        await using var cluster = await TestCluster.StartAsync(1, fatalErrors.Options);
        await cluster.Client.Kv.PutAsync("services/a/1", """{"Addr":"192.0.2.1:1"}""");
        await cluster.Client.Kv.PutAsync("services/b/1", """{"Addr":"192.0.2.2:2"}""");
        await cluster.Nodes[0].StopAsync();
        var log = new TestLog();
        await using var caller = await Caller.StartAsync(
            cluster.CreateClient(new() { LeaderTimeout = TimeSpan.Zero }), s => s.AddSingleton<ILoggerProvider>(log));
        Assert.DoesNotContain("http://192.0.2.1:1/", await caller.ResolveAsync("http://a"));

        await cluster.Nodes[0].StartAsync();
        await UntilResolvedAsync(caller, "http://a", "http://192.0.2.1:1/");
        log.Clear();
        await cluster.Nodes[0].KillAsync();
        await log.AwaitAsync("Using the last known endpoints");

        Assert.Equal(["http://192.0.2.2:2/"], await caller.ResolveAsync("http://b"));
    }

    [Fact]
    public async Task A_caller_that_starts_without_a_quorum_uses_the_registrations_that_a_member_has()
    {
        using var fatalErrors = new FatalErrorCheck();
        await using var cluster = await TestCluster.StartAsync(2, fatalErrors.Options);
        var client = cluster.Nodes[1].CreateClient();
        await client.Kv.PutAsync("services/a/1", """{"Addr":"192.0.2.1:1"}""");
        await client.Kv.GetAsync("services/a/1");
        await cluster.Nodes[0].KillAsync();

        await using var caller = await Caller.StartAsync(client);

        Assert.Equal(["http://192.0.2.1:1/"], await caller.ResolveAsync("http://a"));
        await cluster.Nodes[0].StartAsync();
        await client.Kv.PutAsync("services/a/1", """{"Addr":"192.0.2.2:2"}""");
        await UntilResolvedAsync(caller, "http://a", "http://192.0.2.2:2/");
    }

    [Theory]
    [InlineData("https://login.example.com")]
    [InlineData("http://identity:8080")]
    [InlineData("http://[::1]:8080")]
    public async Task Other_hosts_do_not_depend_on_the_first_read(string url)
    {
        var login = new TaskCompletionSource<ClientCredentials>();
        var client = node.Cluster.CreateClient(new()
        {
            Credentials = ClientCredentials.FromCallback(token => new(login.Task.WaitAsync(token))),
            CallTimeout = TimeSpan.FromHours(1),
            LeaderTimeout = TimeSpan.FromHours(1),
        });
        var log = new TestLog();
        await using var caller = await Caller.StartAsync(client, s => s.AddSingleton<ILoggerProvider>(log));
        using var limit = new CancellationTokenSource(Wait.Limit);

        Assert.Single(await caller.ResolveAsync(url, limit.Token));
        Assert.Empty(WarningsOf(log));
    }

    [Theory]
    [InlineData(".eu", "")]
    [InlineData("", ":8080")]
    public async Task The_first_request_to_a_name_with_a_dot_or_a_port_finds_its_service(string domain, string port)
    {
        await node.Client.Kv.PutAsync($"services/{_name}{domain}/1", """{"Addr":"192.0.2.1:1"}""");
        var login = new TaskCompletionSource<ClientCredentials>(TaskCreationOptions.RunContinuationsAsynchronously);
        var client = node.Cluster.CreateClient(new()
        {
            Credentials = ClientCredentials.FromCallback(token => new(login.Task.WaitAsync(token))),
            CallTimeout = TimeSpan.FromHours(1),
            LeaderTimeout = TimeSpan.FromHours(1),
        });
        await using var caller = await Caller.StartAsync(client, static services =>
            services.AddQuorateServiceEndpointProvider(static one => one.FirstReadTimeout = TimeSpan.FromHours(1)));

        var resolving = caller.ResolveAsync($"http://{_name}{domain}{port}");
        await caller.ResolveAsync("http://127.0.0.1:8080").WaitAsync(Wait.Limit);
        login.SetResult(ClientCredentials.FromPassword("app", "unused"));

        Assert.Equal(["http://192.0.2.1:1/"], await resolving.WaitAsync(Wait.Limit));
    }

    [Fact]
    public async Task A_certificate_for_the_name_of_the_service_is_accepted_with_host_name_metadata()
    {
        using var authority = new TestCertificates();
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(
            IPAddress.Loopback, 0, one => one.UseHttps(authority.Node("orders", _name).Certificate)));
        builder.Services.AddSingleton<IQuorateClient>(node.Client)
            .AddQuorateRegistration(_name, static options => options.DrainDelay = TimeSpan.Zero);
        await using var service = builder.Build();
        service.Run(static context => context.Response.WriteAsync(context.Request.Host.Host));
        await service.StartAsync();
        await node.UntilCountAsync(Keys, 1);

        await using var caller = await Caller.StartAsync(node.Client, services => services
            .AddQuorateServiceEndpointProvider(static options => options.ShouldApplyHostNameMetadata = _ => true)
            .AddHttpClient("").UseSocketsHttpHandler((handler, _) =>
                handler.SslOptions.CertificateChainPolicy = authority.ClientOptions().CertificateChainPolicy));

        Assert.Equal(_name, await caller.Get<HttpClient>().GetStringAsync($"https://{_name}"));
    }

    private static IEnumerable<string> WarningsOf(TestLog log) =>
        log.Records.Where(static one => one.Level == LogLevel.Warning).Select(static one => one.Message);

    private static Task UntilResolvedAsync(App caller, string url, string expected) =>
        Wait.UntilAsync(async () => (await caller.ResolveAsync(url)).SequenceEqual([expected]));
}

using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quorate.Client;
using Quorate.Extensions.Tests.Integrations;
using Quorate.ServiceDiscovery;
using Quorate.Testing;

namespace Quorate.Extensions.Tests.Discovery;

/// <summary>The first read waits for a credentials callback, which calls a service that is also registered.</summary>
public sealed class LoginTests(OneNode node) : IClassFixture<OneNode>
{
    private static readonly TimeSpan Never = TimeSpan.FromHours(1);

    private readonly string _identity = $"identity{Guid.NewGuid():N}";

    [Theory]
    [InlineData("http://NAME", "application")]
    [InlineData("http://NAME:80", "application")]
    [InlineData("http://NAME:8080", "application")]
    [InlineData("http://NAME", "provider")]
    public async Task Only_the_request_of_the_callback_skips_the_first_read(string pattern, string logsInFirst)
    {
        var (url, dnsPort) = (pattern.Replace("NAME", _identity), Ports.Take());
        await using var fleet = new Fleet(node.Client);
        var registered = await fleet.StartAsync(Ports.Take(), _identity);
        var inDns = await fleet.StartAsync(dnsPort, $"other{_identity}");
        var (started, called, seen) = (new TaskCompletionSource<App>(), new TaskCompletionSource(), new Observer());
        string? responder = null;
        var credentials = ClientCredentials.FromCallback(async _ =>
        {
            called.TrySetResult();
            var response = await (await started.Task).TryGetAsync(url);
            responder ??= response;
            return ClientCredentials.FromPassword("app", "unused");
        });
        var client = logsInFirst == "application" ? null
            : node.Cluster.CreateClient(new() { Credentials = credentials, CallTimeout = Never });
        await using var caller = await Caller.StartAsync(client, services =>
        {
            Caller.UseDns(services, (host, port) => host == _identity ? dnsPort : port);
            services.AddHttpClient("").AddHttpMessageHandler(() => seen);
            services.AddQuorateServiceEndpointProvider(static options => options.FirstReadTimeout = Never);
            if (client is null)
            {
                services.AddQuorateClient(settings => (settings.Endpoints, settings.Credentials, settings.CallTimeout) =
                    (node.Cluster.Endpoints, credentials, Never));

                // This runs before the provider starts to read.
                services.AddOptions<ServiceEndpointProviderOptions>().Configure<IQuorateClient>((options, one) =>
                {
                    _ = one.Kv.GetAsync("setting");
                    Assert.True(SpinWait.SpinUntil(() => called.Task.IsCompleted, Wait.Limit));
                });
            }
        });

        var (resolving, sending) = (caller.ResolveAsync(url), caller.TryGetAsync(url));
        started.SetResult(caller);

        Assert.Equal(registered.Address, await sending.WaitAsync(Wait.Limit));
        Assert.Equal([$"http://{registered.Address}/"], await resolving);
        Assert.Equal(inDns.Address, responder);
        Assert.False(seen.HasUser);
    }

    [Fact]
    public async Task Configuration_applies_to_the_request_of_the_callback()
    {
        await using var identity = await WebService.StartAsync(node.Client, $"other{_identity}");
        var responder = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);

        await using var caller = await Caller.StartAsync(client: null, services => services.AddQuorateClient(
            (provider, settings) =>
            {
                provider.GetRequiredService<IConfiguration>()[$"Services:{_identity}:http"] = identity.Address;
                settings.Endpoints = node.Cluster.Endpoints;
                settings.Credentials = ClientCredentials.FromCallback(async token =>
                {
                    var http = provider.GetRequiredService<HttpClient>();
                    responder.TrySetResult(await http.GetStringAsync($"http://{_identity}", token));
                    return ClientCredentials.FromPassword("app", "unused");
                });
            }));

        Assert.Equal(identity.Address, await responder.Task.WaitAsync(Wait.Limit));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_callback_prefers_dns_only_while_the_registrations_cannot_be_read(bool isInDns)
    {
        var (url, dnsPort, log) = ($"http://{_identity}", Ports.Take(), new TestLog());
        await using var fleet = new Fleet(node.Client);
        var registered = await fleet.StartAsync(Ports.Take(), $"first{_identity}");
        var inDns = await fleet.StartAsync(dnsPort, $"second{_identity}");
        using var fatalErrors = new FatalErrorCheck();
        await using var cluster = await TestCluster.StartAsync(1, fatalErrors.Options);
        await cluster.Client.Kv.PutAsync($"services/{_identity}/1", $$"""{"Addr":"{{registered.Address}}"}""");
        string? responder = null;
        await using var caller = await Caller.StartAsync(
            cluster.CreateClient(new() { LeaderTimeout = TimeSpan.Zero }), services =>
            {
                Caller.UseDns(services, (host, port) => host != _identity ? port : isInDns ? dnsPort : null);
                services.AddSingleton<ILoggerProvider>(log);
                SetCallback(services, async http => responder = await http.GetStringAsync(url));
            });
        await caller.CatchUpAsync();

        await LogInAsync(caller);
        var whileUpToDate = responder;
        log.Clear();
        await cluster.Nodes[0].KillAsync();
        await log.AwaitAsync("Using the last known endpoints");
        await LogInAsync(caller);

        Assert.Equal(registered.Address, whileUpToDate);
        Assert.Equal(isInDns ? inDns.Address : registered.Address, responder);
        Assert.Equal(registered.Address, await caller.TryGetAsync(url));
    }

    [Fact]
    public async Task A_task_that_outlives_the_callback_waits_for_the_first_read()
    {
        await using var identity = await WebService.StartAsync(node.Client, _identity);
        await node.UntilCountAsync($"services/{_identity}/", 1);
        var (returned, mayRead) = (new TaskCompletionSource(), new TaskCompletionSource<ClientCredentials>());
        var client = node.Cluster.CreateClient(new()
        {
            Credentials = ClientCredentials.FromCallback(token => new(mayRead.Task.WaitAsync(token))),
            CallTimeout = Never,
        });
        var sent = new TaskCompletionSource<Task<string>>();
        await using var caller = await Caller.StartAsync(
            client, services => SetCallback(services, http => Task.FromResult(SendLaterAsync(http))));

        await LogInAsync(caller);
        returned.SetResult();
        var sending = await sent.Task;
        mayRead.SetResult(ClientCredentials.FromPassword("app", "unused"));

        Assert.Equal(identity.Address, await sending.WaitAsync(Wait.Limit));

        async Task SendLaterAsync(HttpClient http)
        {
            await returned.Task;
            sent.SetResult(http.GetStringAsync($"http://{_identity}"));
        }
    }

    private static void SetCallback(IServiceCollection services, Func<HttpClient, Task> call) => services
        .AddOptions<QuorateClientSettings>().Configure<IServiceProvider>((settings, provider) =>
            settings.Credentials = ClientCredentials.FromCallback(async _ =>
            {
                await call(provider.GetRequiredService<HttpClient>());
                return ClientCredentials.FromPassword("app", "unused");
            }));

    // A new client runs the callback of SetCallback once, whatever the state of the provider's client.
    private async Task LogInAsync(App caller)
    {
        var credentials = caller.Get<IOptions<QuorateClientSettings>>().Value.Credentials;
        await node.Cluster.CreateClient(new() { Credentials = credentials, CallTimeout = Never }).Kv.GetAsync("key");
    }

    private sealed class Observer : DelegatingHandler
    {
        public bool HasUser { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri!.UserInfo != "")
            {
                HasUser = true;
            }

            return base.SendAsync(request, cancellationToken);
        }
    }
}

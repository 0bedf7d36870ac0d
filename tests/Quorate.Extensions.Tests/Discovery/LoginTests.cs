using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Quorate.Client;
using Quorate.Extensions.Tests.Integrations;
using Quorate.ServiceDiscovery;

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

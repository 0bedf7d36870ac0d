using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http.Resilience;
using Quorate.Client;
using Quorate.Extensions.Tests.Integrations;

namespace Quorate.Extensions.Tests.Discovery;

/// <summary>A request reaches the service that it names, whichever handler or address form is involved.</summary>
public sealed class WrongServiceTests(OneNode node) : IClassFixture<OneNode>
{
    private readonly string _orders = $"orders{Guid.NewGuid():N}";
    private readonly string _users = $"users{Guid.NewGuid():N}";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_request_that_a_handler_redirects_goes_to_the_new_service(bool isBeforeDiscovery)
    {
        await using var fleet = new Fleet(node.Client);
        await fleet.StartAsync(Ports.Take(), _orders);
        var users = await fleet.StartAsync(Ports.Take(), _users);
        var target = new Uri($"http://{(isBeforeDiscovery ? _users : users.Address)}");
        await using var caller = await Caller.StartAsync(node.Client, services => services.AddHttpClient("")
            .ConfigureAdditionalHttpMessageHandlers((handlers, _) =>
                handlers.Insert(isBeforeDiscovery ? 0 : handlers.Count, new Redirector(target))));
        await caller.CatchUpAsync();

        await caller.TrySendAsync(HttpMethod.Post, $"http://{_orders}");

        Assert.Equal([_orders, _users], fleet.Runs.Select(static run => run.Service));
    }

    [Fact]
    public async Task A_hedged_request_goes_to_the_service_of_the_next_group()
    {
        await using var fleet = new Fleet(node.Client);
        await (await fleet.StartAsync(Ports.Take(), _orders)).CrashAsync();
        var users = await fleet.StartAsync(Ports.Take(), _users);
        await using var caller = await App.StartAsync(node.Client, services =>
        {
            var http = services.AddQuorateServiceEndpointProvider().AddHttpClient("")
                .UseSocketsHttpHandler(static (handler, _) =>
                    (handler.UseProxy, handler.ConnectCallback) = (false, Caller.ConnectAsync));
            http.AddStandardHedgingHandler(routing => routing.ConfigureOrderedGroups(options => options.Groups =
            [
                new() { Endpoints = [new() { Uri = new($"http://{_orders}") }] },
                new() { Endpoints = [new() { Uri = new($"http://{_users}") }] },
            ]));
            http.AddServiceDiscovery();
        });
        await caller.CatchUpAsync();

        Assert.Equal(users.Address, await caller.TryGetAsync($"http://{_orders}"));
    }

    [Theory]
    [InlineData("localhost", "127.0.0.1", true)]
    [InlineData("127.0.0.1", "localhost", true)]
    [InlineData("localhost", "[::1]", true)]
    [InlineData("127.0.0.1", "[::1]", false)]
    [InlineData("127.0.0.1", "127.0.0.2", false)]
    [InlineData("localhost", "127.0.0.2", false)]
    public async Task A_loopback_address_is_lost_only_to_a_service_that_binds_it(string old, string next, bool isLost)
    {
        var port = Ports.Take();
        await using var caller = await Caller.StartAsync(node.Client);

        await RegisterAsync(_orders, $"{old}:{port}");
        await RegisterAsync(_users, $"{next}:{port}");
        await caller.CatchUpAsync();

        Assert.Equal(!isLost, (await caller.ResolveAsync($"http://{_orders}")).Contains($"http://{old}:{port}/"));
        Assert.Equal([$"http://{next}:{port}/"], await caller.ResolveAsync($"http://{_users}"));
    }

    private Task RegisterAsync(string name, string address) => node.Client.Kv.PutAsync(
        $"services/{name}/{address}", $$"""{"Addr":"{{address}}","Metadata":"http","Owner":"{{name}}"}""",
        new PutOptions { TimeToLive = TimeSpan.FromHours(1) });

    private sealed class Redirector(Uri target) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            (await base.SendAsync(request, cancellationToken)).Dispose();
            request.RequestUri = target;
            return await base.SendAsync(request, cancellationToken);
        }
    }
}

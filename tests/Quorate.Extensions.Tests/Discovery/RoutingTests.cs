using System.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Quorate.Client;
using Quorate.Extensions.Tests.Integrations;
using Quorate.ServiceDiscovery;

namespace Quorate.Extensions.Tests.Discovery;

/// <summary>A request goes to the right service, once. The caller's clock moves only when a test moves it.</summary>
public sealed class RoutingTests(OneNode node) : IClassFixture<OneNode>, IAsyncLifetime
{
    private readonly string _orders = $"orders{Guid.NewGuid():N}";
    private readonly string _users = $"users{Guid.NewGuid():N}";
    private readonly Fleet _fleet = new(node.Client);
    private readonly FakeTimeProvider _clock = new();
    private readonly TestLog _log = new();
    private readonly int _port = Ports.Take();
    private App _caller = null!;

    public async Task InitializeAsync() => _caller = await StartCallerAsync();

    public async Task DisposeAsync()
    {
        await _caller.DisposeAsync();
        await _fleet.DisposeAsync();
    }

    [Theory]
    [InlineData("leaves")]
    [InlineData("crashes")]
    [InlineData("expires")]
    public async Task No_request_goes_to_an_address_that_another_service_has_registered(string how)
    {
        var orders = await _fleet.StartAsync(_port, _orders);
        await _caller.CatchUpAsync();
        Assert.Equal(orders.Address, await _caller.TryGetAsync($"http://{_orders}"));
        await (how == "leaves" ? orders.App.StopAsync() : orders.CrashAsync());
        await (how == "expires" ? ExpireAsync($"services/{_orders}/{orders.Address}") : Task.CompletedTask);

        await _fleet.StartAsync(_port, _users);
        await _caller.CatchUpAsync();

        Assert.Null(await _caller.TrySendAsync(HttpMethod.Delete, $"http://{_orders}/items/7"));
        Assert.DoesNotContain(_fleet.Runs, run => run.Service == _users);
        Assert.Equal(orders.Address, await _caller.TryGetAsync($"http://{_users}"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task No_request_goes_to_an_instance_that_was_removed_on_purpose(bool isRevoked)
    {
        var orders = await _fleet.StartAsync(_port, _orders);
        await _caller.CatchUpAsync();
        var stored = (await node.Client.Kv.GetAsync($"services/{_orders}/{orders.Address}")).First!;

        await (isRevoked ? (Task)node.Client.Lease.RevokeAsync(stored.Lease) : node.Client.Kv.DeleteAsync(stored.Key));
        await _caller.CatchUpAsync();

        Assert.Null(await _caller.TryGetAsync($"http://{_orders}"));
    }

    [FactNeeding(Needs.Linux)]
    public async Task A_read_fails_over_if_its_instance_exits_just_after_the_connection_was_made()
    {
        await _fleet.StartAsync(_port, _orders);
        await _fleet.StartAsync(Ports.Take(), _orders);
        var connections = 0;
        await using var caller = await StartCallerAsync(services => services.AddHttpClient("")
            .UseSocketsHttpHandler((handler, _) => handler.ConnectCallback = (to, token) =>
                connections++ == 0 ? Caller.ConnectAndResetAsync() : Caller.ConnectAsync(to, token)));
        await caller.CatchUpAsync();

        Assert.NotNull(await caller.TryGetAsync($"http://{_orders}"));
        Assert.Equal(2, connections);
    }

    [Fact]
    public async Task A_request_that_was_resolved_before_its_instance_left_does_not_reach_the_next_service()
    {
        var orders = await _fleet.StartAsync(_port, _orders);
        var gate = new Gate();
        await using var caller = await StartCallerAsync(
            services => services.AddHttpClient("").AddHttpMessageHandler(() => gate));
        await caller.CatchUpAsync();
        var sending = caller.TryGetAsync($"http://{_orders}");
        await gate.Reached.Task;

        await orders.App.StopAsync();
        await _fleet.StartAsync(_port, _users);
        await caller.CatchUpAsync();
        gate.Opened.SetResult();

        Assert.Null(await sending);
    }

    [Fact]
    public async Task One_application_serves_two_names_at_one_address()
    {
        var both = await _fleet.StartAsync(_port, _orders, _users);
        await _caller.CatchUpAsync();

        Assert.Equal(both.Address, await _caller.TryGetAsync($"http://{_orders}"));
        Assert.Equal(both.Address, await _caller.TryGetAsync($"http://{_users}"));
    }

    [Fact]
    public async Task Services_that_set_their_addresses_to_one_gateway_all_stay_registered()
    {
        var gateway = await _fleet.StartAsync(_port, $"gateway{_orders}");
        await using var orders = await StartBehindAsync(gateway, _orders, Share);
        await using var users = await StartBehindAsync(gateway, _users, Share);
        await _caller.CatchUpAsync();

        foreach (var name in (string[])[_orders, _users, $"gateway{_orders}"])
        {
            Assert.Equal(gateway.Address, await _caller.TryGetAsync($"http://{name}"));
        }
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task A_mapped_port_is_lost_to_the_next_service_unless_either_shares_it(bool byOld, bool byNew)
    {
        var mapped = await _fleet.StartAsync(_port, $"mapped{_orders}");
        await using var orders = await StartBehindAsync(mapped, _orders, byOld ? Share : null);
        await using var users = await StartBehindAsync(mapped, _users, byNew ? Share : null);
        await _caller.CatchUpAsync();

        var response = await _caller.TrySendAsync(HttpMethod.Delete, $"http://{_orders}/items/7");

        Assert.Equal(byOld || byNew ? mapped.Address : null, response);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_own_dns_name_of_a_service_outlasts_its_registration_unless_another_has_it(bool isTaken)
    {
        var server = await _fleet.StartAsync(_port, _users);
        var value = $$"""{"Addr":"{{_orders}}:80","Metadata":"http"}""";
        await node.Client.Kv.PutAsync($"services/{_orders}/1", value);
        await using var caller = await StartCallerAsync(services => Caller.UseDns(services, (_, _) => _port));
        await caller.CatchUpAsync();
        Assert.Equal(server.Address, await caller.TryGetAsync($"http://{_orders}"));

        await node.Client.Kv.DeleteAsync($"services/{_orders}/1");
        await (isTaken ? node.Client.Kv.PutAsync($"services/{_users}/1", value) : Task.CompletedTask);
        await caller.CatchUpAsync();

        Assert.Equal(isTaken ? null : server.Address, await caller.TryGetAsync($"http://{_orders}"));
    }

    [Fact]
    public async Task A_hidden_service_shows_in_health_and_returns_when_the_other_application_leaves()
    {
        await using var cluster = await Quorate.Testing.TestCluster.StartAsync();
        var client = cluster.CreateClient();
        await using var fleet = new Fleet(client);
        var orders = await fleet.StartAsync(_port, _orders);
        await using var caller = await Caller.StartAsync(client, static services => services.AddHealthChecks());
        var leased = new PutOptions { TimeToLive = TimeSpan.FromHours(1) };

        await client.Kv.PutAsync("services/users/1", $$"""{"Addr":"{{orders.Address}}","Owner":"users"}""", leased);
        await caller.CatchUpAsync();
        var hidden = (await caller.Get<HealthCheckService>().CheckHealthAsync()).Entries["quorate_discovery"];
        await client.Kv.DeleteAsync("services/users/1");
        await caller.CatchUpAsync();

        Assert.Equal(orders.Address, await caller.TryGetAsync($"http://{_orders}"));
        Assert.Equal(HealthStatus.Degraded, hidden.Status);
        Assert.Contains(_orders, hidden.Description);
        Assert.Equal(HealthStatus.Healthy, (await caller.Get<HealthCheckService>().CheckHealthAsync()).Status);
    }

    [Theory]
    [InlineData("poll")]
    [InlineData("error")]
    [InlineData("drop")]
    public async Task An_instance_keeps_its_share_after_a_slow_or_failed_request(string path)
    {
        var first = await _fleet.StartAsync(_port, _orders);
        await _fleet.StartAsync(Ports.Take(), _orders);
        await _caller.CatchUpAsync();

        var sending = _caller.TrySendAsync(HttpMethod.Post, $"http://{_orders}/{path}");
        await (path == "poll" ? Wait.UntilAsync(() => !_fleet.Runs.IsEmpty) : sending);
        _clock.AdjustTime(_clock.Start.AddSeconds(2));

        Assert.Equal(4, (await SendEightAsync(_caller)).Count(address => address == first.Address));
    }

    [Fact]
    public async Task A_retry_after_service_discovery_goes_to_another_instance()
    {
        await _fleet.StartAsync(_port, _orders);
        await _fleet.StartAsync(Ports.Take(), _users, _orders);
        await using var caller = await Caller.StartAsync(node.Client, static services => services.AddHttpClient("")
            .AddStandardResilienceHandler(static options => options.Retry.Delay = TimeSpan.Zero));
        await caller.CatchUpAsync();

        await caller.TryGetAsync($"http://{_orders}/error");

        Assert.Equal(2, _fleet.Runs.DistinctBy(static run => run.Service).Count());
    }

    [Theory]
    [InlineData("GET", 2)]
    [InlineData("DELETE", 1)]
    public async Task Only_a_read_goes_to_another_instance_after_a_connect_timeout(string method, int expected)
    {
        await node.Client.Kv.PutAsync($"services/{_orders}/1", """{"Addr":"silent1.invalid:1"}""");
        await node.Client.Kv.PutAsync($"services/{_orders}/2", """{"Addr":"silent2.invalid:1"}""");
        var attempts = 0;
        await using var caller = await StartCallerAsync(services => services.AddHttpClient("").UseSocketsHttpHandler(
            (handler, _) => (handler.ConnectCallback, handler.ConnectTimeout) =
                (ConnectAsync, TimeSpan.FromMilliseconds(10))));
        await caller.CatchUpAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => caller.TrySendAsync(new(method), $"http://{_orders}"));

        Assert.Equal(expected, attempts);

        async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken token)
        {
            Interlocked.Increment(ref attempts);
            await Task.Delay(Timeout.Infinite, token);
            throw new UnreachableException();
        }
    }

    [Fact]
    public async Task A_replica_that_stops_does_not_remove_another_behind_the_same_gateway()
    {
        var gateway = await _fleet.StartAsync(_port, _users);
        await using var first = await StartBehindAsync(gateway, _orders);
        var second = await StartBehindAsync(gateway, _orders);

        await second.DisposeAsync();
        await _caller.CatchUpAsync();

        Assert.Equal(gateway.Address, await _caller.TryGetAsync($"http://{_orders}"));
    }

    [Fact]
    public async Task An_instance_that_restarts_at_its_explicit_address_takes_over_the_key_of_the_crashed_one()
    {
        await (await _fleet.StartAsync(_port, isExplicit: true, _orders)).CrashAsync();
        var restarted = await _fleet.StartAsync(_port, isExplicit: true, _orders);

        await restarted.App.StopAsync();

        await node.UntilCountAsync($"services/{_orders}/", 0);
    }

    [Fact]
    public async Task An_explicit_address_of_the_own_server_is_lost_to_the_next_service_with_a_warning()
    {
        var orders = await _fleet.StartAsync(_port, isExplicit: true, _orders);
        await orders.CrashAsync();

        await _fleet.StartAsync(_port, isExplicit: true, _users);
        await _caller.CatchUpAsync();

        Assert.Null(await _caller.TrySendAsync(HttpMethod.Delete, $"http://{_orders}/items/7"));
        Assert.Single(_log.LinesFrom(LogLevel.Warning), line => line.Contains(_orders) && line.Contains(_users));
    }

    [Fact]
    public async Task A_request_waits_for_the_replacement_of_the_last_instance()
    {
        var old = await _fleet.StartAsync(_port, _orders);
        var asksDns = false;
        await using var caller = await StartCallerAsync(services => Caller.UseDns(
            services.AddQuorateServiceEndpointProvider(static options => options.ReplacementTimeout = 2 * Wait.Limit),
            (host, port) => (asksDns = host == _orders) ? null : port));
        await caller.CatchUpAsync();
        await node.Client.Kv.DeleteAsync($"services/{_orders}/{old.Address}");
        await caller.CatchUpAsync();

        var sending = caller.TrySendAsync(HttpMethod.Post, $"http://{_orders}", "body");
        await Wait.UntilAsync(() => asksDns);
        var next = await _fleet.StartAsync(Ports.Take(), _orders);

        Assert.Equal(next.Address, await sending);
        Assert.Single(_fleet.Runs);
    }

    [Theory]
    [InlineData("GET", null, true)]
    [InlineData("HEAD", null, true)]
    [InlineData("OPTIONS", null, true)]
    [InlineData("GET", "body", false)]
    [InlineData("DELETE", null, false)]
    public async Task Only_a_read_without_content_goes_to_another_instance_if_it_cannot_connect(
        string method, string? body, bool isResent)
    {
        await _fleet.StartAsync(Ports.Take(), _orders);
        await (await _fleet.StartAsync(_port, _orders)).CrashAsync();
        await _caller.CatchUpAsync();

        var responses = await Task.WhenAll(
            Enumerable.Range(0, 8).Select(_ => _caller.TrySendAsync(new(method), $"http://{_orders}", body)));

        Assert.Equal(isResent, !responses.Contains(null));
    }

    [Fact]
    public async Task A_get_that_is_redirected_to_a_dead_address_is_not_sent_again()
    {
        await _fleet.StartAsync(Ports.Take(), _orders);
        await _fleet.StartAsync(_port, _orders);
        await _caller.CatchUpAsync();

        Assert.Null(await _caller.TryGetAsync($"http://{_orders}/redirect-to-dead"));
        Assert.Single(_fleet.Runs);
    }

    [Theory]
    [InlineData("a failing instance")]
    [InlineData("DNS")]
    [InlineData("configuration")]
    public async Task An_expired_address_is_not_preferred_to(string rival)
    {
        var (expired, port) = (await _fleet.StartAsync(_port, _orders), Ports.Take());
        var other = await _fleet.StartAsync(port, rival == "a failing instance" ? _orders : _users);
        await using var caller = await StartCallerAsync(services => Caller.UseDns(services, (host, asked) =>
            host == _orders && rival == "DNS" ? port : asked == port || asked == _port ? asked : null));
        if (rival == "configuration")
        {
            caller.Get<IConfiguration>()[$"Services:{_orders}:http"] = $"http://{_orders}";
        }

        await caller.CatchUpAsync();
        await ExpireAsync($"services/{_orders}/{expired.Address}");
        await caller.CatchUpAsync();

        Assert.Null(await caller.TrySendAsync(HttpMethod.Post, $"http://{_orders}/redirect-to-dead"));
        Assert.Null(await caller.TrySendAsync(HttpMethod.Post, $"http://{_orders}/drop"));
        Assert.Equal(
            rival == "configuration" ? null : other.Address,
            await caller.TrySendAsync(HttpMethod.Delete, $"http://{_orders}/items/7"));
        Assert.Equal(rival == "configuration" ? 0 : 3, _fleet.Runs.Count);
        Assert.DoesNotContain(_fleet.Runs, run => rival == "DNS" && run.Service == _orders);
    }

    [Fact]
    public async Task An_address_from_configuration_is_used_although_its_registration_was_removed()
    {
        var orders = await _fleet.StartAsync(_port, _orders);
        await _caller.CatchUpAsync();
        await node.Client.Kv.DeleteAsync($"services/{_orders}/{orders.Address}");
        await _caller.CatchUpAsync();

        _caller.Get<IConfiguration>()[$"Services:{_orders}:http"] = $"http://{orders.Address}";

        Assert.Equal(orders.Address, await _caller.TryGetAsync($"http://{_orders}"));
    }

    [Theory]
    [InlineData("crash", null)]
    [InlineData("drop", null)]
    [InlineData("redirect-to-dead", null)]
    [InlineData("redirect-to-dead", "body")]
    public async Task A_post_that_fails_after_it_has_run_is_not_sent_again(string path, string? body)
    {
        foreach (var port in Ports.Take(3))
        {
            await _fleet.StartAsync(port, _orders);
        }

        await _caller.CatchUpAsync();

        Assert.Null(await _caller.TrySendAsync(HttpMethod.Post, $"http://{_orders}/{path}", body));
        Assert.Single(_fleet.Runs);
    }

    [Fact]
    public async Task A_crashed_instance_gets_one_request_every_five_seconds_until_it_responds()
    {
        var alive = await _fleet.StartAsync(Ports.Take(), _orders);
        var crashed = await _fleet.StartAsync(_port, _orders);
        await crashed.CrashAsync();
        await _caller.CatchUpAsync();

        await Wait.UntilAsync(async () => await _caller.TrySendAsync(HttpMethod.Post, $"http://{_orders}") is null);
        Assert.All(await SendEightAsync(_caller), address => Assert.Equal(alive.Address, address));
        _clock.AdjustTime(_clock.Start.AddSeconds(5));
        Assert.Single(await SendEightAsync(_caller), static address => address is null);
        await _fleet.StartAsync(_port, _orders);
        await _caller.CatchUpAsync();

        Assert.Contains(crashed.Address, await SendEightAsync(_caller));
    }

    [Theory]
    [InlineData("ConnectTimeout", 0, true)]
    [InlineData("token", 10, false)]
    public async Task A_silent_machine_is_skipped_after_a_connect_timeout_but_not_after_a_cancellation(
        string limit, int seconds, bool isAvoided)
    {
        await node.Client.Kv.PutAsync($"services/{_orders}/silent", """{"Addr":"silent.invalid:1"}""");
        using var timeout = new CancellationTokenSource();
        var isTriedAgain = false;
        await using var caller = await StartCallerAsync(services =>
        {
            services.AddHttpClient("silent").UseSocketsHttpHandler((handler, _) =>
                (handler.ConnectCallback, handler.ConnectTimeout) =
                (ConnectAsync, limit == "token" ? Wait.Limit : TimeSpan.FromMilliseconds(10)));
            services.AddHttpClient("").UseSocketsHttpHandler((handler, _) => handler.ConnectCallback = (to, token) =>
            {
                if (to.DnsEndPoint.Host == "silent.invalid")
                {
                    isTriedAgain = true;
                }

                return Caller.ConnectAsync(to, token);
            });
        });
        await caller.CatchUpAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => caller.Get<IHttpClientFactory>()
            .CreateClient("silent").GetStringAsync($"http://{_orders}", timeout.Token));
        _clock.AdjustTime(_clock.GetUtcNow().AddSeconds(1));
        var alive = await _fleet.StartAsync(_port, _orders);
        await caller.CatchUpAsync();
        await Wait.UntilAsync(async () => await caller.TryGetAsync($"http://{_orders}") == alive.Address);
        await SendEightAsync(caller);

        Assert.Equal(!isAvoided, isTriedAgain);

        async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken token)
        {
            _clock.AdjustTime(_clock.Start.AddSeconds(seconds));
            await (limit == "token" ? timeout.CancelAsync() : Task.CompletedTask);
            await Task.Delay(Timeout.Infinite, token);
            throw new UnreachableException();
        }
    }

    [Fact]
    public async Task No_request_goes_to_an_instance_whose_lease_has_expired()
    {
        var orders = await _fleet.StartAsync(_port, _orders);
        await _caller.CatchUpAsync();

        await ExpireAsync($"services/{_orders}/{orders.Address}");
        await _caller.CatchUpAsync();

        Assert.Null(await _caller.TrySendAsync(HttpMethod.Delete, $"http://{_orders}/items/7"));
        Assert.Empty(_fleet.Runs);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Tier", "System")]
    public async Task Requests_run_once_on_their_own_service_while_instances_crash_leave_and_swap_addresses(int seed)
    {
        var random = new Random(seed);
        var ports = Ports.Take(3);
        var instances = new Fleet.Instance?[ports.Length];
        string[] paths = ["", "", "redirect", "redirect-to-dead", "drop"];
        List<(string Service, string Query, bool IsPost, bool IsSettled)> sent = [];
        var succeeded = 0;
        var connections = new CallerConnections();
        await using var caller = await StartCallerAsync(connections.AddTo);

        for (var step = 0; step < 30; step++)
        {
            var racing = SendAsync(isSettled: false);
            var slot = random.Next(ports.Length);
            await (instances[slot] is not { } old ? Task.CompletedTask
                : random.Next(2) == 0 ? old.CrashAsync() : old.App.StopAsync());
            connections.Close(ports[slot]);
            instances[slot] = random.Next(4) == 0 ? null : await _fleet.StartAsync(ports[slot], NextService());
            await racing;
            await caller.CatchUpAsync();
            _clock.AdjustTime(_clock.GetUtcNow().AddSeconds(random.Next(8)));
            succeeded += (await SendAsync(isSettled: true)).Count(static response => response is not null);
        }

        var runs = _fleet.Runs.ToLookup(static run => run.Query, static run => run.Service);
        Assert.DoesNotContain(sent, one => one.IsSettled && runs[one.Query].Any(service => service != one.Service));
        Assert.DoesNotContain(sent, one => one.IsPost && runs[one.Query].Count() > 1);
        Assert.InRange(succeeded, 30, int.MaxValue);

        string NextService() => random.Next(2) == 0 ? _orders : _users;

        Task<string?[]> SendAsync(bool isSettled) => Task.WhenAll(Enumerable.Range(0, 8).Select(_ =>
        {
            var (service, query, isPost) = (NextService(), $"?{sent.Count}", random.Next(3) > 0);
            sent.Add((service, query, isPost, isSettled));
            return caller.TrySendAsync(
                isPost ? HttpMethod.Post : HttpMethod.Get,
                $"http://{service}/{paths[random.Next(paths.Length)]}{query}",
                isPost && random.Next(2) == 0 ? "body" : null);
        }));
    }

    private Task<App> StartCallerAsync(Action<IServiceCollection>? add = null) =>
        Caller.StartAsync(node.Client, services =>
        {
            services.AddSingleton<TimeProvider>(_clock).AddSingleton<ILoggerProvider>(_log)
                .AddQuorateServiceEndpointProvider(static options => options.ReplacementTimeout = TimeSpan.Zero);
            add?.Invoke(services);
        });

    private static void Share(ServiceRegistrationOptions options) => options.SharesAddresses = true;

    private async Task<App> StartBehindAsync(
        Fleet.Instance gateway, string name, Action<ServiceRegistrationOptions>? configure = null)
    {
        var log = new TestLog();
        var app = await App.StartAsync(node.Client, services => services.AddSingleton<ILoggerProvider>(log)
            .AddQuorateRegistration(name, options =>
            {
                options.Addresses.Add($"http://{gateway.Address}");
                configure?.Invoke(options);
                (options.CheckInterval, options.LeaseDuration, options.DrainDelay) =
                    (TimeSpan.FromHours(1), TimeSpan.FromHours(1), TimeSpan.Zero);
            }));
        await log.AwaitAsync("Registered");
        return app;
    }

    private Task<string?[]> SendEightAsync(App caller) => Task.WhenAll(
        Enumerable.Range(0, 8).Select(_ => caller.TrySendAsync(HttpMethod.Post, $"http://{_orders}", "x")));

    // Moves a registration to a lease that is not renewed.
    private async Task ExpireAsync(string key)
    {
        var stored = (await node.Client.Kv.GetAsync(key)).First!;
        await node.Client.Kv.PutAsync(key, stored.Value, new PutOptions { TimeToLive = TimeSpan.FromSeconds(2) });
        await node.UntilCountAsync(key, 0);
    }

    private sealed class Gate : DelegatingHandler
    {
        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Opened { get; } = new();

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Reached.SetResult();
            await Opened.Task;
            return await base.SendAsync(request, cancellationToken);
        }
    }
}

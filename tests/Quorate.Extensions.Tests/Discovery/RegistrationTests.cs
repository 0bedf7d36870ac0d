using System.Net;
using System.Net.NetworkInformation;
using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Quorate.Client;
using Quorate.Extensions.Tests.Integrations;
using Quorate.Testing;

namespace Quorate.Extensions.Tests.Discovery;

public sealed class RegistrationTests(OneNode node) : IClassFixture<OneNode>
{
    private readonly string _name = $"s{Guid.NewGuid():N}";

    private string Keys => $"services/{_name}/";

    [Fact]
    public async Task The_real_address_is_stored_under_a_lease_in_the_layout_of_the_go_client()
    {
        await using var service = await WebService.StartAsync(node.Client, _name.ToUpperInvariant());

        var stored = await StoredAsync();

        Assert.Equal($"{Keys}{service.Address}", stored.Key);
        Assert.Matches(
            $$"""^\{"Op":0,"Addr":"{{service.Address}}","Metadata":"http","Owner":"[0-9a-f]{32}","""
            + $$"""
                "Machine":"{{Regex.Escape(Dns.GetHostName())}}"\}$
                """,
            $"{stored.Value}");
        Assert.NotEqual(LeaseId.None, stored.Lease);
    }

    [Fact]
    public async Task The_registration_is_removed_while_the_server_still_responds()
    {
        await using var service = await WebService.StartAsync(
            node.Client, _name, configure: static options => options.DrainDelay = TimeSpan.FromHours(1));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var deadline = new CancellationTokenSource();
        await StoredAsync();

        var stopping = service.App.StopAsync(deadline.Token);
        await node.UntilCountAsync(Keys, 0);

        Assert.Equal(service.Address, await http.GetStringAsync($"http://{service.Address}"));
        await deadline.CancelAsync();
        await stopping;
    }

    [Fact]
    public async Task The_registration_returns_after_a_lost_lease_and_after_its_key_is_deleted()
    {
        await using var service = await WebService.StartAsync(
            node.Client, _name, configure: static options => options.CheckInterval = TimeSpan.FromMilliseconds(50));
        var first = await StoredAsync();

        await node.Client.Lease.RevokeAsync(first.Lease);
        Assert.NotEqual(first.Lease, (await StoredAsync()).Lease);
        await node.Client.Kv.DeleteAsync(first.Key);

        Assert.Equal(first.Value, (await StoredAsync()).Value);
    }

    [Fact]
    public async Task The_instance_is_registered_only_while_it_is_not_unhealthy()
    {
        var (status, checks) = (HealthStatus.Unhealthy, 0);
        await using var service = await WebService.StartAsync(node.Client, _name, services =>
            services.AddHealthChecks().AddCheck("database", () => new(status, $"{Interlocked.Increment(ref checks)}")));

        await Wait.UntilAsync(() => checks > 3);
        Assert.Equal(0, await node.CountAsync(Keys));
        status = HealthStatus.Degraded;
        await node.UntilCountAsync(Keys, 1);
        status = HealthStatus.Unhealthy;
        await node.UntilCountAsync(Keys, 0);
        status = HealthStatus.Healthy;
        await node.UntilCountAsync(Keys, 1);
    }

    [Fact]
    public async Task A_new_instance_is_not_ready_until_it_is_registered_which_does_not_wait_for_the_check_interval()
    {
        var (status, checks) = (HealthStatus.Unhealthy, 0);
        await using var service = await WebService.StartAsync(
            node.Client, _name,
            services => services.AddHealthChecks()
                .AddCheck("warmup", () => new(status, $"{Interlocked.Increment(ref checks)}")),
            static options => (options.CheckInterval, options.DrainDelay) = (TimeSpan.FromHours(1), TimeSpan.Zero));
        var health = service.App.Services.GetRequiredService<HealthCheckService>();
        await Wait.UntilAsync(() => checks > 0);

        var before = await health.CheckHealthAsync(static check => check.Name != "warmup");
        status = HealthStatus.Healthy;
        await Wait.UntilAsync(async () => (await health.CheckHealthAsync()).Status == HealthStatus.Healthy);

        Assert.Equal(HealthStatus.Unhealthy, before.Status);
        Assert.Equal(1, await node.CountAsync(Keys));
    }

    [Fact]
    [Trait("Tier", "System")]
    public async Task A_lost_quorum_that_fails_a_health_check_and_outlasts_the_lease_never_deletes_the_key()
    {
        using var fatalErrors = new FatalErrorCheck();
        await using var cluster = await TestCluster.StartAsync(2, fatalErrors.Options);
        var client = cluster.Nodes[1].CreateClient(new() { LeaderTimeout = TimeSpan.FromMilliseconds(200) });
        var outage = new TaskCompletionSource();
        var isDown = false;
        await using var service = await WebService.StartAsync(
            client, _name, services => services.AddHealthChecks().AddAsyncCheck("cache", CheckAsync), options =>
                (options.LeaseDuration, options.CheckInterval) = (TimeSpan.FromSeconds(8), TimeSpan.FromSeconds(0.1)));
        await Wait.UntilAsync(async () => await ReadAsync(cluster.Client) is not null);
        var before = (await ReadAsync(cluster.Client))!;
        var later = await client.Lease.KeepNewAsync(TimeSpan.FromSeconds(12));

        outage.SetResult();
        await Wait.UntilAsync(() => later.Lost.IsCancellationRequested);

        // The quorum can return before StartAsync does. A check that still failed then would rightly remove the key.
        Volatile.Write(ref isDown, false);
        await cluster.Nodes[0].StartAsync();
        await Wait.UntilAsync(async () => await ReadAsync(cluster.Client) is { } now && now.Lease != before.Lease);

        Assert.Equal(before.CreateRevision, (await ReadAsync(cluster.Client))!.CreateRevision);

        // The outage begins during a check.
        async Task<HealthCheckResult> CheckAsync()
        {
            if (outage.Task.IsCompleted)
            {
                outage = new();
                Volatile.Write(ref isDown, true);
                await cluster.Nodes[0].KillAsync();
            }

            return Volatile.Read(ref isDown) ? HealthCheckResult.Unhealthy() : HealthCheckResult.Healthy();
        }
    }

    [Theory]
    [InlineData("http://*:8080", "orders1.example.com", "orders1.example.com:8080")]
    [InlineData("https://[::]:8443", "2001:db8::1", "[2001:db8::1]:8443")]
    [InlineData("https://0.0.0.0", "192.0.2.1", "192.0.2.1:443")]
    [InlineData("http://localhost:5000/", "192.0.2.1", "localhost:5000")]
    public async Task Host_replaces_a_wildcard(string url, string host, string expected)
    {
        await using var app = await StartWorkerAsync(url, host);

        Assert.Equal($"{Keys}{expected}", (await StoredAsync()).Key);
    }

    [Fact]
    public async Task A_wildcard_becomes_an_address_of_this_machine()
    {
        await using var app = await StartWorkerAsync("http://+:8080");

        Assert.Contains(
            IPEndPoint.Parse($"{(await StoredAsync()).Key}"[Keys.Length..]).Address,
            System.Net.NetworkInformation.NetworkInterface.GetAllNetworkInterfaces()
                .SelectMany(static one => one.GetIPProperties().UnicastAddresses).Select(static one => one.Address));
    }

    [Theory]
    [InlineData(null, "has no address to register")]
    [InlineData("orders1:8080", "must look like http://host:8080")]
    [InlineData("http://orders1:0", "must look like http://host:8080")]
    [InlineData("http://orders1/api", "must look like http://host:8080")]
    public async Task Startup_fails_without_a_valid_address(string? url, string message) => Assert.Contains(
        message, (await Assert.ThrowsAsync<InvalidOperationException>(() => StartWorkerAsync(url))).Message);

    [Theory]
    [InlineData("192.0.2.1:2379", "localhost")]
    [InlineData("in-process", "n1.invalid", "n2.invalid")]
    public async Task A_loopback_listener_is_not_registered_in_a_cluster_on_other_machines(
        string endpoint, params string[] peers)
    {
        var client = WithTopology(endpoint, peers);
        var log = new TestLog();

        await using var service = await WebService.StartAsync(
            client, _name, services => services.AddSingleton<ILoggerProvider>(log).AddHealthChecks());
        await Wait.UntilAsync(() => log.Lines.Any(line => line.Contains($"'{_name}'")));

        Assert.Equal(0, await node.CountAsync(Keys));
        Assert.Contains(log.LinesFrom(LogLevel.Error), static line => line.Contains("ASPNETCORE_URLS"));
        var health = await service.App.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
    }

    [Fact]
    public async Task A_loopback_address_that_is_set_explicitly_is_registered_in_any_cluster()
    {
        var client = WithTopology("n1.invalid:2379", ["n1.invalid"]);

        await using var service = await WebService.StartAsync(
            client, _name, configure: static options => options.Addresses.Add("http://localhost:5000"));

        Assert.Equal($"{Keys}localhost:5000", (await StoredAsync()).Key);
        Assert.DoesNotContain("Machine", $"{(await StoredAsync()).Value}");
    }

    [Theory]
    [InlineData(null)]
    [InlineData("localhost:2379", "container")]
    [InlineData("localhost:2379", "n1.invalid", "n2.invalid")]
    [InlineData("unix:///run/quorate.sock", "127.0.0.1", "[::1]")]
    public async Task A_loopback_listener_is_registered_in_a_local_cluster(string? endpoint, params string[] peers)
    {
        var client = endpoint is null ? node.InProcess : WithTopology(endpoint, peers);

        await using var service = await WebService.StartAsync(client, _name);

        Assert.Equal($"{Keys}{service.Address}", (await StoredAsync()).Key);
    }

    [Fact]
    public async Task A_cluster_is_local_if_the_name_of_its_endpoint_resolves_to_this_machine()
    {
        var host = Dns.GetHostName();
        var lookup = Dns.GetHostAddressesAsync(host);
        await Task.WhenAny(lookup);
        var isLocal = lookup.IsCompletedSuccessfully
            && (await lookup).Any(one => IPAddress.IsLoopback(one) || OwnAddresses().Contains(one));
        var log = new TestLog();

        await using var service = await WebService.StartAsync(
            WithTopology($"{host}:2379", [host]), _name, services => services.AddSingleton<ILoggerProvider>(log));
        await Wait.UntilAsync(() => log.Lines.Any(line => line.Contains($"'{_name}'")));

        Assert.Equal(isLocal ? 1 : 0, await node.CountAsync(Keys));
    }

    [Fact]
    public async Task A_loopback_address_of_another_machine_is_ignored_and_does_not_replace_the_local_one()
    {
        var (port, log) = (Ports.Take(), new TestLog());
        var key = $"{Keys}127.0.0.1:{port}";
        var value = $$"""{"Addr":"127.0.0.1:{{port}}","Owner":"other","Machine":"other.invalid"}""";
        await using var fleet = new Fleet(node.Client);
        await using var caller = await Caller.StartAsync(node.Client, s => s.AddSingleton<ILoggerProvider>(log));
        await fleet.StartAsync(port, $"frontend{_name}");

        await node.Client.Kv.PutAsync(key, value, new PutOptions { TimeToLive = TimeSpan.FromHours(1) });
        await caller.CatchUpAsync();

        Assert.Null(await caller.TrySendAsync(HttpMethod.Delete, $"http://{_name}"));
        Assert.NotNull(await caller.TryGetAsync($"http://frontend{_name}"));
        Assert.Single(log.LinesFrom(LogLevel.Warning), line => line.Contains(key) && line.Contains("other.invalid"));
    }

    [Fact]
    public async Task Replicas_on_two_machines_keep_separate_keys_for_one_loopback_address()
    {
        await using var service = await WebService.StartAsync(node.Client, _name);
        var key = (await StoredAsync()).Key;

        await node.Client.Kv.PutAsync(key, $$"""{"Addr":"{{service.Address}}","Machine":"other.invalid"}""");

        await node.UntilCountAsync(Keys, 2);
    }

    [Fact]
    public async Task A_cluster_is_local_if_its_endpoint_is_an_address_of_this_machine()
    {
        var own = OwnAddresses().Where(static one => !one.IsIPv6LinkLocal).OrderBy(IPAddress.IsLoopback).First();

        await using var service = await WebService.StartAsync(WithTopology($"{new IPEndPoint(own, 2379)}", []), _name);

        Assert.Equal($"{Keys}{service.Address}", (await StoredAsync()).Key);
    }

    private static IEnumerable<IPAddress> OwnAddresses() => NetworkInterface.GetAllNetworkInterfaces()
        .SelectMany(static one => one.GetIPProperties().UnicastAddresses).Select(static one => one.Address);

    // The client uses the local node, but reports this endpoint and these members.
    private IQuorateClient WithTopology(string endpoint, string[] peers)
    {
        var cluster = Forwarder.Create<IClusterClient>((_, _) => ListAsync());
        return Forwarder.Create<IQuorateClient>((method, arguments) =>
            method.ReturnType == typeof(IClusterClient) ? cluster : method.Invoke(node.Client, arguments));

        async Task<MembersAnswer> ListAsync() => new(
            (await node.Client.Cluster.GetMembersAsync()).Header with { Endpoint = endpoint },
            [.. peers.Select(static host => new ClusterMember(1, host, [$"http://{host}:2380"], [], false))]);
    }

    private Task<App> StartWorkerAsync(string? url, string? host = null) => App.StartAsync(
        node.Client, services => services.AddQuorateRegistration(_name, options =>
        {
            (options.Host, options.DrainDelay) = (host, TimeSpan.Zero);
            if (url is not null)
            {
                options.Addresses.Add(url);
            }
        }));

    private async Task<KeyValue?> ReadAsync(IQuorateClient client) =>
        (await client.Kv.GetAsync(KeyRange.Prefix(Keys))).First;

    private async Task<KeyValue> StoredAsync()
    {
        KeyValue? stored = null;
        await Wait.UntilAsync(async () => (stored = await ReadAsync(node.Client)) is not null);
        return stored!;
    }

    public class Forwarder : DispatchProxy
    {
        private Func<MethodInfo, object?[]?, object?> _handle = null!;

        public static T Create<T>(Func<MethodInfo, object?[]?, object?> handle)
            where T : class
        {
            var proxy = Create<T, Forwarder>();
            ((Forwarder)(object)proxy)._handle = handle;
            return proxy;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => _handle(targetMethod!, args);
    }
}

using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Quorate.Client;
using Quorate.Node;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Embedding;

/// <summary>An embedded node runs as long as its host, and never stops it.</summary>
public sealed class LifetimeTests
{
    private static readonly QuorateClientOptions Impatient = new() { LeaderTimeout = TimeSpan.Zero };

    [Fact]
    public async Task Hosted_services_can_use_the_node_during_their_startup_and_shutdown()
    {
        await using var host = await EmbeddedHost.StartAsync(add: static builder =>
            builder.Services.Insert(0, ServiceDescriptor.Singleton<IHostedService, Writer>()));

        Assert.Equal(["in-process"], host.Client.Endpoints);
        Assert.Equal(host.Node.ClientUrls, await host.WaitForClientUrlsAsync());
        await host.App.StopAsync();

        Assert.Equal(2, host.App.Services.GetServices<IHostedService>().OfType<Writer>().Single().Writes);
        Assert.DoesNotContain(host.Log.Lines, static line => line.Contains("keeps running", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_in_process_client_logs_in_with_its_configured_user()
    {
        await using var host = await EmbeddedHost.StartAsync(
            settings: ["Auth:BcryptCost=4", "Client:User=root", "Client:Password=secret"]);
        await using var anonymous = new QuorateClient(host.Node.CallInvoker);
        await host.WaitForHealthAsync(HealthStatus.Healthy);
        await anonymous.Auth.AddUserAsync("root", "secret");
        await anonymous.Auth.GrantRoleAsync("root", "root");
        await anonymous.Auth.EnableAsync();

        await host.Client.Kv.PutAsync("a", "1");

        await Assert.ThrowsAsync<QuorateException>(() => anonymous.Kv.PutAsync("a", "2"));
        await host.WaitForHealthAsync(HealthStatus.Healthy);
    }

    [Theory]
    [InlineData("/kill")]
    [InlineData("/shutdown")]
    public async Task A_stop_request_leaves_the_host_running_and_the_node_can_be_restarted(string path)
    {
        await using var host = await EmbeddedHost.StartAsync(static app => app.MapQuorate());
        await host.WaitForHealthAsync(HealthStatus.Healthy);

        Assert.Equal(HttpStatusCode.OK, (await host.SendAsync("POST", path)).Status);

        await host.Node.Stopped;
        await AssertOnlyTheNodeIsDownAsync(host, "the embedded node has stopped");
        await host.Node.StartAsync(CancellationToken.None);
        await host.WaitForHealthAsync(HealthStatus.Healthy);
        Assert.False(host.Node.Stopped.IsCompleted);
    }

    [Fact]
    public async Task A_fatal_error_stops_the_node_but_not_its_host()
    {
        var transport = new BreakingTransport();
        await using var host = await EmbeddedHost.StartAsync(
            static app => app.MapQuorateApi(),
            builder => builder.Services.Configure<EmbeddedNodeOptions>(node => node.WrapTransport = _ => transport),
            $"InitialCluster=default=http://127.0.0.1:0,other=http://{Ports.TakeAddress()}");
        Assert.Equal("the embedded node has no leader", await host.WaitForHealthAsync(HealthStatus.Degraded));

        transport.Break();

        await Assert.ThrowsAsync<NodeFailedException>(() => host.Node.Stopped);
        await AssertOnlyTheNodeIsDownAsync(host, "stopped after a fatal error");
    }

    [Fact]
    public async Task The_host_keeps_running_after_its_node_is_removed_from_the_cluster()
    {
        await using var first = await EmbeddedHost.StartAsync(
            settings: ["Name=a", $"ListenPeerUrls=http://{Ports.TakeAddress()}"]);
        await using var second = await EmbeddedHost.StartAsync(settings:
            ["Name=b", $"ListenPeerUrls=http://{Ports.TakeAddress()}", $"Join:Targets={first.Node.ClientUrls[0]}"]);
        await second.Log.AwaitAsync("ready to serve client requests");
        var members = await first.Client.Cluster.GetMembersAsync();

        await first.Client.Cluster.RemoveMemberAsync(members.Members.Single(static member => member.Name == "b").Id);

        Assert.Contains("removed", await second.WaitForHealthAsync(HealthStatus.Unhealthy));
        await using var client = new QuorateClient(second.Node.CallInvoker, Impatient);
        Assert.Contains("removed", (await Assert.ThrowsAsync<QuorateException>(() => client.Kv.GetAsync("a"))).Message);
        Assert.False(second.App.Lifetime.ApplicationStopping.IsCancellationRequested);
    }

    [Fact]
    public async Task A_node_with_TLS_from_configuration_publishes_its_https_URL()
    {
        using var ca = new TestCertificates();
        var (certificate, url) = (ca.Node(), $"https://localhost:{Ports.Take()}");
        await using var host = await EmbeddedHost.StartAsync(settings:
        [
            $"ListenClientUrls={url}", $"ClientTls:CertFile={certificate.CertFile}",
            $"ClientTls:KeyFile={certificate.KeyFile}",
        ]);

        Assert.Equal([url], await host.WaitForClientUrlsAsync());
        using var http = new HttpClient(ca.Handler());
        Assert.Contains("true", await http.GetStringAsync($"{url}/health"));
    }

    [Theory]
    [InlineData("http://0.0.0.0:1", "http://node1:1")]
    [InlineData("https://[::]:1/q", "https://node1:1/q")]
    [InlineData("http://kv.example:1/", "http://kv.example:1")]
    [InlineData("unix:///run/q.sock", "unix:///run/q.sock")]
    public void A_published_URL_is_one_that_others_can_connect_to(string listener, string expected)
    {
        var settings = new EmbeddedNodeOptions { AdvertisePeerUrls = ["http://node1:2"] }
            .ToMemberOptions(AppContext.BaseDirectory);

        Assert.Equal(expected, AdvertisedUrls.ForListeners([listener], settings).Single());
    }

    [Fact]
    public async Task A_failed_startup_names_its_cause_and_leaves_no_port_open()
    {
        var port = Ports.Take();

        await Assert.ThrowsAsync<OptionsValidationException>(() => EmbeddedHost.StartAsync(settings: "Nmae=a"));
        await Assert.ThrowsAsync<InvalidTimeZoneException>(() => EmbeddedHost.StartAsync(
            add: static builder => builder.Services.AddHostedService<Failing>(),
            settings: $"ListenClientUrls=http://127.0.0.1:{port}"));

        using var tcp = new TcpClient();
        await Assert.ThrowsAsync<SocketException>(() => tcp.ConnectAsync(IPAddress.Loopback, port));
    }

    private static async Task AssertOnlyTheNodeIsDownAsync(EmbeddedHost host, string cause)
    {
        await using var client = new QuorateClient(host.Node.CallInvoker, Impatient);

        Assert.Contains(cause, await host.WaitForHealthAsync(HealthStatus.Unhealthy));
        Assert.Contains(cause, (await Assert.ThrowsAsync<QuorateException>(() => client.Kv.GetAsync("a"))).Message);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await host.SendAsync("GET", "/key/a")).Status);
        await host.Log.AwaitAsync("The application keeps running");
        Assert.False(host.App.Lifetime.ApplicationStopping.IsCancellationRequested);
    }

    private sealed class Writer(IQuorateClient client) : IHostedService
    {
        public long Writes { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken) => StopAsync(cancellationToken);

        public async Task StopAsync(CancellationToken cancellationToken)
        {
            if (Writes < 2)
            {
                await client.Kv.PutAsync("a", "1", cancellationToken: cancellationToken);
                Writes++;
            }
        }
    }

    private sealed class Failing : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => throw new InvalidTimeZoneException();

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    // A transport that never connects to a peer. Once a test breaks it, it throws inside the node loop.
    private sealed class BreakingTransport : IPeerTransport
    {
        private volatile bool _isBroken;

        public void Break() => _isBroken = true;

        public void Listen(Func<IPeerConnection, IPeerConnectionHandler?> accept)
        {
        }

        public void Dial(string peerUrl, IPeerConnectionHandler handler) => _ = _isBroken
            ? throw new InvalidOperationException("broken")
            : Task.Run(() => handler.Closed(refused: true, "not there"));
    }
}

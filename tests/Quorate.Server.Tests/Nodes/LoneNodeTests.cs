using System.Net;
using Google.Protobuf;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Quorate.Protocol;

namespace Quorate.Server.Tests.Nodes;

public sealed class LoneNodeTests
{
    [Fact]
    public async Task Node_keeps_its_data_across_a_graceful_shutdown()
    {
        await using var node = new RunningNode();

        await node.StartAsync();
        var written = await node.PostAsync("/key?wait=1m", "{\"a\":\"1\"}");
        var stopped = node.Server.Stopped;
        await node.StopAsync();
        await stopped;
        await node.StartAsync();
        var read = await node.GetAsync("/key/a?wait=1m");

        Assert.Equal(HttpStatusCode.OK, written.Status);
        Assert.Equal("{\"a\":\"1\"}", read.Text);
    }

    [Fact]
    public async Task Startup_on_a_port_in_use_reports_the_port_and_releases_its_resources()
    {
        await using RunningNode first = new(), second = new() { ClientUrls = first.ClientUrls };
        await first.StartAsync();

        var fault = await Assert.ThrowsAnyAsync<IOException>(second.StartAsync);

        Assert.Contains(first.ClientUrl, fault.Message, StringComparison.Ordinal);

        // Directory and peer port are free again.
        second.ClientUrls = [second.ClientUrl];
        await second.StartAsync();
    }

    [Fact]
    public async Task All_invalid_settings_are_reported_before_startup()
    {
        await using var node = new RunningNode();
        var options = new ServerOptions { ListenClientUrls = ["ftp://x:1"], KeysMax = 0 };

        var fault = await Assert.ThrowsAsync<ArgumentException>(() => node.StartAsync(options, node.MemberOptions));

        Assert.Contains("ftp://x:1", fault.Message, StringComparison.Ordinal);
        Assert.Contains("keys per request", fault.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(node.Root));
    }

    [Fact]
    public async Task Node_can_be_embedded_in_an_existing_web_application()
    {
        await using var node = new RunningNode();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddQuorateServer(
            new ServerOptions { ListenClientUrls = [], ListenPeerUrls = node.ServerOptions.ListenPeerUrls },
            node.MemberOptions);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(
            IPAddress.Loopback, new Uri(node.ClientUrl).Port, static listen => listen.UseHttp2WithoutTls()));
        await using var host = builder.Build();
        host.MapQuorate();
        await host.StartAsync();

        var written = await node.PostAsync("/key?wait=1m", "{\"a/b\":\"1\"}");
        var read = await node.GetAsync("/key/a%2Fb");
        var status = await node.GetAsync("/status");
        var elsewhere = await node.GetAsync("/elsewhere");
        using var channel = GrpcChannel.ForAddress(node.ClientUrl);
        var found = await new KV.KVClient(channel).RangeAsync(
            new RangeRequest { Key = ByteString.CopyFromUtf8("a/b") });
        var health = await new Health.HealthClient(channel).CheckAsync(new HealthCheckRequest());
        await host.StopAsync();

        Assert.Equal(HttpStatusCode.OK, written.Status);
        Assert.Equal("{\"a/b\":\"1\"}", read.Text);
        Assert.Equal("leader", status.Json.GetProperty("role").GetString());
        Assert.Equal(HttpStatusCode.NotFound, elsewhere.Status);
        Assert.Equal("1", found.Kvs.Single().Value.ToStringUtf8());
        Assert.Equal(HealthCheckResponse.Types.ServingStatus.Serving, health.Status);
    }
}

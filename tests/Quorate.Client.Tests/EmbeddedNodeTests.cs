using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Server;

namespace Quorate.Client.Tests;

/// <summary>An application that embeds a node and calls it in process.</summary>
public sealed class EmbeddedNodeTests
{
    [Fact]
    public async Task Host_services_can_be_constructed_before_the_node_starts()
    {
        var peerUrl = $"http://{Ports.TakeAddress()}";
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddQuorateServer(
            new ServerOptions { ListenClientUrls = [], ListenPeerUrls = [peerUrl] },
            new MemberOptions
            {
                Name = "n1",
                DataDirectory = "unused",
                InMemory = true,
                InitialCluster = [new StartMember("n1", [peerUrl])],
                AdvertisePeerUrls = [peerUrl],
            });

        // The first call's time limits include the whole startup of the host.
        var limit = TimeSpan.FromMinutes(1);
        builder.Services.AddSingleton<IQuorateClient>(services => new QuorateClient(
            services.GetRequiredService<EmbeddedNode>().CallInvoker,
            new() { LeaderTimeout = limit, CallTimeout = limit }));
        await using var host = builder.Build();
        host.Urls.Add("http://127.0.0.1:0");
        var client = host.Services.GetRequiredService<IQuorateClient>();
        var early = client.Kv.PutAsync("early", "1");

        await host.StartAsync();

        Assert.True((await early).Header.Revision > 1);

        // Compaction is a privileged call, which an in-process client is allowed to make.
        await client.Kv.CompactAsync((await early).Header.Revision);
        await using var impatient = new QuorateClient(
            host.Services.GetRequiredService<EmbeddedNode>().CallInvoker, new() { LeaderTimeout = TimeSpan.Zero });
        await host.StopAsync();
        var late = await Assert.ThrowsAsync<QuorateException>(() => impatient.Kv.PutAsync("late", "1"));
        Assert.Equal(QuorateErrorReason.Unreachable, late.Reason);
    }
}

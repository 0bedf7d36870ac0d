using Quorate.Server;

namespace Quorate.Client.Tests.Nodes;

/// <summary>A single-node fixture with two clients: one connects over a socket, the other calls in-process.</summary>
public sealed class OneNode : IAsyncLifetime
{
    private TestCluster _cluster = null!;

    public QuorateClient OverSocket => _cluster.Client;

    public QuorateClient InProcess { get; private set; } = null!;

    public QuorateServer Server => _cluster.Nodes[0].Server;

    public async Task InitializeAsync()
    {
        _cluster = await TestCluster.StartAsync(1);
        InProcess = new QuorateClient(Server.CallInvoker);
    }

    public async Task DisposeAsync()
    {
        await InProcess.DisposeAsync();
        await _cluster.DisposeAsync();
    }
}

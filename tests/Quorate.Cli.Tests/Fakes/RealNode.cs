using System.Text;
using Quorate.Client;
using Quorate.Testing;

namespace Quorate.Cli.Tests.Fakes;

/// <summary>Runs command lines against a test cluster of one node.</summary>
public class RealNode : IAsyncLifetime
{
    private readonly TestCluster _cluster = new();
    private readonly TestNode _node;

    public RealNode() => _node = _cluster.AddNode(node =>
    {
        (node.Name, node.InitialCluster, node.StartsUnconfigured) = (Name, [], IsUnconfigured);
        node.Auth = new() { BcryptCost = 4 };
    });

    /// <summary>Whether the node belongs to no cluster.</summary>
    public bool IsUnconfigured { get; init; }

    public string Name { get; init; } = "n1";

    public string Endpoint => _node.Endpoint;

    public QuorateClient Client => field ??= _node.CreateClient();

    public string PeerEndpoint => new Uri(_node.PeerUrl).Authority;

    public Task InitializeAsync() => IsUnconfigured ? _node.StartAsync() : _cluster.StartNodesAsync();

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    /// <summary>Runs a command line at this node.</summary>
    internal Task<TestRun> RunAsync(params string[] words) => RunWithAsync("", words);

    /// <summary>Runs a script in <c>quorate shell</c>, connected to this node.</summary>
    internal Task<TestRun> RunScriptAsync(string script, params string[] options) =>
        RunWithAsync(script, ["shell", .. options]);

    /// <summary>Runs a command with the given standard input.</summary>
    internal Task<TestRun> RunWithAsync(string input, params string[] words) =>
        TestRun.OfAsync(["--endpoints", Endpoint, .. words], input: Encoding.UTF8.GetBytes(input));
}

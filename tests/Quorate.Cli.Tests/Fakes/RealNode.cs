using System.Text;
using Quorate.Server;

namespace Quorate.Cli.Tests.Fakes;

/// <summary>Runs command lines against a test cluster of one node.</summary>
public class RealNode : ClusterFixture
{
    /// <summary>Whether the node belongs to no cluster.</summary>
    public bool IsUnconfigured { get; init; }

    public string Name { get; init; } = "n1";

    public ClientLimits? Limits { get; set; }

    public string PeerEndpoint => new Uri(Cluster.Nodes[0].PeerUrl).Authority;

    public override Task InitializeAsync() => IsUnconfigured ? Cluster.Nodes[0].StartAsync() : base.InitializeAsync();

    /// <summary>Runs a command line at this node.</summary>
    internal Task<TestRun> RunAsync(params string[] words) => RunWithAsync("", words);

    /// <summary>Runs a script in <c>quorate shell</c>, connected to this node.</summary>
    internal Task<TestRun> RunScriptAsync(string script, params string[] options) =>
        RunWithAsync(script, ["shell", .. options]);

    /// <summary>Runs a command with the given standard input.</summary>
    internal virtual Task<TestRun> RunWithAsync(string input, params string[] words) => TestRun.OfAsync(
        ["--endpoints", Endpoint, .. words], input: Encoding.UTF8.GetBytes(input), environment: TestRun.LongTimeouts);

    protected override void Configure(EmbeddedNodeOptions node)
    {
        (node.Name, node.InitialCluster, node.StartsUnconfigured) = (Name, [], IsUnconfigured);
        node.Auth = new() { BcryptCost = 4 };
        node.Limits = Limits ?? node.Limits;
    }
}

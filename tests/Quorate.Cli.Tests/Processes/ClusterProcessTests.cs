using System.Diagnostics;
using System.Runtime.Versioning;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Processes;

/// <summary>Grows a real cluster from one node to three and shrinks it to one, using only CLI commands.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Tier", "System")]
public sealed class ClusterProcessTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);
    private readonly TempFolder _directory = new();
    private readonly TestKit.Cluster _cluster;

    public ClusterProcessTests() => _cluster = new(_directory, Ports.TakeRow(40), nodes: 0, Build.UnderTest);

    [FactNeeding(Needs.Unix)]
    public async Task Commands_add_replace_and_remove_members_and_transfer_leadership()
    {
        var (n1, n2, n3, n4) = (Start(), Start(), Start(), Start());

        await ExpectAsync(6, n1, "leader", "--timeout", "20s", "--wait", "0s");
        Assert.Contains("Cluster configuration   : Unconfigured\n", await OkAsync(n1, "raft-status"));
        Assert.Equal($"Added \"n1\" at {n1.Peer}\n", await OkAsync(n1, "raft-add", "n1", n1.Peer));
        Assert.Contains("Current Role            : LEADER\n", await OkAsync(n1, "raft-status"));
        Assert.Equal("OK\n", await OkAsync(n1, "put", "color", "green"));

        await OkAsync(n1, "raft-add", "n2", n2.Peer);
        await OkAsync(n1, "member", "add", "n3", "--peer-urls", n3.Peer);
        foreach (var node in new[] { n1, n2, n3 })
        {
            await AwaitVotersAsync(node, 3);
        }

        await ExpectAsync(1, n2, "member", "remove", "nobody");

        await OkAsync(n2, "leader", "transfer", "n2");
        await AwaitAsync(n3, output => output == "n2\n", "leader");
        await AwaitAsync(n3, output => output.Contains(n2.Client, StringComparison.Ordinal), "member", "list");
        await ExpectAsync(1, n3, "raft-step-down");

        await OkAsync(n1, "member", "replace", "n3", "--peer-urls", n4.Peer);
        await AwaitVotersAsync(n4, 3, without: "n3");
        await AwaitVotersAsync(n1, 3, without: "n3");
        Assert.Contains(", started, n4, ", await OkAsync(n1, "member", "list"));
        Assert.Equal("color\ngreen\n", await OkAsync(n4, "get", "color"));

        await OkAsync(n1, "member", "remove", "n4");
        Assert.Equal("Removed \"n1\"\n", await OkAsync(n2, "raft-remove", "n1"));
        await ExpectAsync(1, n2, "raft-remove", "n2");
        await AwaitVotersAsync(n2, 1);
        Assert.Equal("color\ngreen\n", await OkAsync(n2, "get", "color"));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _directory.Dispose();
    }

    private static Task AwaitVotersAsync(Node node, int count, string? without = null) => AwaitAsync(
        node,
        output => output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length == count
            && !output.Contains(", true", StringComparison.Ordinal)
            && !output.Contains($", started, {without}, ", StringComparison.Ordinal),
        "member", "list");

    // Polls, because a node may lag behind the one that the previous command went to, or not have joined yet.
    private static async Task AwaitAsync(Node node, Func<string, bool> holds, params string[] words)
    {
        var started = Stopwatch.GetTimestamp();
        while (await TestRun.AgainstAsync(node.Client, words) is var run
            && !(run.ExitCode == 0 && holds(run.Out)))
        {
            Assert.True(
                run.ExitCode is 0 or 6 && Stopwatch.GetElapsedTime(started) < Limit,
                $"{string.Join(' ', words)}: {run.ExitCode} {run.Out}{run.Error}");
        }
    }

    private static async Task<string> OkAsync(Node node, params string[] words)
    {
        var run = await TestRun.AgainstAsync(node.Client, words);
        Assert.True(run.ExitCode == 0, $"{string.Join(' ', words)}: {run.ExitCode} {run.Out}{run.Error}");
        return run.Out;
    }

    private static async Task ExpectAsync(int exitCode, Node node, params string[] words)
    {
        var run = await TestRun.AgainstAsync(node.Client, words);
        Assert.Equal((exitCode, ""), (run.ExitCode, run.Out));
    }

    private Node Start()
    {
        var node = _cluster.MakeSpare();
        string[] flags = ["--initial-cluster-state=existing", "--election-timeout=3000"];
        node.Start(["--initial-cluster", $"{node.Name}={node.PeerUrl}", .. flags]).AwaitLine("Serving clients");
        return new Node(new Uri(node.Url).Authority, new Uri(node.PeerUrl).Authority);
    }

    private sealed record Node(string Client, string Peer);
}

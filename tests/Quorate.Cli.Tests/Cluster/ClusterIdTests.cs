using System.Text.RegularExpressions;
using Quorate.Cli.Errors;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Cluster;

/// <summary><c>--cluster-id</c> lets a command run only on the cluster that it names.</summary>
public sealed class ClusterIdTests(RealNode node) : IClassFixture<RealNode>
{
    [Fact]
    public async Task Command_runs_on_the_named_cluster_and_changes_no_other()
    {
        var id = await IdOfAsync(node);

        var right = await node.RunAsync("--cluster-id", id, "put", "named", "right");
        var wrong = await node.RunAsync("put", "named", "wrong", "--cluster-id", "abc");
        var script = await node.RunScriptAsync("put named wrong", "--cluster-id", "abc");

        Assert.Equal((0, ExitCodes.Error, ExitCodes.Error), (right.ExitCode, wrong.ExitCode, script.ExitCode));
        Assert.Contains($"belongs to another cluster, whose ID ends in {id[16..]}, so nothing", wrong.Error);
        Assert.Equal("named\nright\n", (await node.RunAsync("get", "named")).Out);
    }

    [Fact]
    public async Task Every_endpoint_is_checked_and_zero_means_no_cluster()
    {
        var empty = new RealNode { IsUnconfigured = true, Name = "n2" };
        await empty.InitializeAsync();
        try
        {
            var mixed = await RunAtAsync([empty.Endpoint, node.Endpoint], "put", "mixed", "1");
            var alone = await RunAtAsync([empty.Endpoint], "put", "alone", "1");
            var begun = await empty.RunAsync("raft-add", "n2", empty.PeerEndpoint, "--cluster-id", "0");

            Assert.Contains($"{empty.Endpoint} is in no cluster yet", alone.Error);
            Assert.Equal((0, ""), (mixed.ExitCode, mixed.Error));
            Assert.NotEqual("", (await node.RunAsync("get", "mixed")).Out);
            Assert.Equal((0, ""), (begun.ExitCode, begun.Error));
        }
        finally
        {
            await empty.DisposeAsync();
        }
    }

    [Fact]
    public async Task Endpoint_that_cannot_be_checked_gets_no_change_but_is_still_reported()
    {
        var changes = 0;
        await using var other = await FakeNode.StartAsync((request, response) =>
        {
            Interlocked.Add(ref changes, request.Method == "DELETE" ? 1 : 0);
            return Task.CompletedTask;
        });

        var disarm = await RunAtAsync([other.Endpoint, node.Endpoint], "alarm", "disarm");
        var status = await RunAtAsync([other.Endpoint, node.Endpoint], "endpoint", "status");
        var alone = await RunAtAsync([other.Endpoint], "alarm", "disarm");

        Assert.Equal((0, 0), (disarm.ExitCode, changes));
        Assert.NotEqual(0, status.ExitCode);
        Assert.NotEqual(0, alone.ExitCode);
    }

    [Theory]
    [InlineData("CLUSTER_ID")]
    [InlineData("")]
    public async Task Placeholder_is_a_usage_error(string id)
    {
        var run = await node.RunAsync("compact", "--cluster-id", id);

        Assert.Equal(ExitCodes.Usage, run.ExitCode);
        Assert.Contains("`quorate status -w wide`", run.Error);
    }

    private static async Task<string> IdOfAsync(RealNode node) =>
        Regex.Match((await node.RunAsync("status", "-w", "wide")).Out, "[0-9a-f]{32}").Value;

    private async Task<TestRun> RunAtAsync(string[] endpoints, params string[] words) => await TestRun.OfAsync(
        [.. words, "--endpoints", string.Join(',', endpoints), "--cluster-id", await IdOfAsync(node)],
        environment: TestRun.LongTimeouts);
}

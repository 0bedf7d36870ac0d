using System.Net;

namespace Quorate.Server.Tests.Nodes;

/// <summary>A node that keeps nothing on disk.</summary>
public sealed class InMemoryTests
{
    [Fact]
    public async Task Restart_gives_a_new_empty_node_and_leaves_no_files()
    {
        await using var node = new RunningNode { InMemory = true };
        await node.StartAsync();
        Assert.Equal(HttpStatusCode.OK, (await node.PostAsync("/key?wait=1m", "{\"a\":\"1\"}")).Status);
        Assert.Equal("{\"a\":\"1\"}", (await node.GetAsync("/key/a")).Text);
        var status = (await node.GetAsync("/status")).Json;
        Assert.True(status.GetProperty("inMemory").GetBoolean());
        Assert.Empty(Directory.GetFileSystemEntries(node.Root));

        await node.StopAsync();

        Assert.Empty(Directory.GetFileSystemEntries(node.Root));
        await node.StartAsync();
        Assert.Equal(HttpStatusCode.NotFound, (await node.GetAsync("/key/a?wait=1m")).Status);
        Assert.Equal(1, node.Server.Member.Status().Revision.Value);
    }

    [Fact]
    public async Task In_memory_cluster_loses_its_quorum_if_two_of_its_three_nodes_restart()
    {
        var nodes = RunningNode.Cluster("n1", "n2", "n3");
        await using RunningNode first = nodes[0], second = nodes[1], third = nodes[2];
        first.InMemory = second.InMemory = third.InMemory = true;
        await Task.WhenAll(nodes.Select(static node => node.StartAsync()));
        Assert.Equal(HttpStatusCode.OK, (await first.PostAsync("/key?wait=1m", "{\"a\":\"1\"}")).Status);

        await second.StopAsync();
        await third.StopAsync();
        await second.StartAsync();
        await third.StartAsync();
        await Wait.UntilAsync(() => second.Server.Member.Status().WaitingFor is ["n1"]);

        Assert.NotEqual(HttpStatusCode.OK, (await first.PostAsync("/key?timeout=1s", "{\"b\":\"2\"}")).Status);
        Assert.Contains("\"a\"", (await first.GetAsync("/key/a?level=stale")).Text, StringComparison.Ordinal);
        await Task.WhenAll(nodes.Select(static node => node.StopAsync()));
        Assert.All(nodes, static node => Assert.Empty(Directory.GetFileSystemEntries(node.Root)));
    }
}

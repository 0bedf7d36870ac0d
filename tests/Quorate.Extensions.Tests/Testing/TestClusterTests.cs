using System.Net;
using System.Net.Sockets;
using Quorate.Client;
using Quorate.Testing;

namespace Quorate.Extensions.Tests.Testing;

public sealed class TestClusterTests
{
    // The size of the ephemeral range on Windows and macOS.
    private const int EphemeralPorts = 16_384;

    private static readonly QuorateClientOptions Impatient = new()
    {
        CallTimeout = TimeSpan.FromMilliseconds(300),
        LeaderTimeout = TimeSpan.Zero,
    };

    [Fact]
    public async Task Clusters_that_start_in_parallel_are_separate_and_free_their_ports()
    {
        var clusters = await Task.WhenAll(Enumerable.Range(0, 6).Select(static _ => TestCluster.StartAsync()));

        await Task.WhenAll(clusters.Select(static one => one.Client.Kv.PutAsync("k", one.ConnectionString)));

        foreach (var cluster in clusters)
        {
            Assert.Equal(cluster.ConnectionString, await ReadAsync(cluster.CreateClient(), "k"));
            using var tcp = new TcpClient();
            await tcp.ConnectAsync(cluster.Nodes[0].Url.Host, cluster.Nodes[0].Url.Port);

            await cluster.DisposeAsync();

            await cluster.DisposeAsync();
            Assert.False(cluster.Nodes[0].IsRunning);
            Assert.Throws<ObjectDisposedException>(() => cluster.CreateClient());
            await Assert.ThrowsAsync<ObjectDisposedException>(() => cluster.Nodes[0].StartAsync());
        }
    }

    [Fact]
    public async Task A_node_keeps_its_address_and_its_data_across_a_stop_and_a_kill()
    {
        await using var cluster = await TestCluster.StartAsync();
        var node = cluster.Nodes[0];

        await cluster.Client.Kv.PutAsync("a", "1");
        await node.StopAsync();
        using var tcp = new TcpClient();
        await Assert.ThrowsAsync<SocketException>(() => tcp.ConnectAsync(node.Url.Host, node.Url.Port));
        await node.StartAsync();
        await cluster.CreateClient().Kv.PutAsync("b", "2");
        await node.KillAsync();
        Assert.False(node.IsRunning);
        await node.StartAsync();

        Assert.Same(node, await cluster.WaitForLeaderAsync());
        Assert.Equal("1", await ReadAsync(cluster.Client, "a"));
        Assert.Equal("2", await ReadAsync(cluster.Client, "b"));
    }

    [Fact]
    public async Task Ports_of_a_starting_node_are_not_given_to_other_sockets()
    {
        Action? whileStarting = null;
        await using var cluster = await TestCluster.StartAsync(
            1, new() { ConfigureNode = _ => whileStarting?.Invoke() });
        var node = cluster.Nodes[0];
        await node.StopAsync();
        HashSet<int> given = [];
        whileStarting = () => given.UnionWith(Enumerable.Range(0, EphemeralPorts).Select(static _ => BindAnyPort()));

        await node.StartAsync();

        Assert.NotEmpty(given);
        Assert.DoesNotContain(node.Url.Port, given);
        Assert.DoesNotContain(new Uri(node.PeerUrl).Port, given);

        static int BindAnyPort()
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            return ((IPEndPoint)socket.LocalEndPoint!).Port;
        }
    }

    [Fact]
    public async Task A_partitioned_leader_is_replaced_and_catches_up_after_the_partition_heals()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var old = await cluster.WaitForLeaderAsync();

        cluster.Partition(old);

        var leader = await cluster.WaitForLeaderAsync();
        Assert.NotSame(old, leader);
        await leader.CreateClient().Kv.PutAsync("k", "new");
        await Assert.ThrowsAsync<QuorateException>(() => ReadAsync(old.CreateClient(Impatient), "k"));

        cluster.Heal();

        await cluster.WaitForLeaderAsync();
        Assert.Equal("new", await ReadAsync(old.CreateClient(), "k"));
    }

    [Fact]
    public async Task Leadership_is_transferred_on_a_graceful_stop_but_not_on_a_kill()
    {
        var logs = new TestLog();
        await using var cluster = await TestCluster.StartAsync(3, new() { LoggerFactory = logs });
        var killed = await cluster.WaitForLeaderAsync();

        await killed.KillAsync();

        Assert.NotSame(killed, await cluster.WaitForLeaderAsync());
        Assert.DoesNotContain(logs.Lines, IsTransfer);
        await killed.StartAsync();
        await (await cluster.WaitForLeaderAsync()).StopAsync();
        Assert.Contains(logs.Lines, IsTransfer);

        static bool IsTransfer(string line) => line.Contains("transfer", StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task Bad_arguments_are_rejected()
    {
        await using var first = await TestCluster.StartAsync();
        await using var second = await TestCluster.StartAsync();

        Assert.Throws<ArgumentException>(() => first.Partition(second.Nodes[0]));
        Assert.Throws<ArgumentException>(() => first.Partition());
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => TestCluster.StartAsync(0));
        var timeout = await Assert.ThrowsAsync<TimeoutException>(
            () => TestCluster.StartAsync(3, new() { WaitTimeout = TimeSpan.Zero }));
        Assert.Contains("n3: ", timeout.Message);
    }

    private static async Task<string?> ReadAsync(IQuorateClient client, string key) =>
        (await client.Kv.GetAsync(key)).First?.Value.ToString();
}

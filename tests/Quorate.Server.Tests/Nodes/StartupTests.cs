using System.Net.Sockets;

namespace Quorate.Server.Tests.Nodes;

/// <summary>What can be observed of a node while it starts.</summary>
public sealed class StartupTests
{
    private const string Ready = "ready to serve client requests";

    [Fact]
    public async Task Ports_accept_connections_before_the_data_directory_is_created()
    {
        await using var node = new RunningNode();
        Uri[] urls = [new(node.ClientUrl), new($"http://{node.PeerAddress}")];
        var seen = new List<(bool HasDirectory, bool AreOpen)>();

        // Probe the ports whenever a logger is created. The member creates one as it starts to open the directory.
        node.Log = new TestLog
        {
            OnCreateLogger = _ => seen.Add((Directory.Exists(node.MemberOptions.DataDirectory), urls.All(Accepts))),
        };
        await node.StartAsync();

        Assert.Contains((HasDirectory: false, AreOpen: true), seen);
    }

    [Fact]
    public async Task Ready_is_logged_once_after_the_member_has_published_its_urls_and_has_a_quorum()
    {
        var nodes = RunningNode.Cluster("n1", "n2");
        await using RunningNode first = nodes[0], second = nodes[1];
        var (log, afterRestart) = (first.Log, new TestLog());

        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        await log.AwaitAsync(Ready);
        var status = first.Server.Member.Status();
        await Task.WhenAll(first.StopAsync(), second.StopAsync());

        // The restarted member has already published its URLs, but has no quorum on its own.
        first.Log = afterRestart;
        await first.StartAsync();
        await first.GetAsync("/key/a?wait=300ms&timeout=300ms");
        var alone = afterRestart.Lines;
        await second.StartAsync();

        Assert.Equal([first.ClientUrl], status.ClientUrlsOf(status.Raft.Self));
        Assert.Single(log.Lines, Ready);
        Assert.DoesNotContain(Ready, alone);
        Assert.Equal(Ready, await afterRestart.AwaitAsync(Ready));
    }

    private static bool Accepts(Uri url)
    {
        try
        {
            using var client = new TcpClient(url.Host, url.Port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}

using System.Text;
using Quorate.Node.Tests.Members;

namespace Quorate.Node.Tests;

/// <summary>A cluster stops, and one of its members starts without the others.</summary>
public sealed class StartAloneTests
{
    [Fact]
    public void Member_restarted_without_a_quorum_serves_reads_only_after_replaying_its_committed_log()
    {
        using var cluster = TestCluster.OfList(3);
        var leader = cluster.UntilLed();
        for (var i = 0; i < 20; i++)
        {
            cluster.Write(leader, $"key{i}");
        }

        // Wait until the commit index is on disk. Without further writes, that takes up to a second.
        cluster.Tick(200);
        var node = cluster.Follower;
        foreach (var running in cluster.Running.ToList())
        {
            running.Stop();
        }

        node.Start();
        Assert.False(node.Member.IsRestored);
        Assert.True(Assert.Throws<MemberRestartingException>(() => node.Host.OpenView().Dispose()).IsStarting);
        Assert.Equal(0, node.Member.ReplayPercent);
        cluster.Until(() => node.Member.IsRestored, ticksMax: 5);
        Assert.Null(node.Member.ReplayPercent);

        using var view = node.Host.OpenView();
        Assert.All(Enumerable.Range(0, 20), i => Assert.True(view.TryGet(Encoding.UTF8.GetBytes($"key{i}"), out _)));
    }
}

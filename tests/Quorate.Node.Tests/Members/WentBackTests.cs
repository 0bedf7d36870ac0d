using Microsoft.Extensions.Logging;
using Quorate.Raft;

namespace Quorate.Node.Tests.Members;

/// <summary>Data directories that are rolled back, or copied and run twice.</summary>
public sealed class WentBackTests
{
    private readonly TestLog[] _logs = [.. Enumerable.Range(0, 4).Select(static _ => new TestLog(LogLevel.Trace))];

    [Fact]
    public void Member_whose_disk_was_rolled_back_is_excluded_from_Raft()
    {
        using var cluster = ThreeWithLogs();
        var leader = cluster.UntilLed();
        cluster.Write(leader, "before");
        var back = cluster.Follower;
        var old = back.Member.Self;
        back.Stop();
        var copy = back.CopyDisk();
        back.Start();
        cluster.UntilSettled();
        for (var i = 0; i < 60; i++)
        {
            cluster.Write(leader, $"key {i}");
        }

        back.Stop();
        back.PutDisk(copy);
        back.Start();
        cluster.Tick(500);

        Assert.Equal(NodeState.WentBack, back.Member.Status().NodeState);
        Assert.Equal(LogIndex.Zero, leader.Member.Raft.Followers.Single(peer => peer.Id == old).Match);
        AssertToldOnce();

        // After a restart, the member still knows that its disk was rolled back.
        back.Stop();
        back.Start();
        cluster.Write(leader, "after");
        cluster.Tick(500);
        Assert.Equal(NodeState.WentBack, back.Member.Status().NodeState);

        // Reset and replace the member, as its log message advises.
        back.Stop();
        back.Reset();
        back.Start();
        cluster.MustChange(leader, new MemberChange.Replace(old, "", [back.Url]));
        cluster.Until(() => leader.Member.Raft is { IsChanging: false } raft && raft.Config.IsVoter(back.Member.Self));
        cluster.UntilSettled();
        Assert.True(back.Holds("before") && back.Holds("key 59") && back.Holds("after"));
    }

    [Fact]
    public void Vote_of_a_rolled_back_member_does_not_count()
    {
        using var cluster = ThreeWithLogs();
        var leader = cluster.UntilLed();
        var back = cluster.Follower;
        var behind = cluster.Others(leader).Single(node => node != back);
        back.Stop();
        var copy = back.CopyDisk();
        back.Start();
        cluster.UntilSettled();

        // Pause "behind", so that only the leader and "back" store the next write. Then restore the old copy of the
        // disk of "back", which loses that write.
        behind.IsPaused = true;
        cluster.Write(leader, "acknowledged");
        back.Stop();
        back.PutDisk(copy);
        back.Start();
        cluster.Tick(300);
        behind.IsPaused = false;
        leader.IsPaused = true;
        cluster.Tick(1000);
        Assert.False(behind.Leads || back.Leads);

        leader.IsPaused = false;
        cluster.Until(() => behind.Holds("acknowledged"));
    }

    [Fact]
    public void Normal_restart_is_not_reported_as_a_rollback()
    {
        using var cluster = ThreeWithLogs();
        var leader = cluster.UntilLed();
        for (var i = 0; i < 5; i++)
        {
            cluster.Write(leader, $"key {i}");
            foreach (var node in cluster.Others(leader).ToArray())
            {
                node.Stop();
                node.Start();
                cluster.UntilSettled();
            }
        }

        Assert.DoesNotContain(_logs.SelectMany(log => log.LinesFrom(LogLevel.Warning)), IsAboutLess);
    }

    [Fact]
    public void Running_member_is_not_displaced_by_a_process_started_on_a_copy_of_its_directory()
    {
        using var cluster = ThreeWithLogs();
        var leader = cluster.UntilLed();
        cluster.Write(leader, "before");
        var original = cluster.Follower;
        original.Stop();
        var copy = original.CopyDisk();
        original.Start();
        cluster.UntilSettled();

        var twin = cluster.Add(4);
        twin.PutDisk(copy);
        twin.Loggers = _logs[3];
        twin.Options = new MemberOptions
        {
            Name = original.Name,
            DataDirectory = TestNode.Path,
            InitialCluster = [],
            SegmentBytes = 64 * 1024,
        };
        twin.Start();
        Array.ForEach(_logs, log => log.Clear());
        cluster.Tick(1000);

        // Each log holds just one message, which reports that a member is running twice. This shows that no peer
        // connection was lost, because that would have been logged too.
        Assert.All(_logs, log => Assert.Single(log.LinesFrom(LogLevel.Information)));
        Assert.Contains("another process, at ", _logs[original.Number - 1].LinesFrom(LogLevel.Information)[0]);
        Assert.Contains("two processes are running as", _logs[3].LinesFrom(LogLevel.Information)[0]);
        Assert.Equal(NodeState.Member, original.Member.Status().NodeState);

        // Once the original process stops, the process on the copied directory may take its place. That is safe because
        // the copy has every entry that the original acknowledged.
        original.Stop();
        cluster.Tick(300);
        cluster.Write(leader, "after");
        cluster.UntilSettled();
        Assert.True(twin.Holds("after"));
    }

    private static bool IsAboutLess(string line) =>
        line.Contains("has lost writes that it had acknowledged", StringComparison.Ordinal);

    private void AssertToldOnce() =>
        Assert.All(_logs[..3], log => Assert.Single(log.LinesFrom(LogLevel.Warning), IsAboutLess));

    private TestCluster ThreeWithLogs()
    {
        var cluster = new TestCluster();
        StartMember[] list =
            [.. Enumerable.Range(1, 3).Select(at => new StartMember($"n{at}", [TestCluster.UrlOf(at)]))];
        for (var at = 1; at <= 3; at++)
        {
            var node = cluster.Add(at, list);
            node.Loggers = _logs[at - 1];
            node.Start();
        }

        return cluster;
    }
}

using Microsoft.Extensions.Logging;
using Quorate.Raft;
using Quorate.Storage;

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
    public void Older_copy_of_the_leader_forms_no_quorum_with_a_follower_that_missed_the_last_write()
    {
        using var cluster = ThreeWithLogs();
        var leader = cluster.UntilSettled();
        var witness = cluster.Follower;
        var behind = cluster.Others(leader).Single(node => node != witness);
        var copy = leader.CopyDisk();
        behind.Stop();
        cluster.Write(leader, "acknowledged");

        leader.Stop();
        leader.PutDisk(copy);
        leader.Start();
        cluster.Tick(10);
        witness.IsPaused = true;
        behind.Start();
        cluster.Tick(1000);
        Assert.False(behind.Leads || leader.Leads);
        Assert.Equal(NodeState.WentBack, leader.Member.NodeState);

        witness.IsPaused = false;
        cluster.Until(() => behind.Holds("acknowledged"));
    }

    [Fact]
    public void Normal_restart_is_not_reported_as_a_rollback()
    {
        using var cluster = ThreeWithLogs();
        for (var i = 0; i < 5; i++)
        {
            cluster.Write(cluster.UntilLed(), $"key {i}");
            foreach (var node in cluster.Running.ToArray())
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

        var twin = AddCopy(cluster, 4, original.Name, copy);
        twin.Loggers = _logs[3];
        twin.Start();
        Array.ForEach(_logs, log => log.Clear());
        cluster.Tick(1000);

        // Each log holds just one message, which reports that a member is running twice. This shows that no peer
        // connection was lost, because that would have been logged too.
        Assert.All(_logs, log => Assert.Single(log.LinesFrom(LogLevel.Information)));
        Assert.Contains("another process, at ", _logs[original.Number - 1].LinesFrom(LogLevel.Information)[0]);
        Assert.Contains("two processes have run as", _logs[3].LinesFrom(LogLevel.Information)[0]);
        Assert.Equal(NodeState.Member, original.Member.Status().NodeState);

        // The copy was started too early for a move, and can take the original's place after a restart.
        original.Stop();
        cluster.Tick(300);
        Assert.True(twin.Member.HasLeft);
        twin.Stop();
        twin.Start();
        cluster.Write(leader, "after");
        cluster.UntilSettled();
        Assert.True(twin.Holds("after"));
    }

    [Fact]
    public void Copies_of_a_majority_stay_out_while_every_original_restarts()
    {
        using var cluster = ThreeWithLogs();
        cluster.Write(cluster.UntilLed(), "before");
        TestNode[] originals = [.. cluster.Running];
        var copies = Array.ConvertAll(originals[..2], n => AddCopy(cluster, n.Number + 3, n.Name, n.CopyDisk()));
        Array.ForEach(copies, static copy => copy.Start());
        cluster.Tick(10);

        Array.ForEach(originals, static node => node.Stop());
        foreach (var node in originals.Reverse())
        {
            node.Start();
            cluster.Tick(300);
            Assert.All(copies, static copy => Assert.Empty(copy.Member.Status().Connected));
        }

        cluster.Write(cluster.Leader, "after");
        cluster.Until(() => originals.All(static node => node.Holds("after")));
    }

    [Fact]
    public void Copy_that_has_run_longer_does_not_displace_the_process_at_the_recorded_address()
    {
        using var cluster = ThreeWithLogs();
        cluster.UntilSettled();
        var original = cluster.Follower;
        TestNode[] originals = [.. cluster.Running];
        Array.ForEach(originals, static node => node.Stop());
        var copy = AddCopy(cluster, 4, original.Name, original.CopyDisk());
        copy.Start();
        cluster.Tick(1000);
        copy.IsPaused = true;
        Array.ForEach(originals, static node => node.Start(node.Url));
        cluster.Tick(5);

        copy.IsPaused = false;
        cluster.Tick(500);

        Assert.Equal("twin", copy.Member.Status().Conflict?.Reason);
        Assert.False(original.Member.HasLeft);
    }

    [Fact]
    public void Rejecting_an_outdated_copy_does_not_disturb_the_real_member()
    {
        using var cluster = ThreeWithLogs();
        var leader = cluster.UntilSettled();
        var real = cluster.Follower;
        var old = AddCopy(cluster, 4, real.Name, real.CopyDisk());
        cluster.Write(leader, "later");
        real.Stop();
        old.Start();
        cluster.Until(() => old.Member.NodeState == NodeState.WentBack);
        real.Start();
        _logs[real.Number - 1].Clear();
        cluster.Tick(100);

        for (var left = 1000; left > 0; left--)
        {
            cluster.Tick();
            var progress = leader.Member.Raft.Followers.Single(peer => peer.Id == real.Member.Self);
            Assert.NotEqual(LogIndex.Zero, progress.Match);
        }

        Assert.Empty(_logs[real.Number - 1].LinesFrom(LogLevel.Warning));
        cluster.Running.Except([leader, real, old]).Single().Stop();
        cluster.Write(leader, "needs the real member");
    }

    private static TestNode AddCopy(TestCluster cluster, int number, string name, MemoryFileSystem disk)
    {
        var copy = cluster.Add(number);
        copy.PutDisk(disk);
        copy.Options = new MemberOptions
        {
            Name = name,
            DataDirectory = TestNode.Path,
            InitialCluster = [],
            SegmentBytes = 64 * 1024,
        };
        return copy;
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

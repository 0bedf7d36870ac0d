using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;
using static Quorate.Node.Tests.Store.StoreSteps;

namespace Quorate.Node.Tests.Members;

/// <summary>A leader falls behind in apply, while its followers keep forwarding puts.</summary>
public sealed class LeaderBacklogTests
{
    private const long MiB = 1 << 20;
    private const int ValueBytes = 1_400_000;

    [Theory]
    [InlineData(184, 18)]
    [InlineData(256, 32)]
    public void Large_puts_are_rejected_at_the_planned_backlog_and_small_writes_are_not(int limitMiB, int backlogMiB)
    {
        using var cluster = TestCluster.OfList(3);
        foreach (var node in cluster.Running.ToArray())
        {
            node.Stop();
            node.MemoryLimitBytes = limitMiB * MiB;
            node.Start();
        }

        var (leader, follower) = (cluster.UntilSettled(), cluster.Follower);
        leader.IsApplyPaused = true;

        var accepted = Enumerable.Range(0, 100).TakeWhile(key => Forward(PutOf(key, ValueBytes)).IsDone).Count();

        Assert.InRange((long)accepted * ValueBytes, (backlogMiB - 1) * MiB, (backlogMiB + 2) * MiB);
        Assert.Equal(RefusalReason.Overloaded, Forward(PutOf(accepted, ValueBytes)).Refused);
        Assert.True(Forward(PutOf(accepted)).IsDone);

        leader.IsApplyPaused = false;
        cluster.Until(() => leader.Holds($"key{accepted}"));
        Assert.True(Forward(PutOf(accepted, ValueBytes)).IsDone);

        ProposeOutcome Forward(Command command)
        {
            var proposal = follower.Propose(CommandCodec.ToBytes(command));
            cluster.Until(() => proposal.IsTold);
            return proposal.Outcome;
        }
    }

    [Fact]
    public void Alarm_is_raised_while_the_backlog_rejects_every_put()
    {
        using var cluster = StartWithOneByteOfBacklog();
        var (leader, follower) = (cluster.Leader, cluster.Follower);
        leader.IsApplyPaused = true;
        cluster.Write(follower, "fills the backlog");
        follower.Room = leader.Room = new DiskRoom(FreeBytes: 900 * MiB, TotalBytes: 100_000 * MiB);

        // Every turn of the leader has a put, so one of them is queued together with the alarm.
        List<ToldPut> puts = [];
        cluster.Until(() =>
        {
            puts.Add(leader.Put("rejected"));
            return follower.Host.Status.Alarms.Count > 0;
        });

        cluster.Tick();
        Assert.All(puts, static put => Assert.Equal(RefusalReason.Overloaded, put.Outcome.Refused));
    }

    private static TestCluster StartWithOneByteOfBacklog()
    {
        var cluster = new TestCluster();
        StartMember[] list =
            [.. Enumerable.Range(1, 3).Select(id => new StartMember($"n{id}", [TestCluster.UrlOf(id)]))];
        for (var id = 1; id <= list.Length; id++)
        {
            var node = cluster.Add(id, list);
            node.Options = new MemberOptions
            {
                Name = node.Name,
                DataDirectory = TestNode.Path,
                InitialCluster = list,
                SegmentBytes = 64 * 1024,
                UnappliedBytesMax = 1,
            };
            node.Start();
        }

        // The members' own first commands are accepted one at a time.
        cluster.UntilLed();
        cluster.Tick(1000);
        return cluster;
    }
}

using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Storage;

namespace Quorate.Node.Tests.Checks;

/// <summary>The NOSPACE alarm that the cluster raises automatically for full disks and quotas.</summary>
public sealed class SpaceAlarmTests
{
    private const long MiB = 1 << 20;
    private const int SomeRounds = 300;
    private static readonly DiskRoom NearlyFull = new(900 * MiB, 100_000 * MiB);

    [Theory]
    [InlineData(2_000, 1_000_000, ApplyError.None)]
    [InlineData(1_000, 1_000_000, ApplyError.NoSpace)]
    [InlineData(100, 500, ApplyError.None)]
    [InlineData(20, 500, ApplyError.NoSpace)]
    [InlineData(0, 0, ApplyError.None)]
    public void Disk_space_is_low_only_below_both_one_gibibyte_and_five_percent(
        long freeMiB, long totalMiB, ApplyError put)
    {
        using var cluster = TestCluster.OfList(1);

        cluster.UntilLed().Room = new DiskRoom(freeMiB * MiB, totalMiB * MiB);

        Assert.Equal(put, PutLater(cluster));
    }

    [Fact]
    public void Puts_stop_while_no_majority_has_disk_space_and_resume_automatically()
    {
        using var cluster = TestCluster.OfList(3);
        var (leader, follower) = (cluster.UntilLed(), cluster.Follower);

        follower.Room = NearlyFull;
        Assert.Equal(ApplyError.None, PutLater(cluster));
        Assert.True(follower.Host.Status.IsShortOfRoom);

        leader.Room = NearlyFull;
        Assert.Equal(ApplyError.NoSpace, PutLater(cluster));
        Assert.Equivalent(new[] { AlarmOf(leader), AlarmOf(follower) }, leader.Host.Status.Alarms, strict: true);

        follower.Room = NearlyFull with { FreeBytes = 1100 * MiB };
        Assert.Equal(ApplyError.NoSpace, PutLater(cluster));

        follower.Room = NearlyFull with { FreeBytes = 1300 * MiB };
        Assert.Equal(ApplyError.None, PutLater(cluster));
    }

    [Fact]
    public void Exceeding_the_quota_of_one_member_rejects_puts_and_raises_an_alarm_that_can_be_disarmed()
    {
        using var cluster = TestCluster.OfList(3);
        var (leader, small) = (cluster.UntilLed(), cluster.Follower);
        small.Stop();
        small.QuotaBytes = 1000;
        small.Start();
        Assert.Equal(ApplyError.None, PutLater(cluster));

        cluster.Write(leader, new string('k', 1000));

        Assert.Equal(ApplyError.NoSpace, PutLater(cluster));
        Assert.Equal([AlarmOf(small)], leader.Host.Status.Alarms);
        leader.Propose(CommandCodec.ToBytes(new AlarmCommand(AlarmOf(small), IsRaised: false)));
        leader.Propose(CommandCodec.ToBytes(new DeleteRangeCommand("k"u8.ToArray())));
        cluster.Tick(SomeRounds);
        Assert.Empty(leader.Host.Status.Alarms);
    }

    [Fact]
    public void Real_disk_reports_its_free_space()
    {
        var room = Assert.NotNull(DiskRoom.Measure(AppContext.BaseDirectory));

        Assert.InRange(room.FreeBytes, 1, room.TotalBytes);
    }

    private static Alarm AlarmOf(TestNode node) => new(node.Member.Self.Value, AlarmKind.NoSpace);

    private static ApplyError PutLater(TestCluster cluster)
    {
        cluster.Tick(SomeRounds);
        var put = cluster.Leader.Put("k");
        cluster.Until(() => put.IsTold);
        Assert.True(put.Outcome.IsDone);
        return put.Outcome.Result.Error;
    }
}

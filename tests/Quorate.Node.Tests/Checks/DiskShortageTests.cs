using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Node.Tests.Store;
using Quorate.Storage;

namespace Quorate.Node.Tests.Checks;

/// <summary>Disks that fall below their reserve before a compaction has freed the history on them.</summary>
public sealed class DiskShortageTests : IDisposable
{
    private const long MiB = 1 << 20;
    private const int MomentTicks = 10;

    // A history of less than 16 MiB would count as small, and stay.
    private const int Overwrites = 48, ValueBytes = 500_000;

    // The reserve is 100 MiB, so releasing the ballast does not end the shortage.
    private static readonly DiskRoom Ample = new(1600 * MiB, 2000 * MiB), BelowReserve = new(20 * MiB, 2000 * MiB);

    private readonly TestCluster _cluster = new();
    private TestNode[] _followers = [];

    private int ElectionTicks => _cluster.Leader.Options!.ElectionTicks;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Puts_wait_at_every_member_without_an_alarm_until_the_space_is_free()
    {
        Start();
        Overwrite();
        TestNode[] small = [_cluster.Leader, _followers[0]];

        SetRoom(small, BelowReserve);
        Assert.All(_cluster.Running, static node => Assert.True(DelaysPuts(node)));
        _cluster.Tick(ElectionTicks);
        Assert.Empty(_cluster.Leader.Host.Status.Alarms);
        Assert.NotEqual(Revision.NeverCompacted, _cluster.Leader.Host.Status.CompactRevision);

        SetRoom(small, Ample);
        Assert.All(_cluster.Running, static node => Assert.False(DelaysPuts(node)));
    }

    [Fact]
    public void Minority_that_is_freeing_its_disk_delays_no_put()
    {
        Start();
        Overwrite();

        SetRoom([_followers[0]], BelowReserve);

        Assert.All(_cluster.Running, static node => Assert.False(DelaysPuts(node)));
    }

    [Fact]
    public void Alarm_is_raised_within_five_election_timeouts_even_if_compactions_continue()
    {
        Start();
        Overwrite();
        SetRoom(_followers, BelowReserve);
        Assert.True(DelaysPuts(_cluster.Leader));

        for (var round = 0; round < 5; round++)
        {
            _cluster.Apply(new PutCommand("k"u8.ToArray(), default));
            _cluster.Apply(new CompactCommand(_cluster.Leader.Host.Status.Revision.Value));
            _cluster.Tick(ElectionTicks);
        }

        AssertPutsAreRejected();
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Alarm_is_raised_at_once_if_no_history_can_be_freed(bool hasDefaultHistory, bool overwrites)
    {
        Start(hasDefaultHistory);
        if (overwrites)
        {
            Overwrite();
        }

        SetRoom(_followers, BelowReserve);

        AssertPutsAreRejected();
    }

    [Fact]
    public void Neither_a_compaction_nor_a_restart_clears_the_alarm_of_a_disk_that_stays_low()
    {
        Start(hasDefaultHistory: false);
        Overwrite();
        SetRoom(_followers, BelowReserve);

        _cluster.Apply(new CompactCommand(_cluster.Leader.Host.Status.Revision.Value));
        AssertAlarmStays();

        _followers[0].Stop();
        _followers[0].Start();
        AssertAlarmStays();
    }

    [Fact]
    public void Puts_continue_if_one_member_is_down_and_another_has_nothing_to_free()
    {
        Start();
        _followers[0].Stop();
        _cluster.Tick(5 * ElectionTicks);

        SetRoom([_followers[1]], BelowReserve);

        Assert.False(DelaysPuts(_cluster.Leader));
    }

    private static bool DelaysPuts(TestNode node) => node.Member.Space!.Limits.AwaitsDiskSpace;

    private void Start(bool hasDefaultHistory = true)
    {
        List<int> numbers = [1, 2, 3];
        var list = numbers.ConvertAll(static number => new StartMember($"n{number}", [TestCluster.UrlOf(number)]));
        foreach (var node in numbers.ConvertAll(number => _cluster.Add(number, [.. list])))
        {
            node.Room = Ample;
            node.Options = new()
            {
                Name = node.Name,
                DataDirectory = TestNode.Path,
                InitialCluster = list,
                SegmentBytes = 1 << 20,
                History = new HistoryKept(TimeSpan.FromHours(1)),
                HasDefaultHistory = hasDefaultHistory,
            };
            node.Start();
        }

        var leader = _cluster.UntilLed();
        _followers = [.. _cluster.Running.Where(node => node != leader)];
        _cluster.Tick(3 * ElectionTicks);
    }

    private void Overwrite()
    {
        for (var count = 0; count < Overwrites; count++)
        {
            StoreSteps.Run(_cluster, new PutCommand("k"u8.ToArray(), new byte[ValueBytes]));
        }

        _cluster.Tick(3 * ElectionTicks);
    }

    // Returns shortly after the members have measured their disks, and well before the next regular health report.
    private void SetRoom(TestNode[] nodes, DiskRoom room)
    {
        Array.ForEach(nodes, node => node.Room = room);
        _cluster.Until(() => nodes.All(node => node.Host.Status.IsShortOfRoom == (room == BelowReserve)));
        _cluster.Tick(MomentTicks);
    }

    private void AssertPutsAreRejected()
    {
        Assert.All(_cluster.Running, static node => Assert.False(DelaysPuts(node)));
        Assert.Equal(ApplyError.NoSpace, _cluster.Apply(new PutCommand("k"u8.ToArray(), default)).Error);
    }

    private void AssertAlarmStays()
    {
        for (var tick = 0; tick < 3 * ElectionTicks; tick++)
        {
            _cluster.Tick(1);
            Assert.Equal(_followers.Length, _cluster.Leader.Host.Status.Alarms.Count);
        }
    }
}

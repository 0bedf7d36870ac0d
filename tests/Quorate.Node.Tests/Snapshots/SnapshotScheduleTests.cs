using Quorate.Raft;

namespace Quorate.Node.Tests.Snapshots;

/// <summary>The schedule bounds both the log size and the bytes written for snapshots.</summary>
public sealed class SnapshotScheduleTests
{
    private readonly SnapshotSchedule _schedule = new(
        new MemberOptions
        {
            Name = "n1",
            DataDirectory = "data",
            InitialCluster = [],
            SnapshotCount = 100,
            SnapshotLogBytes = 1000,
        },
        new LogIndex(50));

    [Fact]
    public void Snapshot_is_due_after_the_configured_entry_count()
    {
        Assert.False(_schedule.IsDue(new LogIndex(149), snapshotBytes: 900));
        Assert.True(_schedule.IsDue(new LogIndex(150), snapshotBytes: 900));
    }

    [Fact]
    public void Snapshot_is_due_after_the_configured_bytes_even_with_few_entries()
    {
        _schedule.Applied(1000);
        Assert.False(_schedule.IsDue(new LogIndex(51), snapshotBytes: 0));

        _schedule.Applied(1);
        Assert.True(_schedule.IsDue(new LogIndex(52), snapshotBytes: 0));

        _schedule.Begun(new LogIndex(52));
        Assert.False(_schedule.IsDue(new LogIndex(52), snapshotBytes: 0));
    }

    [Fact]
    public void Snapshot_of_a_large_state_is_postponed_until_the_log_has_grown_in_proportion()
    {
        _schedule.Applied(1001);
        Assert.False(_schedule.IsDue(new LogIndex(51), snapshotBytes: 80_000));
        Assert.False(_schedule.IsDue(new LogIndex(500), snapshotBytes: 80_000));

        _schedule.Applied(8999);
        Assert.True(_schedule.IsDue(new LogIndex(500), snapshotBytes: 80_000));
        Assert.False(_schedule.IsDue(new LogIndex(51), snapshotBytes: 80_000));
    }
}

using Quorate.Raft;

namespace Quorate.Simulator.Tests;

public sealed class DurableLogTests
{
    private static readonly HardState State = new(new Term(3), NodeId.None);

    // The disk holds entries 1 to 3, all of term 1.
    [Theory]
    [InlineData(1, 3, true)]
    [InlineData(1, 5, true)]
    [InlineData(2, 2, true)]
    [InlineData(1, 2, false)]
    [InlineData(0, 0, false)]
    public void Snapshot_may_replace_the_log_unless_that_loses_entries_after_a_matching_one(
        ulong term, ulong index, bool isAccepted)
    {
        var disk = new DurableLog();
        disk.Apply(new DurableFrame
        {
            HardState = State,
            Base = EntryId.Zero,
            Commit = LogIndex.Zero,
            Entries = [Id(1, 1), Id(1, 2), Id(1, 3)],
        });

        var recovered = new RaftLog(Id(term, index), new ConfigEntry(LogIndex.Zero, ClusterConfig.Empty));

        Assert.Equal(isAccepted, disk.IsSameAs(State, recovered));
        Assert.False(disk.IsSameAs(new HardState(new Term(2), NodeId.None), recovered));
    }

    private static EntryId Id(ulong term, ulong index) => new(new Term(term), new LogIndex(index));
}

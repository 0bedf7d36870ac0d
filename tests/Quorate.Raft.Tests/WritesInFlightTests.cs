namespace Quorate.Raft.Tests;

public class WritesInFlightTests
{
    private static readonly HardState State = new(new Term(1), new NodeId(1));

    [Fact]
    public void Acknowledging_a_write_also_marks_all_earlier_writes_as_durable()
    {
        var writes = new WritesInFlight(default, LogIndex.Zero);
        writes.HandOut(State, new LogIndex(3), bytes: 30, tick: 1, installs: false);
        var second = writes.HandOut(State, new LogIndex(5), bytes: 20, tick: 2, installs: false);

        Assert.True(writes.TryAcknowledge(second));

        Assert.Equal((new LogIndex(5), 0L, true, State),
            (writes.Persisted, writes.Bytes, writes.IsIdle, writes.DurableHardState));
    }

    [Fact]
    public void Acknowledging_a_write_that_is_already_durable_changes_nothing()
    {
        var writes = new WritesInFlight(default, LogIndex.Zero);
        var first = writes.HandOut(State, new LogIndex(3), bytes: 30, tick: 1, installs: false);
        Assert.True(writes.TryAcknowledge(first));

        Assert.False(writes.TryAcknowledge(first));
        Assert.False(writes.TryAcknowledge(WriteId.None));

        Assert.Equal(new LogIndex(3), writes.Persisted);
    }

    [Fact]
    public void Acknowledging_a_write_that_was_never_issued_is_an_error()
    {
        var writes = new WritesInFlight(default, LogIndex.Zero);

        Assert.Throws<InvariantViolationException>(() => writes.TryAcknowledge(new WriteId(1)));
    }

    [Fact]
    public void Completed_write_does_not_advance_the_durable_index_if_its_entries_were_truncated()
    {
        var writes = new WritesInFlight(default, new LogIndex(9));
        var first = writes.HandOut(State, new LogIndex(10), bytes: 10, tick: 1, installs: false);
        writes.TruncateFrom(new LogIndex(10));
        var second = writes.HandOut(State, new LogIndex(10), bytes: 10, tick: 1, installs: false);
        writes.TruncateFrom(new LogIndex(10));
        var third = writes.HandOut(State, new LogIndex(10), bytes: 10, tick: 1, installs: false);

        writes.TryAcknowledge(first);
        Assert.Equal(new LogIndex(9), writes.Persisted);
        writes.TryAcknowledge(second);
        Assert.Equal(new LogIndex(9), writes.Persisted);
        writes.TryAcknowledge(third);
        Assert.Equal(new LogIndex(10), writes.Persisted);
    }

    [Fact]
    public void IsInstalling_stays_true_until_the_last_snapshot_install_is_durable()
    {
        var writes = new WritesInFlight(default, LogIndex.Zero);
        var first = writes.HandOut(State, new LogIndex(10), bytes: 0, tick: 1, installs: true);
        var second = writes.HandOut(State, new LogIndex(20), bytes: 0, tick: 1, installs: true);

        writes.TryAcknowledge(first);
        Assert.True(writes.IsInstalling);
        writes.TryAcknowledge(second);
        Assert.False(writes.IsInstalling);
    }
}

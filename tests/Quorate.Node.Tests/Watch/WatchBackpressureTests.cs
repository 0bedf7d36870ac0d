namespace Quorate.Node.Tests;

public sealed class WatchBackpressureTests
{
    private readonly WatchRoom _room = new(max: 10);

    [Fact]
    public void Full_buffer_accepts_events_again_once_it_has_drained_to_half_its_capacity()
    {
        _room.Take(6);
        Assert.False(_room.IsFull());
        _room.Take(6);
        Assert.True(_room.IsFull());

        Assert.False(_room.Return(6));
        Assert.True(_room.Return(6));
        Assert.False(_room.IsFull());
    }

    // One watcher finds the buffer full, the client reads part of it, and a second watcher checks for space. That check
    // must not clear the full state, or draining the rest would send no resume signal.
    [Fact]
    public void Checking_a_partly_drained_buffer_does_not_clear_its_full_state()
    {
        _room.Take(6);
        _room.Take(6);
        Assert.True(_room.IsFull());
        Assert.False(_room.Return(6));

        Assert.True(_room.IsFull());

        Assert.True(_room.Return(6));
    }

    [Fact]
    public void Draining_a_buffer_that_never_rejected_events_sends_no_resume_signal()
    {
        _room.Take(12);

        Assert.False(_room.Return(12));
    }

    [Fact]
    public void Memory_pressure_lowers_the_full_and_resume_thresholds_to_a_sixteenth()
    {
        var room = new WatchRoom(max: 160);
        room.Take(10);
        Assert.False(room.IsFull());
        Assert.True(room.IsFull(isScarce: true));

        Assert.False(room.Return(4));
        Assert.True(room.IsFull());
        Assert.True(room.Return(1));
    }
}

using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Service;

public sealed class PriorityGateTests
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(1);
    private readonly FakeTimeProvider _clock = new() { AutoAdvanceAmount = TimeSpan.FromTicks(1) };

    [Fact]
    public void Background_work_is_not_paused_when_no_urgent_work_is_running()
    {
        var gate = new PriorityGate(_clock, Long);
        gate.Enter();
        gate.Exit();

        Assert.False(gate.PauseIfBusy());
    }

    [Fact]
    public async Task Background_work_resumes_when_all_urgent_work_has_finished()
    {
        var gate = new PriorityGate(_clock, TimeSpan.FromHours(1));
        gate.Enter();
        gate.Enter();
        var pause = Task.Factory.StartNew(
            gate.PauseIfBusy, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        // The gate reads the clock twice before it pauses. Each poll is a read too.
        var polls = 0;
        await Wait.UntilAsync(() => ReadClock() - polls++ >= 2);

        gate.Exit();
        Assert.False(pause.IsCompleted);
        gate.Exit();

        Assert.True(await pause.WaitAsync(Long));
    }

    // The fake clock advances one tick whenever it is read. Each pause thus measures one tick, and the number of pauses
    // equals the time spent paused.
    [Fact]
    public void Background_work_is_paused_at_most_a_tenth_of_the_time_under_constant_urgent_work()
    {
        var gate = new PriorityGate(_clock, TimeSpan.Zero);
        gate.Enter();

        var pauses = Enumerable.Range(0, 1000).Count(_ => gate.PauseIfBusy());

        var ticks = ReadClock();
        Assert.InRange(pauses, ticks / 20, ticks / 10);
    }

    private long ReadClock() => (_clock.GetUtcNow() - _clock.Start).Ticks;
}

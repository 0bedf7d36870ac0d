using Quorate.Raft;

namespace Quorate.Node.Tests;

public sealed class CompletionsTests
{
    private readonly Completions _completions = new(new InlineCompletions());
    private readonly List<string> _told = [];

    [Fact]
    public void Callbacks_do_not_run_until_the_queued_completions_are_delivered()
    {
        _completions.Add(refused => _told.Add($"transfer {refused}"), (TransferRefusal?)TransferRefusal.UnderWay);
        _completions.Add(left => _told.Add($"leave {left}"), true);
        _completions.Add(new Waiter(_told), ChangeOutcome.NotDone(ChangeRefusal.LastVoter, "it is the last voter"));
        Assert.Empty(_told);

        _completions.Dispatch();

        Assert.Equal(["transfer UnderWay", "leave True", "change LastVoter"], _told);
    }

    [Fact]
    public void Each_waiter_is_completed_once()
    {
        _completions.Add(left => _told.Add($"leave {left}"), false);

        _completions.Dispatch();
        _completions.Dispatch();

        Assert.Single(_told);
    }

    private sealed class Waiter(List<string> told) : IChangeWaiter
    {
        public void Completed(in ChangeOutcome outcome) => told.Add($"change {outcome.Refused}");
    }
}

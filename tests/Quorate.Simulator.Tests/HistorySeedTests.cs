namespace Quorate.Simulator.Tests;

[Trait("Tier", "Simulator")]
public sealed class HistorySeedTests
{
    [Fact]
    public void History_workload_matches_the_model_and_triggers_every_history_fault_kind()
    {
        Assert.True(Workload.TryLoad("history", out var workload, out var error), error);
        var runner = new SeedRunner(new RunOptions { Workload = workload }, from: 1, count: 20);

        Assert.Null(runner.Run()?.Objection);
        Assert.DoesNotContain(
            runner.Faults.NeverFired, kind => kind is >= FaultKind.KeysReverted and <= FaultKind.StampsCorrected);
    }

    [Fact]
    public void Lock_has_one_holder_while_its_prefix_is_edited()
    {
        Assert.True(Workload.TryLoad("lock-edits", out var workload, out var error), error);
        var runner = new SeedRunner(new RunOptions { Workload = workload }, from: 1, count: 3);

        Assert.Null(runner.Run()?.Objection);
        Assert.DoesNotContain(FaultKind.LockSkipped, runner.Faults.NeverFired);
    }
}

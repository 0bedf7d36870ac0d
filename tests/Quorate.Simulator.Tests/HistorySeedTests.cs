namespace Quorate.Simulator.Tests;

[Trait("Tier", "Simulator")]
public sealed class HistorySeedTests
{
    [Fact]
    public void History_edits_and_limits_match_the_model_and_every_case_occurs()
    {
        Assert.True(Workload.TryLoad("history", out var workload, out var error), error);
        var runner = new SeedRunner(new RunOptions { Workload = workload }, from: 1, count: 20);

        Assert.Null(runner.Run()?.Objection);
        Assert.DoesNotContain(
            runner.Faults.NeverFired, kind => kind is >= FaultKind.KeysReverted and <= FaultKind.StampsCorrected);
    }
}

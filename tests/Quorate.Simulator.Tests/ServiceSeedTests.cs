namespace Quorate.Simulator.Tests;

/// <summary>The real service layer under the simulator.</summary>
[Trait("Tier", "Simulator")]
public sealed class ServiceSeedTests
{
    [Fact]
    public void Members_in_any_state_serve_only_requests_that_the_reference_model_permits()
    {
        var faults = new FaultTable();
        static bool IsWanted(FaultKind kind) => kind is >= FaultKind.CallServed and <= FaultKind.CallAtRemoved;

        // Run up to 30 seeds, until every situation that IsWanted selects has occurred. Fixed seeds would not do,
        // because any code change alters which seeds reach the rare situations.
        for (var seed = 1UL; seed <= 3 || (seed <= 30 && faults.NeverFired.Any(IsWanted)); seed++)
        {
            var result = Run(seed % 3 == 0 ? "service-lost-log" : "service", seed);
            Assert.Equal("", result.Objection);
            faults.Add(result.Faults);
        }

        Assert.DoesNotContain(faults.NeverFired, IsWanted);
    }

    [Fact]
    public void Same_seed_produces_the_same_run() =>
        Assert.Equal(Run("service-lost-log", seed: 2).Hash, Run("service-lost-log", seed: 2).Hash);

    private static SeedResult Run(string name, ulong seed)
    {
        Assert.True(Workload.TryLoad(name, out var workload, out var error), error);
        return SeedResult.Of(seed, new RunOptions { Workload = workload });
    }
}

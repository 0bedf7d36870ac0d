namespace Quorate.Simulator.Tests;

/// <summary>The real service layer under the simulator.</summary>
[Trait("Tier", "Simulator")]
public sealed class ServiceSeedTests
{
    [Fact]
    public void Members_grant_only_what_the_model_permits_in_every_state()
    {
        var faults = new FaultTable();
        foreach (var (name, seed) in new[] { ("service", 1u), ("service", 2u), ("service-lost-log", 1u) })
        {
            var result = Run(name, seed);
            Assert.Equal("", result.Objection);
            faults.Add(result.Faults);
        }

        Assert.DoesNotContain(
            faults.NeverFired, kind => kind is >= FaultKind.CallServed and <= FaultKind.CallAtRemoved);
    }

    [Fact]
    public void Seed_determines_the_run() =>
        Assert.Equal(Run("service-lost-log", seed: 2).Hash, Run("service-lost-log", seed: 2).Hash);

    private static SeedResult Run(string name, ulong seed)
    {
        Assert.True(Workload.TryLoad(name, out var workload, out var error), error);
        return SeedResult.Of(seed, new RunOptions { Workload = workload });
    }
}

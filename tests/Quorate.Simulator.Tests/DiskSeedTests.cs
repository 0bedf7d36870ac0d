namespace Quorate.Simulator.Tests;

/// <summary>Disks that lose or corrupt durable data.</summary>
[Trait("Tier", "Simulator")]
public sealed class DiskSeedTests
{
    [Theory]
    [InlineData("rot", 12, "bit-flipped", "sector-zeroed", "write-lost", "write-misdirected")]
    [InlineData("damage", 12, "block-unreadable", "damage-repaired", "value-lost", "watch-failed")]
    [InlineData("lost-log", 12, "log-lost", "slot-lost")]
    [InlineData("spoiled-snapshots", 12, "snapshot-spoiled")]
    [InlineData("corruption", 3, "record-spoiled", "entry-misapplied", "state-repaired")]
    public void Seeds_with_disk_data_loss_pass(string workload, uint seeds, params string[] wanted)
    {
        Assert.True(Workload.TryLoad(workload, out var scenario, out var error), error);
        var faults = new FaultTable();
        for (var seed = 1UL; seed <= seeds; seed++)
        {
            var result = SeedResult.Of(seed, new RunOptions { Workload = scenario });
            Assert.True(result.IsClean, $"seed {seed}: {result.Objection}");
            faults.Add(result.Faults);
        }

        Assert.Empty(faults.NeverFired.Select(FaultTable.NameOf).Intersect(wanted));
    }
}

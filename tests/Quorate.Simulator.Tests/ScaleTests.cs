namespace Quorate.Simulator.Tests;

/// <summary>The scaling model of docs/internals/performance.md, in deterministic virtual time.</summary>
[Trait("Tier", "Simulator")]
public sealed class ScaleTests
{
    [Theory]
    [InlineData(0, 1000, "apply")]
    [InlineData(1, 1000, "egress")]
    [InlineData(2, 1, "latency")]
    [InlineData(3, 64, "latency")]
    public void Put_throughput_is_close_to_the_predicted_bottleneck(int site, int outstanding, string by)
    {
        var bound = Site.All[site].FindBound(members: 3, outstanding, ScaleRun.EntryBytes);

        var rate = ScaleRun.Measure(Site.All[site], members: 3, outstanding);

        Assert.Equal(by, bound.By);
        Assert.InRange(rate / bound.PerSecond, 0.85, 1.05);
    }
}

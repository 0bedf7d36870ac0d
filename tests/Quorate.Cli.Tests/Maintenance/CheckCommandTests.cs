using Quorate.Cli.Ctl.Checks;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Maintenance;

/// <summary>The side effects and verdicts of <c>check</c>. No test depends on the machine's speed.</summary>
public sealed class CheckCommandTests(RealNode node) : IClassFixture<RealNode>
{
    [Fact]
    public async Task Perf_check_gives_a_verdict_and_leaves_no_keys()
    {
        var run = await node.RunAsync("check", "perf", "--duration=200ms", "--auto-compact", "--auto-defrag");

        Assert.Matches($"Throughput.*\n.*Slowest.*\n.*Stddev.*\n{(run.ExitCode == 0 ? "PASS" : "FAIL")}\n$", run.Out);
        Assert.Equal("", (await node.RunAsync("get", "--prefix", "/etcdctl-check-perf/")).Out);
    }

    [Fact]
    public async Task Datascale_check_fails_without_deleting_keys_if_its_prefix_is_not_empty()
    {
        await node.RunAsync("put", "mine/1", "kept");

        var run = await node.RunAsync("check", "datascale", "--prefix=mine/");

        Assert.Equal(3, run.ExitCode);
        Assert.Equal("mine/1\nkept\n", (await node.RunAsync("get", "mine/1")).Out);
    }

    [Theory]
    [InlineData(100, 10, null, "PASS: Throughput is 100 writes/s", "PASS")]
    [InlineData(112, 10, null, "FAIL: Throughput too low: 100 writes/s", "FAIL")]
    [InlineData(100, 501, null, "Slowest request took too long: 0.501000s", "FAIL")]
    [InlineData(100, 2010, null, "Stddev too high: 0.198997s", "FAIL")]
    [InlineData(100, 10, "no leader", "FAIL: ERROR(no leader) -> 1", "FAIL")]
    public void Verdict_uses_the_etcdctl_thresholds(int rate, int lastMs, string? error, string line, string verdict)
    {
        var tally = new PutStatistics();
        for (var i = 0; i < 99; i++)
        {
            tally.Add(TimeSpan.FromMilliseconds(10), error: null);
        }

        tally.Add(TimeSpan.FromMilliseconds(lastMs), error);
        var lines = tally.EvaluateSpeed(rate, TimeSpan.FromSeconds(1));

        Assert.Contains(line, lines);
        Assert.Equal(verdict, lines[^1]);
    }
}

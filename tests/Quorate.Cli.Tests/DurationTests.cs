using System.Text.RegularExpressions;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests;

/// <summary>Every place that accepts a duration accepts the same syntax.</summary>
public sealed class DurationTests(RealNode node) : IClassFixture<RealNode>
{
    [Theory]
    [InlineData("90", 90)]
    [InlineData("1m30s", 90)]
    [InlineData("7d", 604_800)]
    public async Task Client_commands_and_the_shell_accept_durations_with_units(string text, int seconds)
    {
        var grant = await node.RunAsync("lease", "grant", text, "--timeout", text, "--dial-timeout", text);
        var shell = await node.RunScriptAsync(
            $"lock --ttl {text} l; begin --time-limit {text}; put --ttl {text} a b; commit; range a");
        var lease = await node.RunAsync("lease", "timetolive", Regex.Match(shell.Out, "[0-9a-f]{16}").Value);

        Assert.EndsWith($"granted with TTL({seconds}s)\n", grant.Out);
        Assert.Contains($"granted with TTL({seconds}s)", lease.Out);
        Assert.Equal((0, ""), (shell.ExitCode, shell.Error));
    }

    [Theory]
    [InlineData("7d", 168)]
    [InlineData("1H30M", 1.5)]
    [InlineData("2", 2)]
    public void Duration_settings_accept_a_unit_and_use_their_default_unit_for_a_bare_number(string text, double hours)
    {
        var (settings, faults) = StartLineRun.Of(
            "--election-timeout 2s --heartbeat-interval 50", ("ETCD_AUTO_COMPACTION_RETENTION", text));

        Assert.Empty(faults);
        Assert.Equal(TimeSpan.FromHours(hours), settings.Node.History.Period);
        Assert.Equal(2000, settings.Node.ElectionTimeout.TotalMilliseconds);
        Assert.Equal(50, settings.Node.HeartbeatInterval.TotalMilliseconds);
    }
}

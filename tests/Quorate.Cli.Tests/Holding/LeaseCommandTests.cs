using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Holding;

/// <summary>Long-running <c>lease</c> commands and usage errors. The etcdctl transcripts cover the rest.</summary>
public sealed class LeaseCommandTests(RealNode node) : IClassFixture<RealNode>
{
    [Fact]
    public async Task Lease_is_renewed_until_control_c()
    {
        var lease = await GrantAsync("9");
        using var renewing = LongRun.Start(node, "lease", "keep-alive", lease);
        var line = $"lease {lease} keepalived with TTL(9)\n";
        await renewing.AwaitAsync($"{line}{line}");

        var run = await renewing.StopAsync();

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
    }

    [Fact]
    public async Task Keep_alive_stops_when_its_lease_ends()
    {
        var lease = await GrantAsync("9");
        using var renewing = LongRun.Start(node, "lease", "keep-alive", lease);
        await renewing.AwaitAsync("keepalived");
        await node.RunAsync("lease", "revoke", lease);

        var run = await renewing.EndAsync();

        Assert.Equal(0, run.ExitCode);
        Assert.EndsWith($"lease {lease} expired or revoked.\n", run.Out);
    }

    [Fact]
    public async Task Commands_that_need_a_lease_fail_if_it_does_not_exist()
    {
        var revoked = await node.RunAsync("lease", "revoke", "1f");
        var renewed = await node.RunAsync("lease", "keep-alive", "--once", "1f");

        Assert.Equal((1, 1), (revoked.ExitCode, renewed.ExitCode));
        Assert.Matches("^error: .*lease.* (not found|does not exist)", revoked.Error);
        Assert.Matches("^error: .*lease.* (not found|does not exist)", renewed.Error);
    }

    [Theory]
    [InlineData("TTL 'long' is not a duration", "grant", "long")]
    [InlineData("TTL '1500ms' is not a whole number of seconds", "grant", "1500ms")]
    [InlineData("TTL is missing", "grant")]
    [InlineData("'xyz' is not a lease ID", "revoke", "xyz")]
    [InlineData("ID is missing", "timetolive")]
    [InlineData("unknown command 'keepalive', did you mean 'keep-alive'?", "keepalive", "1f")]
    public async Task Invalid_arguments_are_explained(string expected, params string[] words)
    {
        var run = await TestRun.OfAsync(["lease", .. words]);

        Assert.Equal((2, ""), (run.ExitCode, run.Out));
        Assert.Contains(expected, run.Error);
    }

    private async Task<string> GrantAsync(string seconds) =>
        (await node.RunAsync("lease", "grant", seconds)).Out.Split(' ')[1];
}

using System.Text;
using Quorate.Cli.Errors;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Maintenance;

/// <summary>Tests <c>quorate policy</c>, and commands that exceed a policy's limit.</summary>
public sealed class PolicyCommandTests(RealNode node) : IClassFixture<RealNode>
{
    [Fact]
    public async Task Key_limit_of_a_prefix_is_enforced_until_its_policy_is_deleted()
    {
        await RunAsync("policy set /a/ --keep-history 30d --max-bytes 10MiB");
        await RunAsync("policy set /a/ --max-keys 1");
        await RunAsync("put /a/1 v");

        var put = await RunAsync("put /a/2 v --wait 1h -w json");
        var locked = await RunAsync("lock /a/lock");

        Assert.Equal((1, 1), (put.ExitCode, locked.ExitCode));
        Assert.Contains("\"limit_exceeded\"", put.Error);
        Assert.Contains("prefix \"/a/\" has max-keys 1", locked.Error);
        Assert.Matches(@"/a/\s+30d\s+5B\s+10MiB\s+1\s+1\s+88B\s+\S+iB\n", (await RunAsync("policy list")).Out);
        Assert.Contains(
            """
            "prefix":"L2Ev","keep_history_seconds":2592000,"max_bytes":10485760,"max_keys":1,"used_bytes":5,
            """,
            (await RunAsync("policy get /a/ -w json")).Out);
        Assert.Matches(@"space\s+/a/\s+88B\s+0B\n", (await RunAsync("top")).Out);
        Assert.Equal("Policy for prefix /a/ deleted\n", (await RunAsync("policy delete /a/")).Out);
        Assert.Equal(0, (await RunAsync("put /a/2 v")).ExitCode);
        Assert.Contains("no policy for prefix /a/", (await RunAsync("policy delete /a/")).Error);
    }

    [Theory]
    [InlineData("set /h/ --keep-history 3m", "n", true)]
    [InlineData("delete /h/", "n", true)]
    [InlineData("delete /h/", "y", false)]
    [InlineData("set /h/ --keep-history 3m --yes", "n", false)]
    [InlineData("set /h/ --keep-history 90d", "n", false)]
    public async Task Shortening_a_retention_at_a_terminal_needs_confirmation(string line, string reply, bool isKept)
    {
        await RunAsync("policy set /h/ --keep-history 30d");

        var run = await TestRun.OfAsync(
            ["--endpoints", node.Endpoint, "policy", .. line.Split(' ')], terminal: true,
            Encoding.UTF8.GetBytes(reply + "\n"), interactive: true);

        Assert.Equal(isKept ? 1 : 0, run.ExitCode);
        Assert.Equal(isKept, (await RunAsync("policy get /h/")).Out.Contains("30d", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Shortening_a_retention_in_a_script_warns_and_spells_out_minutes()
    {
        await RunAsync("policy set /s/ --keep-history 30d");

        var run = await RunAsync("policy set /s/ --keep-history 3m");

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("from 30d to 3 minutes", run.Error);
        await RunAsync("policy delete /s/");
    }

    [Theory]
    [InlineData("app/* --max-keys 1", "the prefix app/ covers")]
    [InlineData("10.0.0.0/8 --max-keys 1", "use --for-user")]
    [InlineData("--for-user 10.0.0.0/8 --max-leases 1", "address ranges are not supported")]
    [InlineData("--for-user app-* --max-leases 1", "wildcards")]
    [InlineData("2024/1 --max-keys 1", "^$")]
    public async Task Name_that_looks_like_a_pattern_causes_a_warning(string line, string warning)
    {
        var run = await RunAsync($"policy set {line}");

        Assert.Equal(0, run.ExitCode);
        Assert.Matches(warning, run.Error);
    }

    [Fact]
    public async Task Setting_a_user_limit_to_zero_removes_that_limit()
    {
        await RunAsync("policy set --for-user bob --max-requests-per-second 5 --max-watchers 6 --max-leases 7");
        await RunAsync("policy set --for-user bob --max-watchers 0");

        Assert.Matches(@"bob\s+5\s+0\s+-\s+0\s+7\n", (await RunAsync("policy get --for-user bob")).Out);
        Assert.Equal(1, (await RunAsync("policy get bob")).ExitCode);
        Assert.Equal(0, (await RunAsync("policy delete --for-user bob")).ExitCode);
    }

    [Theory]
    [InlineData("set --user bob --max-leases 1", "--for-user NAME")]
    [InlineData("delete", "either a PREFIX")]
    [InlineData("delete /x/ --for-user bob", "either a PREFIX")]
    [InlineData("set /x/", "at least one of --keep-history")]
    [InlineData("set /x/ --max-leases 1", "applies to a user")]
    [InlineData("set --for-user bob --max-keys 1", "applies to a prefix")]
    [InlineData("set /x/ --keep-history 30", "with a unit")]
    [InlineData("set /x/ --max-bytes=-1", "is not a size")]
    public async Task Invalid_policy_arguments_are_usage_errors(string line, string expected)
    {
        var run = await RunAsync($"policy {line}");

        Assert.Equal(ExitCodes.Usage, run.ExitCode);
        Assert.Contains(expected, run.Error);
    }

    private Task<TestRun> RunAsync(string line) => node.RunAsync(line.Split(' '));
}

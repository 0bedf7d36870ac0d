using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests;

/// <summary>What the Tab key offers.</summary>
public sealed class CompletionTests(RealNode node) : IClassFixture<RealNode>
{
    [Theory]
    [InlineData("sna", "snapshot")]
    [InlineData("snapshot ", "list members merge restore save status verify")]
    [InlineData("--endpoints a:1 endpoint h", "hashkv health")]
    [InlineData("snapshot restore f --bu", "--bump-revision")]
    [InlineData("get a -w j", "json")]
    [InlineData("check perf --load=m", "--load=m --load=medium")]
    [InlineData("completion z", "zsh")]
    [InlineData("snapshot save ", "")]
    [InlineData("get --timeout never ", "")]
    [InlineData("get --timeout ", "")]
    [InlineData("get -w ", "fields json simple table wide")]
    [InlineData("get --endpoints a --endpoints b ", "")]
    public async Task Completion_offers_commands_and_options_and_option_values(string typed, string offered) =>
        Assert.Equal(offered, string.Join(' ', await CompleteAsync(typed)));

    [Fact]
    public async Task Completion_offers_no_keys_if_the_node_is_unreachable() =>
        Assert.Empty(await CompleteAsync($"get --endpoints {Ports.TakeAddress()} "));

    [Fact]
    public async Task Keys_and_members_are_completed_from_the_endpoints_on_the_command_line()
    {
        var many = string.Concat(Enumerable.Range(0, 120).Select(static i => $"put app/many/{i} 1\n"));
        await node.RunWithAsync($"\n{many}put \"app/with blank\" 1\nput \"app/x\\ny\" 1\nput zoo 1\n\n\n", "txn");

        // By default, completion silently gives up after two seconds.
        var at = $"--endpoints {node.Endpoint} --timeout 30s";

        Assert.Equal(["app/", "zoo"], await CompleteAsync($"get {at} --prefix "));
        Assert.Equal(["app/many/", "app/with blank"], await CompleteAsync($"{at} del app/"));
        Assert.Equal(["app/with blank"], await CompleteAsync($"watch {at} 'app/with b"));
        Assert.Empty(await CompleteAsync($"put {at} zoo "));
        Assert.Equal(["n1"], await CompleteAsync($"member remove {at} "));
    }

    private static async Task<string[]> CompleteAsync(string typed)
    {
        var run = await TestRun.OfAsync(["__complete", $"quorate {typed}"]);
        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        return run.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}

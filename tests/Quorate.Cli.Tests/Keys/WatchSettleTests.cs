using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Keys;

/// <summary>What the command of <c>watch</c> receives with <c>--settle</c> and <c>--stdin</c>.</summary>
public sealed class WatchSettleTests(RealNode node) : IClassFixture<RealNode>
{
    [FactNeeding(Needs.Unix, "sh")]
    public async Task Command_runs_at_the_start_and_once_for_an_import_even_if_it_fails()
    {
        using var folder = new TempFolder();
        var runs = Path.Combine(folder, "runs");
        var start = (await node.Client.Kv.PutAsync("elsewhere", "1")).Header.Revision;
        using var watch = LongRun.Start(
            node, "watch", "burst/", "--prefix", "--initial", "--settle=10ms", "--", "sh", "-c",
            "echo $QUORATE_WATCH_REVISION >>\"$0\"; exit 3", runs);
        await watch.AwaitErrorAsync($"'sh' exited with code 3 at revision {start};");

        var keys = string.Concat(Enumerable.Range(0, 30).Select(number => $"K{number}=secret\n"));
        await node.RunWithAsync(keys, "import", "-", "--prefix=burst/");
        await watch.AwaitErrorAsync($"at revision {start + 1};");
        await node.RunAsync("del", "burst/K0");
        await watch.AwaitErrorAsync($"at revision {start + 2};");
        var run = await watch.StopAsync();

        Assert.Equal((0, ""), (run.ExitCode, run.Out));
        Assert.Equal($"{start}\n{start + 1}\n{start + 2}\n", await File.ReadAllTextAsync(runs));
    }

    [FactNeeding(Needs.Unix, "sh")]
    public async Task Failed_command_runs_again_after_an_outage()
    {
        using var folder = new TempFolder();
        var runs = Path.Combine(folder, "runs");
        await using var cluster = await Testing.TestCluster.StartAsync();
        using var watch = LongRun.StartAt(
            cluster.ConnectionString,
            [
                "watch", "app/", "--prefix", "--initial", "--settle=10ms", "--timeout=1m", "--dial-timeout=1m", "--",
                "sh", "-c", "echo run >>\"$0\"; exit $(wc -l <\"$0\")", runs,
            ]);
        await watch.AwaitErrorAsync("'sh' exited with code 1 at revision 1;");

        await cluster.Nodes[0].StopAsync();
        await watch.AwaitErrorAsync("the watch has no connection");
        await cluster.Nodes[0].StartAsync();

        await watch.AwaitErrorAsync("'sh' exited with code 2 at revision 1;");
        await watch.StopAsync();
    }

    [TheoryNeeding(Needs.Unix, "sh")]
    [InlineData(256, false)]
    [InlineData(256, true)]
    [InlineData(200_000, true)]
    public async Task Value_that_cannot_be_a_variable_is_piped_or_reported(int length, bool pipes)
    {
        using var folder = new TempFolder();
        var file = Path.Combine(folder, "value");
        byte[] value = [.. Enumerable.Range(0, length).Select(number => (byte)number)];
        var put = await node.Client.Kv.PutAsync("cert", value);

        using var watch = LongRun.Start(
            node, "watch", "cert", $"--rev={put.Header.Revision}", $"--stdin={pipes}", "--", "sh", "-c",
            "cat >\"$0\"; exit 1", file);
        var run = await watch.EndAsync();

        Assert.Equal(pipes ? value : [], await File.ReadAllBytesAsync(file));
        Assert.Equal(!pipes, run.Error.Contains("the command for \"cert\" runs without QUORATE_WATCH_VALUE"));
    }

    [Theory]
    [InlineData("need a command", "--settle=1s")]
    [InlineData("need a command", "--stdin")]
    [InlineData("'soon' is not a duration", "--settle=soon", "--", "true")]
    [InlineData("cannot be combined", "--settle=1s", "--stdin", "--", "true")]
    public async Task Invalid_options_are_rejected(string expected, params string[] options)
    {
        var run = await node.RunAsync(["watch", "a", .. options]);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains(expected, run.Error);
    }
}

using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Keys;

/// <summary>Runs the <c>watch</c> command against a real node.</summary>
public sealed class WatchCommandTests : IAsyncLifetime
{
    private readonly RealNode _node = new();

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Watch_warns_while_it_has_no_connection()
    {
        await using var cluster = await Testing.TestCluster.StartAsync();
        await cluster.Client.Kv.PutAsync("key", "before");
        using var watch = LongRun.StartAt(
            cluster.ConnectionString, ["watch", "key", "--rev", "1", "--dial-timeout", "1m", "--wait", "1m"]);
        await watch.AwaitAsync("before");

        await cluster.Nodes[0].StopAsync();
        await watch.AwaitErrorAsync("warning: the watch has no connection");
        await cluster.Nodes[0].StartAsync();
        await watch.AwaitErrorAsync("the watch has resumed");

        Assert.Equal(0, (await watch.StopAsync()).ExitCode);
    }

    [Fact]
    public async Task Changes_are_printed_as_they_come_until_control_c()
    {
        await _node.RunAsync("put", "a/1", "one");
        using var watch = LongRun.Start(_node, "watch", "a/", "--prefix", "--rev", "2", "--prev-kv");
        await watch.AwaitAsync("PUT\na/1\none\n");

        await _node.RunAsync("put", "b", "not this one");
        await _node.RunAsync("put", "a/1", "eins");
        await _node.RunAsync("del", "a/1");
        await watch.AwaitAsync("DELETE");
        var run = await watch.StopAsync();

        Assert.Equal(
            (0, "PUT\na/1\none\nPUT\na/1\none\na/1\neins\nDELETE\na/1\neins\na/1\n\n", ""),
            (run.ExitCode, run.Out, run.Error));
    }

    [Fact]
    public async Task Json_has_one_document_per_response()
    {
        await _node.RunAsync("put", "a", "1");
        using var watch = LongRun.Start(_node, "watch", "a", "--rev", "2", "-w", "json");
        await watch.AwaitAsync("\n");

        var run = await watch.StopAsync();

        Assert.Matches(
            """
            ^{"Header":{"cluster_id":\d+,"member_id":\d+,"revision":2,"raft_term":\d+},
            "Events":\[{"kv":{"key":"YQ==","create_revision":2,"mod_revision":2,"version":1,"value":"MQ=="}}\],
            "CompactRevision":0,"Canceled":false,"Created":false}\n$
            """.Replace("\n\"", "\"", StringComparison.Ordinal),
            run.Out);
    }

    [Fact]
    public async Task Terminal_shows_one_line_per_change()
    {
        await _node.RunAsync("put", "a", "1");
        await _node.RunAsync("del", "a");
        using var watch = LongRun.Start(_node, "watch", "a", "--rev", "2", "-w", "table");
        await watch.AwaitAsync("DELETE");

        var run = await watch.StopAsync();

        Assert.StartsWith("revision  change  key  value\n       2  PUT     a    1\n", run.Out);
        Assert.Contains("\n       3  DELETE  a    -\n", run.Out);
    }

    [FactNeeding(Needs.Unix, "sh")]
    public async Task Command_is_run_for_each_change()
    {
        var file = Path.GetTempFileName();
        await _node.RunAsync("put", "a", "it's \"1\"");
        await _node.RunAsync("put", "a", "2");
        await _node.RunAsync("del", "a");
        const string script =
            "echo \"$ETCD_WATCH_REVISION $ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_KEY $ETCD_WATCH_VALUE\" >> \"$1\";"
            + "echo \"$QUORATE_WATCH_REVISION $QUORATE_WATCH_EVENT_TYPE $QUORATE_WATCH_KEY <$QUORATE_WATCH_VALUE>\""
            + " >> \"$1\"; test $QUORATE_WATCH_EVENT_TYPE = PUT";

        using var watch = LongRun.Start(
            _node, "watch", "a", "--rev", "2", "--", "sh", "-c", script, "--prefix", file);
        var run = await watch.EndAsync();
        var told = await File.ReadAllTextAsync(file);
        File.Delete(file);

        Assert.Equal((1, "error: 'sh' exited with code 1\n"), (run.ExitCode, run.Error));
        Assert.Equal(
            """
            4 "PUT" "a" "it's \"1\""
            2 PUT a <it's "1">
            4 "PUT" "a" "2"
            3 PUT a <2>
            4 "DELETE" "a" ""
            4 DELETE a <>

            """,
            told);
    }

    [Fact]
    public async Task Watch_fails_if_the_command_to_run_does_not_exist()
    {
        await _node.RunAsync("put", "a", "1");
        using var watch = LongRun.Start(_node, "watch", "a", "--rev=2", "--", "no-such-command", "");

        var run = await watch.EndAsync();

        Assert.Equal(1, run.ExitCode);
        Assert.StartsWith("error: cannot run 'no-such-command': ", run.Error);
    }

    [Fact]
    public async Task Interactive_mode_starts_the_watches_requested_on_standard_input()
    {
        await _node.RunAsync("put", "a", "1");
        await _node.RunAsync("put", "b", "2");
        using var watch = LongRun.StartWith(
            _node, "watch a --rev 2\n\nwatch \"b\" c --rev=2\nwatch\nwatsch a\nwatch a --rev few\n", "watch", "-i");
        await watch.AwaitAsync("PUT\na\n1\n");
        await watch.AwaitAsync("PUT\nb\n2\n");
        await watch.AwaitErrorAsync("'few'");

        var run = await watch.StopAsync();

        Assert.Equal(0, run.ExitCode);
        Assert.Equal(
            """
            error: KEY is missing
            error: unknown request 'watsch a'; expected `watch KEY` or `progress`
            error: --rev 'few' is not a whole number

            """,
            run.Error);
    }

    [Fact]
    public async Task Watch_from_a_compacted_revision_fails_with_an_error()
    {
        await _node.RunAsync("put", "a", "1");
        await _node.RunAsync("put", "a", "2");
        await _node.RunAsync("compaction", "3");
        using var watch = LongRun.Start(_node, "watch", "a", "--rev", "2");

        var run = await watch.EndAsync();

        Assert.Equal((1, ""), (run.ExitCode, run.Out));
        Assert.Contains("compacted", run.Error);
    }

    [Theory]
    [InlineData("KEY is missing", "watch")]
    [InlineData("KEY is missing", "watch", "--", "echo")]
    [InlineData("--prefix cannot be combined with RANGE_END", "watch", "a", "b", "--prefix")]
    public async Task Conflicting_options_are_reported(string expected, params string[] words)
    {
        var run = await TestRun.OfAsync(words);

        Assert.Equal((2, ""), (run.ExitCode, run.Out));
        Assert.Contains(expected, run.Error);
    }
}

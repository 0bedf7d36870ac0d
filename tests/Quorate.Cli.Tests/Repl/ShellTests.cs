using System.Text;
using Quorate.Cli.Platform;
using Quorate.Cli.Tests.Fakes;
using Quorate.Protocol;

namespace Quorate.Cli.Tests.Repl;

/// <summary>Runs complete shell sessions against an in-process node.</summary>
public sealed class ShellTests(RealNode node) : IClassFixture<RealNode>
{

    private const string Layout =
        """
        K 1234                                                                       .4
        V 5678                                                                       Vx
        K 1235                                                                       .5
        V 68656c6c 6f20776f 726c642c 20746869 73206973 206d6f72 65207468 616e206f    hello world, this is more than o
        V 6e652072 6f772e00 ff                                                       ne row...
        Displayed 2 key/value pairs
        K 1234                                                                       .4
        K 1235                                                                       .5
        Displayed 2 key/value pairs
        K "\x124"
        V "Vx"
        K "\x125"
        V "hello world, this is more than one row.\x00\xff"
        Displayed 2 key/value pairs

        """;

    [Fact]
    public async Task Script_lines_run_in_order()
    {
        var run = await RunAsync(
            """
            # The seventh step of Permazen's how-to.
            kvput 1234 5678
            kvget 1234; kvget -s 1234
            kvremove 1234

            kvget 1234
            """,
            "--kv-mode");

        Assert.Equal((0, "5678\n\"Vx\"\nnull\n", ""), (run.ExitCode, run.Out, run.Error));
    }

    [Fact]
    public async Task Keys_and_values_are_parsed_as_text_without_the_kv_mode_flag()
    {
        var run = await RunAsync(
            "put color green\nget color\nget \"no such\"\nkvput color \"a \\\"b\\\"\"; kvget color");

        Assert.Equal((0, "\"green\"\nnull\n\"a \\\"b\\\"\"\n"), (run.ExitCode, run.Out));
    }

    [Fact]
    public async Task A_failed_command_skips_the_rest_of_its_line_but_later_lines_still_run()
    {
        var run = await RunAsync("kvput 01 02\nkvgte 01; kvget 01\nkvget 01\nquit\nkvget 01", "--kv-mode");

        Assert.Equal((1, "02\nBye\n"), (run.ExitCode, run.Out));
        Assert.Equal(
            "error: line 2: unknown command 'kvgte', did you mean 'kvget'? Type `help` for a list of commands\n",
            run.Error);
    }

    [Theory]
    [InlineData("kvget", "KEY is missing; usage: kvget [-n] [-s] [-range] KEY [MAXKEY] [LIMIT]")]
    [InlineData("kvget xy", "KEY 'xy' is not hexadecimal (such as 01af); to use it as text, quote it: \"xy\"")]
    [InlineData("kvget -x 12", "unknown option '-x'")]
    [InlineData("kvget --range 12", "unknown option '--range', did you mean '-range'?")]
    [InlineData("kvget 12 13", "a range of keys needs -range: kvget -range KEY MAXKEY")]
    [InlineData("kvget -range 12 13 x", "LIMIT 'x' is not a number of keys")]
    [InlineData("kvget -range 12 13 1 14", "unexpected argument '14'")]
    [InlineData("kvget \"\"", "the key must not be empty")]
    [InlineData("kvput 12", "VALUE is missing")]
    [InlineData("raft-add nodeA", "ADDRESS is missing; usage: raft-add ID ADDRESS")]
    [InlineData("raft-add \"\" 10.0.0.1", "ID is empty")]
    [InlineData("kvremove -range 12 00", "no key is below this MAXKEY")]
    [InlineData("commit", "no transaction is open")]
    [InlineData("retry", "no open or failed transaction")]
    [InlineData("begin sometimes", "'sometimes' is not an isolation level; use one of linearizable")]
    [InlineData("begin eventual --priority", "only a linearizable transaction")]
    [InlineData("begin --time-limit soon", "'soon' is not a duration")]
    [InlineData("incr 01 1.5", "DELTA '1.5' is not a 64-bit integer")]
    [InlineData("member", "a subcommand is required: list")]
    [InlineData("member lst", "did you mean 'list'?")]
    [InlineData("lease grant 99999999999999999", "is too long")]
    [InlineData("lease grant", "TTL is missing; usage: lease grant TTL")]
    [InlineData("status --endpoints x", "unknown option '--endpoints'")]
    [InlineData("txn conflcts", "did you mean 'conflicts'?")]
    [InlineData("unwatch 1", "no watch has the number '1'")]
    [InlineData("unlock 01", "does not hold 01")]
    [InlineData("kvload /no/such/file", "cannot be read")]
    [InlineData("kvsave /no/such/file", "cannot be written")]
    [InlineData("help kvgt", "unknown command 'kvgt', did you mean 'kvget'?")]
    [InlineData("kvget \"12", "has no closing quote")]
    public async Task An_invalid_line_gets_a_one_line_error_with_the_correct_usage(string line, string expected)
    {
        // Nothing listens on this endpoint, so the expected error shows that the line was rejected without a request.
        var run = await TestRun.OfAsync(
            ["shell", "--kv-mode", "--endpoints", Ports.TakeAddress()], input: Encoding.UTF8.GetBytes(line));

        Assert.Equal((1, ""), (run.ExitCode, run.Out));
        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
        Assert.Single(run.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public async Task Kvget_prints_a_range_in_the_same_format_as_Permazen()
    {
        await RunAsync(
            "kvput 1234 5678; kvput 1235 \"hello world, this is more than one row.\\x00\\xff\"", "--kv-mode");

        var run = await RunAsync("kvget -range 12\nkvget -n -range 12 13\nkvget -s -range 12", "--kv-mode");

        Assert.Equal(Layout, run.Out);
    }

    [Theory]
    [InlineData("kvget -range 12", "12..13")]
    [InlineData("kvget -range 12 14", "12..14")]
    [InlineData("kvget -range 12 \"\"", "12..00")]
    [InlineData("kvget -range \"\"", "00..00")]
    [InlineData("kvremove -range 12", "12..13")]
    [InlineData("kvremove -range 12 14", "12..14")]
    [InlineData("kvremove -range \"\"", "00..00")]
    public async Task Get_and_remove_select_the_same_range(string line, string expected)
    {
        await using var store = await FakeStore.StartAsync();

        await TestRun.OfAsync(["shell", "--kv-mode", "-c", line, "--endpoints", store.Endpoint]);

        var (key, end) = store.Seen.Last() switch
        {
            RangeRequest range => (range.Key, range.RangeEnd),
            var request => (((DeleteRangeRequest)request).Key, ((DeleteRangeRequest)request).RangeEnd),
        };
        Assert.Equal(expected, $"{Convert.ToHexString(key.Span)}..{Convert.ToHexString(end.Span)}");
    }

    [Theory]
    [InlineData("kvget -range 12 13 1", 1, false)]
    [InlineData("kvget -n -range 12", 0, true)]
    public async Task Shell_fetches_only_the_keys_and_values_that_it_displays(string line, int limit, bool keysOnly)
    {
        await using var store = await FakeStore.StartAsync();

        await TestRun.OfAsync(["shell", "--kv-mode", "-c", line, "--endpoints", store.Endpoint]);

        var range = Assert.IsType<RangeRequest>(store.Seen.Last());
        Assert.Equal((limit, keysOnly), (range.Limit, range.KeysOnly));
    }

    [Fact]
    public async Task Read_only_mode_rejects_changes()
    {
        await RunAsync("kvput 77 05", "--kv-mode");

        var run = await RunAsync("kvput 77 02\nkvremove 77\nraft-remove n1\nkvget 77", "--kv-mode", "--read-only");

        Assert.Equal((1, "05\n"), (run.ExitCode, run.Out));
        Assert.Equal(3, run.Error.Split("--read-only").Length - 1);
    }

    [Fact]
    public async Task Files_run_before_commands_and_the_first_failure_stops_the_run()
    {
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "kvput 01 02\nkvget 01\n");

        var run = await RunAsync(
            "kvget 99", "--kv-mode", "-c", "kvget -s 01", "-c", "kvget x", "-c", "quit", "-f", file);
        File.Delete(file);

        Assert.Equal((1, "02\n\"\\x02\"\n"), (run.ExitCode, run.Out));
        Assert.StartsWith("error: -c line 1: KEY 'x'", run.Error);
    }

    [Fact]
    public async Task A_missing_script_file_prints_an_error_and_exits_with_1()
    {
        var run = await RunAsync("", "-f", "/no/such/file");

        Assert.Equal((1, ""), (run.ExitCode, run.Out));
        Assert.StartsWith("quorate shell: -f /no/such/file cannot be read: ", run.Error);
    }

    [Fact]
    public async Task Error_from_an_unconfigured_node_suggests_the_raft_add_shell_command()
    {
        var unconfigured = new RealNode { IsUnconfigured = true };
        await unconfigured.InitializeAsync();
        const string script = "begin --read-only --time-limit 1h; commit; put a b";

        var run = await TestRun.OfAsync(["shell", "-c", script, "--endpoints", unconfigured.Endpoint]);
        await unconfigured.DisposeAsync();

        Assert.Contains("Committed 0 writes", run.Out);
        Assert.Contains("run `raft-add ID ADDRESS` with its own id and address", run.Error);
    }

    [Fact]
    public async Task Shell_adds_no_second_hint_to_an_error_that_already_suggests_a_command()
    {
        await using var follower = await FakeCluster.StartAsync(
            ("POST /leader/step-down", 503, FakeCluster.Refusal("no_leader", "no_leader", "because")));

        var run = await TestRun.OfAsync(["shell", "-n", "-c", "raft-step-down", "--endpoints", follower.Endpoint]);

        Assert.Equal(
            "error: -c line 1: current role is not leader; try \"raft-status\" for more info\n", run.Error);
    }

    [Fact]
    public async Task A_command_waits_for_an_election_to_finish()
    {
        const string noLeader = "etcdserver: no leader";
        await using var store = (await FakeStore.StartAsync()).ThatSays(noLeader, noLeader);

        var run = await TestRun.OfAsync(["shell", "-n", "-c", "put a b", "--endpoints", store.Endpoint]);

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Equal(3, store.Seen.Count);
    }

    [Fact]
    public async Task Typed_lines_can_be_recalled_completed_cancelled_and_saved()
    {
        var history = Path.GetTempFileName();
        await File.WriteAllTextAsync(history, "kvput 01 02\n");

        // Type Ctrl-C (\u0003) before any command has been entered. It should discard the current line, but typed later
        // it could cancel a command that is still running.
        var keys = new TypedKeys("kvput 01 \u0003^\nkvg\t01\n\u0004");

        var run = await TypeAsync(node.Endpoint, keys, "--kv-mode", "--history-file", history);
        var kept = await File.ReadAllLinesAsync(history);
        File.Delete(history);

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.EndsWith(
            "KeyValue> kvput 01 ^C\nKeyValue> kvput 01 02\nKeyValue> kvget 01\n02\nKeyValue>\n",
            TerminalScreen.Of(run.Out));
        Assert.Equal(["kvput 01 02", "kvget 01"], kept);
    }

    [Fact]
    public async Task Control_c_cancels_a_command()
    {
        await using var store = (await FakeStore.StartAsync()).ThatHangs();
        var keys = new TypedKeys("put 01 02\n\u0003get 03\n\u0004") { BeforeInterrupt = store.IsAsked };

        var run = await TypeAsync(store.Endpoint, keys, "--kv-mode");

        Assert.Equal((0, "error: interrupted; the write may have been applied, so check before retrying\n"),
            (run.ExitCode, run.Error));
        Assert.EndsWith("KeyValue> get 03\nnull\nKeyValue>\n", TerminalScreen.Of(run.Out));
    }

    [Fact]
    public async Task Banner_and_help_match_their_golden_screen()
    {
        const string typed = "help\nhelp kvget\nquit\n";

        ScreenFile.Demand(
            "shell",
            ("80 columns, --kv-mode", await LookAsync(typed, "TERM=xterm")),
            ("80 columns, --kv-mode, NO_COLOR=1", await LookAsync(typed, "NO_COLOR=1")),
            ("80 columns, --kv-mode, TERM=dumb", await LookAsync(typed, "TERM=dumb")),
            ("a pipe, --kv-mode", (await RunAsync(typed, "--kv-mode")).Out));
    }

    private async Task<string> LookAsync(string typed, string variable)
    {
        var run = await TestRun.OfAsync(
            ["shell", "--kv-mode", "--endpoints", node.Endpoint],
            terminal: true,
            input: Encoding.UTF8.GetBytes(typed),
            interactive: true,
            keys: new TypedKeys(typed),
            environment: variable);
        return TerminalScreen.Of(run.Out
            .Replace(node.Endpoint, "127.0.0.1:10001", StringComparison.Ordinal)
            .Replace(CliVersion.Number, "VERSION", StringComparison.Ordinal));
    }

    private Task<TestRun> RunAsync(string script, params string[] options) => TestRun.OfAsync(
        ["shell", "--endpoints", node.Endpoint, .. options], input: Encoding.UTF8.GetBytes(script));

    private static Task<TestRun> TypeAsync(string endpoint, TypedKeys keys, params string[] options) => TestRun.OfAsync(
        ["shell", "--endpoints", endpoint, .. options],
        terminal: true, interactive: true, keys: keys, environment: "NO_COLOR=1");
}

using System.Text.Json;
using Quorate.Cli.Ctl;
using Quorate.Cli.Network;
using Quorate.Cli.Platform;
using Quorate.Cli.Shell;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Repl;

/// <summary>What lasts from one command of a shell to the next: transactions, watches, locks.</summary>
public sealed class ShellSessionTests(RealNode node) : IClassFixture<RealNode>, IAsyncLifetime
{
    private const string Begin = "begin --time-limit 1h";

    public Task InitializeAsync() => node.RunAsync("del", "--all");

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData($"{Begin}\nput a 1\nput b 1\ncommit\nput c 1", 0, "abc")]
    [InlineData($"{Begin}\nput a 1\nrollback\nput c 1", 0, "c")]
    [InlineData($"{Begin}\nput a 1\nptu b 1\ncommit\nput c 1", 1, "c")]
    [InlineData($"{Begin}\nput a 1\nput b\ncommit\nretry\ncommit", 1, "")]
    [InlineData($"{Begin}; put a 1; put b; commit\nput c 1", 1, "c")]
    [InlineData($"{Begin}; put a \"1\nput b 1\ncommit\nput c 1", 1, "c")]
    [InlineData("begin --no-such\nput a 1\ncommit\nput c 1", 1, "c")]
    [InlineData("begin read-committed\nput a 1\nput b 1\ncommit\nput c 1", 1, "c")]
    [InlineData($"put c 1\n{Begin}\nput a 1", 1, "c")]
    [InlineData("txn\nmod(\"a\") = \"0\"\n\nput a 1\n\nput b 1\n\nput c 1", 0, "ac")]
    [InlineData("txn\nnonsense\n\nput a 1\n\nput b 1\n\nput c 1", 1, "c")]
    public async Task Script_commits_all_of_a_transaction_or_none(string script, int exitCode, string keys)
    {
        var run = await node.RunScriptAsync(script);

        var left = await node.RunAsync("get", "--prefix", "", "--keys-only");
        Assert.Equal((exitCode, keys), (run.ExitCode, left.Out.ReplaceLineEndings("")));
    }

    [Theory]
    [InlineData("incr n; incr n -5; get --counter n", @"^1\n-4\n-4\n$")]
    [InlineData($"incr n; {Begin}; incr n 2; get --counter n; rollback", @"\n3\nRolled back 1 write\n$")]
    [InlineData($"put a 1; {Begin}; put b 2; get -n -range \"\"; commit", @"K ""a""\nK ""b""\nDisplayed 2")]
    [InlineData("begin --detached --label mine; raft-status", @"\* \w{16} +Open +R/W +linearizable +\d+ +pin +mine")]
    [InlineData("begin EVENTUAL_COMMITTED --time-limit 1h", "eventual-committed, read-only")]
    [InlineData("watch --once a; put a 1; put a 2; watch", @"it\n\[watch 1\] r\d+ PUT a 1\nNothing is watched\n$")]
    [InlineData("watch a; watch b; unwatch 1; put a 1; put b 2", @"it\n\[watch 2\] r\d+ PUT b 2\n$")]
    [InlineData("\\timing; get a; \\timing off; get a", @"on.\nnull\nTime: [\d.]+ ms\nTiming is off.\nnull\n$")]
    [InlineData("lease grant 600; member list; status", @"granted(.*\n).*started, n1.*\n.*role=leader")]
    public async Task Commands_print_the_expected_output(string script, string pattern)
    {
        var run = await node.RunScriptAsync(script, "--log-level", "debug");

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Matches(pattern, run.Out);
    }

    [Theory]
    [InlineData("incr a")]
    [InlineData("kvload x")]
    [InlineData("lock a")]
    [InlineData("lease grant 5")]
    [InlineData("member remove n1")]
    [InlineData("begin --priority")]
    [InlineData("txn\n\nput a 1")]
    public async Task Read_only_shell_rejects_writes(string script) =>
        Assert.Contains("--read-only", (await node.RunScriptAsync(script, "--read-only")).Error);

    [Fact]
    public async Task Shell_holds_its_lock_and_open_transaction_until_it_exits()
    {
        const string look = "raft-status; lock --try --ttl 600 door; unlock door";
        await using (var shell = await LiveShell.StartAsync(node, variable: null))
        {
            await shell.EnterAsync("lock --ttl 600 door", "begin --detached --label report");

            var meanwhile = await node.RunScriptAsync(look);
            Assert.Matches("pin +report", meanwhile.Out);
            Assert.Contains("another client holds door", meanwhile.Error);
        }

        var after = await node.RunScriptAsync(look);
        Assert.Matches("Open transactions +: 0\n\nLocked door", after.Out);
    }

    [Fact]
    public async Task Retry_command_also_replays_commands_typed_after_the_transaction_failed()
    {
        await using var shell = await LiveShell.StartAsync(node, "NO_COLOR");
        await shell.EnterAsync($"{Begin}; put a 1");
        await node.RunScriptAsync("put x 1; put x 2");
        await node.RunAsync("compact");
        await shell.EnterAsync("get x");
        await shell.SeeAsync("warning");

        shell.Type("put b 2\nretry\ncommit\n");

        await shell.SeeAsync("> put a 1> get x\"2\"> put b 2");
        await shell.SeeAsync("Committed 2 writes");
    }

    [Fact]
    public async Task Conflict_report_does_not_name_a_key_that_was_read_with_the_weak_flag()
    {
        await using var shell = await LiveShell.StartAsync(node, variable: null);
        await shell.EnterAsync($"{Begin} --label slow; get --weak a; get jobs/1; put b 1");
        await node.RunScriptAsync("incr jobs/1; put a 1");
        await shell.EnterAsync("commit");

        using var json = JsonDocument.Parse((await node.RunAsync("txn", "conflicts", "--json")).Out);

        var last = json.RootElement.GetProperty("recent")[0];
        Assert.Equal("jobs/1"u8.ToArray(), last.GetProperty("key").GetBytesFromBase64());
        Assert.Equal("slow incr", $"{last.GetProperty("label")} {last.GetProperty("winner_label")}");
    }

    [Theory]
    [InlineData("get u\t", "get users/")]
    [InlineData("get u\ta\t", "get users/ada")]
    [InlineData("get users/\t", "users/ada  users/bob/\n")]
    [InlineData("info;ge\t-s t\t", "info;get -s \"two words\"")]
    [InlineData("get \"two w\t", "get \"two words\"")]
    [InlineData("get m\t", "get many")]
    [InlineData("put a u\t", "put a u")]
    [InlineData("lease t\t--k\t", "lease timetolive --keys")]
    [InlineData("begin --label x read-c\t", "read-committed")]
    [InlineData("kvget 747\t", "kvget 74776f20776f726473", "--kv-mode")]
    public async Task Tab_key_completes_partially_typed_input(string typed, string shown, params string[] options)
    {
        var many = string.Concat(Enumerable.Range(100, 60).Select(i => $"put many{i} 1;"));
        await node.RunScriptAsync(
            $"{Begin}; {many} put manyz 1; put users/ada 1; put users/bob/1 1; put \"two words\" 1; commit");

        var run = await TestRun.OfAsync(
            ["shell", "--endpoints", node.Endpoint, .. options],
            terminal: true, interactive: true, keys: new TypedKeys(typed), environment: "NO_COLOR=1");

        Assert.Contains($"{shown.TrimEnd()}\n", TerminalScreen.Of(run.Out));
    }

    [Fact]
    public async Task Prompt_shows_the_connected_member_or_that_it_is_unreachable()
    {
        Assert.EndsWith("\nquorate(unreachable)>\n", await PromptAsync(Ports.TakeAddress()));
        Assert.Matches(
            @"\nn1\(leader\) t\d+ r\d+>\n$", await PromptAsync($"{Ports.TakeAddress()},{node.Endpoint}"));

        static async Task<string> PromptAsync(string endpoints) => TerminalScreen.Of((await TestRun.OfAsync(
            ["shell", "--endpoints", endpoints],
            terminal: true, interactive: true, environment: "NO_COLOR=1")).Out);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Every_help_text_fits_80_columns_and_its_examples_parse(bool isKvMode)
    {
        var help = new StringWriter { NewLine = "\n" };
        var around = CliContext.OfThisProcess() with { Out = help, OutputIsTerminal = false };
        await using var call = new ClientCall(new ConnectionOptions { Endpoints = ["localhost:1"] }, around);
        await using var session = new ReplSession(
            call, new ReplSettings { IsKvMode = isKvMode }, new ReplNotices(around, (_, _) => { }));
        var commands = new ReplCommands(session);

        new ReplPrinter(around).List(commands.Groups);
        foreach (var command in commands.Groups.SelectMany(group => group))
        {
            new ReplPrinter(around).Explain(command, session.Notation);
            var examples = command.Examples.Split('\n').SelectMany(ReplParser.Parse).ToList();
            Assert.All(examples, words => ReplLoop.Parse(commands.Find(words[0].Text), words));
            Assert.Contains(examples, words => command.Names.Contains(words[0].Text));
        }

        Assert.All($"{help}".Split('\n'), line => Assert.True(line.Length <= 80, line));
    }
}

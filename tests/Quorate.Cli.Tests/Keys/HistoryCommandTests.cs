using System.Text;
using System.Text.Json.Nodes;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Keys;

/// <summary>The commands that read history, undo changes, and copy or move keys.</summary>
public sealed class HistoryCommandTests(RealNode node) : IClassFixture<RealNode>, IAsyncLifetime
{
    // A new cluster supports history commands only once it has raised its feature level, shortly after startup. The
    // first put uses --ttl because granting its lease waits for that upgrade.
    public async Task InitializeAsync()
    {
        await OutputAsync("put ready 1 --ttl 1h");
        await OutputAsync("del --all");
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Timestamps_printed_by_history_are_accepted_by_the_time_flags()
    {
        var first = await WriteAsync("put purge red");
        await WriteAsync("put purge green");
        await WriteAsync("del purge");

        var lines = (await OutputAsync("history purge --since 1h --author 127.0.0.1")).Split('\n');
        var json = JsonNode.Parse(await OutputAsync("history purge --limit 1 --json"))!;

        var time = $"{Assert.Single(json["changes"]!.AsArray())!["time"]}";
        Assert.Equal($"revision {first + 2}  {time}  address 127.0.0.1", lines[0]);
        Assert.Equal(
            ["- \"purge\" = \"green\"", "~ \"purge\" = \"red\" -> \"green\"", "+ \"purge\" = \"red\""],
            [lines[1], lines[4], lines[7]]);
        Assert.True((bool)json["more"]!);
        Assert.StartsWith(lines[0], await OutputAsync($"history purge --since {time} --until {time}"));
        Assert.Equal(3, (await node.RunAsync("get", "purge", "--at", time, "--fail-missing")).ExitCode);
        Assert.Empty(await OutputAsync("history purge --author other"));
    }

    [Fact]
    public async Task Revert_shows_the_key_that_it_will_delete_even_if_it_cannot_list_all_changes()
    {
        await PutManyAsync();
        var deleted = await WriteAsync("del many/ --prefix");
        await WriteAsync("put many/new 1");

        var history = await AtTerminalAsync($"history many/ --prefix --until {deleted} --limit 1");
        var wide = await AtTerminalAsync($"history many/ --prefix --until {deleted} --limit 1 -o wide");
        var revert = await AtTerminalAsync($"revert many/ --to {deleted - 1}");

        Assert.Equal((12, 121), (history.Out.Count('\n'), wide.Out.Count('\n')));
        Assert.Contains($"--until {deleted - 1} ", history.Error);
        Assert.Matches(
            $"^Plan: 1 to delete, 0 to change, 120 to add .back to revision {deleted - 1} of .*Z.\n- \"many/new\"",
            revert.Out);
        Assert.EndsWith(
            "... and 110 more; -o wide lists all 120 keys\n1 to delete, 0 to change, 120 to add. Revert? [y/N] ",
            revert.Out);
    }

    [Fact]
    public async Task Get_prints_the_same_output_for_the_at_flag_and_the_rev_flag()
    {
        await PutManyAsync();
        var before = await WriteAsync("del many/ --prefix") - 1;

        string[] forms = ["--json", "--keys-only", "--count-only", "--limit 101", "--limit 2 --json", "-w fields"];
        foreach (var form in forms)
        {
            Assert.Equal(
                await OutputAsync($"get many/ --prefix --rev {before} {form}"),
                await OutputAsync($"get many/ --prefix --at {before} {form}"));
        }
    }

    [Theory]
    [InlineData("y\n", true, "old")]
    [InlineData("\n", true, "new")]
    [InlineData("", true, "new")]
    [InlineData("y\n", false, "new")]
    public async Task Revert_asks_for_confirmation_on_a_terminal(string answer, bool interactive, string expected)
    {
        await WriteAsync("put k old");
        var revision = await WriteAsync("put k new");

        var run = await AtTerminalAsync($"revert --revision {revision}", answer, interactive);

        Assert.Contains("Z)\n~ \"k\" = \"new\" -> \"old\"\n", run.Out);
        Assert.Equal((expected == "old" ? 0 : 1, expected), (run.ExitCode, await OutputAsync("get k --raw")));
    }

    [Fact]
    public async Task Revert_fails_if_a_key_is_created_during_the_confirmation_prompt()
    {
        var before = await WriteAsync("put k/a 1") - 1;
        var context = CliContext.OfThisProcess() with { Out = TextWriter.Null, Error = TextWriter.Null };
        var prompt = new ConfirmationPrompt(() => true, async (_, _) =>
        {
            await WriteAsync("put k/b 1");
            return "y";
        });

        var code = await new RevertCommand(prompt).Create(context)
            .Parse($"k/ --to {before} --endpoints {node.Endpoint}").InvokeAsync();

        Assert.Equal((1, "2\n"), (code, await OutputAsync("get k/ --prefix --count-only")));
    }

    [Fact]
    public async Task Revert_skips_a_key_whose_lease_was_revoked()
    {
        var lease = (await OutputAsync("lease grant 600")).Split(' ')[1];
        var before = await WriteAsync($"put k 1 --lease {lease}");
        await OutputAsync($"lease revoke {lease}");
        await WriteAsync("put k2 1");

        Assert.EndsWith(
            $"! \"k\" is skipped: its lease {lease} has ended\nNothing to change, 1 skipped\n",
            await OutputAsync($"revert k --exact --to {before} --yes"));
        Assert.EndsWith("1 to delete, 1 skipped\n", await OutputAsync($"revert k --to {before} --yes --dry-run"));
        Assert.Equal("k2\n", await OutputAsync("get k --prefix --keys-only"));
    }

    [Fact]
    public async Task Diff_shows_the_changed_part_and_escapes_control_characters()
    {
        var padding = new string('x', 100);
        await WriteAsync("put d/lines 1\n2\n3\n4\n5\n6\n7\n8\n9\n");
        var before = await WriteAsync($"put d/long {padding}a");
        await WriteAsync("put d/lines 1\r\n2\n3\n4\n5\n6\n7\n9\n");
        await WriteAsync($"put d/long {padding}b");
        await WriteAsync("put d/\e[2J \e[31m\u202e");

        Assert.Equal(
            $"""
            + "d/\x1b[2J" = "\x1b[31m\xe2\x80\xae"
            ~ "d/lines"
                - 1
                + 1\x0d
                  2
                  3
                ...
                  6
                  7
                - 8
                  9
            ~ "d/long" = ..."{padding[..20]}a" (101 bytes) -> ..."{padding[..20]}b" (101 bytes)
            3 differences from revision {before} to {before + 3}

            """,
            (await AtTerminalAsync($"diff d/ --from {before}")).Out);
    }

    [Fact]
    public void Old_and_new_text_can_be_reconstructed_from_a_line_diff()
    {
        var random = new Random(1);
        foreach (var length in Enumerable.Repeat(8, 500).Concat(Enumerable.Repeat(9_000, 3)))
        {
            var before = random.GetItems(["a", "b", ""], random.Next(length));
            var after = random.GetItems(["a", "b", ""], random.Next(length));

            var lines = LineDiff.Compute(before, after);

            Assert.Equal(before, lines.Where(line => line.Mark != '+').Select(line => line.Text));
            Assert.Equal(after, lines.Where(line => line.Mark != '-').Select(line => line.Text));
        }
    }

    [Fact]
    public async Task Copy_and_move_overwrite_only_on_request()
    {
        await WriteAsync("put a/k 1");
        await WriteAsync("cp a/ b/ --prefix");
        var last = await WriteAsync("put a/k 2");

        var rejected = await node.RunAsync("mv", "a/k", "b/k", "--json");
        await OutputAsync("mv a/k b/k --overwrite --dry-run");
        var moved = await OutputAsync("mv a/k b/k --overwrite");

        Assert.Equal((1, "conflict"), (rejected.ExitCode, $"{JsonNode.Parse(rejected.Error)!["error"]!["code"]}"));
        Assert.Equal($"Wrote revision {last + 1}: 0 added, 1 changed, 1 deleted\n", moved);
        Assert.Equal("b/k\n2\n", await OutputAsync("get a c"));
    }

    [Fact]
    public async Task Move_leaves_excluded_keys_and_needs_a_flag_for_leased_ones()
    {
        await WriteAsync("put a/held 1 --ttl 1h");
        await node.RunScriptAsync("put a/1 v; put a/10 v; put a/x/1 v; put a/y/1 v");
        const string Move = "mv a/ b/ --exclude-key a/1 --exclude a/x/ --exclude b/y/ --prefix";

        Assert.StartsWith("! \"a/held\" is skipped: it belongs to lease", await OutputAsync(Move));
        Assert.StartsWith("Warning: \"b/held\" gets the lease", await OutputAsync($"{Move} --include-leased"));
        Assert.Equal("a/1\na/x/1\na/y/1\nb/10\nb/held\n", await OutputAsync("get a c --keys-only"));
    }

    [Fact]
    public async Task Shell_reads_exclusions_in_its_key_notation()
    {
        var run = await node.RunScriptAsync(
            """put 61ff 01; put 6162 01; put 6163 01; mv 61 62 --prefix --exclude "a\xff" --exclude-key=6162;""",
            "--kv-mode");

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Equal("bc\n", await OutputAsync("get b --prefix --keys-only"));
    }

    [Theory]
    [InlineData("2026-03-01 14:30", 9, "2026-03-01T14:30:00+09:00")]
    [InlineData("2026-03-01", -3.5, "2026-03-01T00:00:00-03:30")]
    public void Time_needs_an_offset_unless_the_local_zone_is_UTC(string text, double hours, string suggested)
    {
        var zone = TimeZoneInfo.CreateCustomTimeZone("test", TimeSpan.FromHours(hours), null, null);

        Assert.Contains(suggested, Assert.Throws<FormatException>(() => PointOption.Parse(text, zone)).Message);
        Assert.Equal(
            PointOption.Parse(text, TimeZoneInfo.Utc).Time - zone.BaseUtcOffset,
            PointOption.Parse(suggested, zone).Time);
    }

    [Fact]
    public async Task Purge_asks_for_confirmation_and_keeps_the_current_value()
    {
        await WriteAsync("put token leaked");
        await WriteAsync("put token rotated");

        Assert.Equal(1, (await node.RunWithAsync("y\n", "purge-history", "token")).ExitCode);
        Assert.Contains("found no history", (await node.RunAsync("purge-history", "toke", "--yes")).Error);
        Assert.Contains("leaked", await OutputAsync("history token"));
        Assert.Equal(0, (await AtTerminalAsync("purge-history token", "y\n")).ExitCode);
        Assert.DoesNotContain("leaked", await OutputAsync("history token"));
        Assert.Equal("rotated", await OutputAsync("get token --raw"));
    }

    [Fact]
    public async Task History_commands_accept_hex_and_quoted_keys_in_a_kv_mode_shell()
    {
        var run = await node.RunScriptAsync(
            """put ff 01; mv ff "--yes"; history "\xff" --since "1h ago"; get 2d2d796573 --at "now";""", "--kv-mode");

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Contains("- \"\\xff\" = \"\\x01\"\n", run.Out);
        Assert.EndsWith("\n01\n", run.Out);
    }

    [Theory]
    [InlineData("history reach")]
    [InlineData("revert reach --to N --dry-run")]
    public async Task Terminal_shows_how_far_back_the_keys_can_be_restored(string line)
    {
        var oldest = await WriteAsync("put reach 1");
        await OutputAsync($"compact {oldest}");
        await WriteAsync("put reach 2");

        var run = await TestRun.OfAsync(
            ["--endpoints", node.Endpoint, .. line.Replace("N", $"{oldest}").Split(' ')], terminal: true);

        Assert.Contains($"can be restored back to revision {oldest} of 20", run.Error);
    }

    [Theory]
    [InlineData("begin; mv k j", "cannot run in a transaction")]
    [InlineData("mv k j", "--read-only", "--read-only")]
    [InlineData("revert --revision N\ny", "add --yes")]
    public async Task History_command_that_fails_in_the_shell_leaves_the_key_unchanged(
        string script, string expected, params string[] options)
    {
        var run = await node.RunScriptAsync(script.Replace("N", $"{await WriteAsync("put k 1")}"), options);

        Assert.Contains(expected, run.Error);
        Assert.Equal("1", await OutputAsync("get k --raw"));
    }

    [Theory]
    [InlineData("revert k", "use --revision N")]
    [InlineData("revert --to 1 --yes", "PREFIX is missing")]
    [InlineData("revert  --to 1 --yes", "an empty PREFIX")]
    [InlineData("revert --to 10m ago --yes", "'10m ago'")]
    [InlineData("revert k --to 1 --revision 2", "cannot be combined")]
    [InlineData("revert k --to 1 --all", "cannot be combined")]
    [InlineData("purge-history  --prefix --yes", "must not be empty")]
    [InlineData("history k --since soon", "--since 'soon' is not a revision")]
    [InlineData("history a --since 10m ago", "'10m ago'")]
    [InlineData("get a --at 2026-03-01 14:30", "'2026-03-01 14:30'")]
    [InlineData("get k --at 1 --rev 1", "cannot be combined")]
    [InlineData("diff k", "--from is missing")]
    public async Task Invalid_arguments_are_usage_errors(string line, string expected)
    {
        var run = await node.RunAsync(line.Split(' '));

        Assert.Equal((2, ""), (run.ExitCode, run.Out));
        Assert.Contains(expected, run.Error);
    }

    private Task<TestRun> PutManyAsync() =>
        node.RunWithAsync($"\n{string.Concat(Enumerable.Range(0, 120).Select(i => $"put many/{i} 1\n"))}", "txn");

    private async Task<long> WriteAsync(string line) =>
        (long)JsonNode.Parse(await OutputAsync($"{line} --json"))!["header"]!["revision"]!;

    private async Task<string> OutputAsync(string line)
    {
        var run = await node.RunAsync(line.Split(' '));
        Assert.True(run.ExitCode == 0, $"{line}: {run.Error}");
        return run.Out;
    }

    private Task<TestRun> AtTerminalAsync(string line, string answer = "", bool interactive = true) => TestRun.OfAsync(
        ["--endpoints", node.Endpoint, .. line.Split(' ')], terminal: true, Encoding.UTF8.GetBytes(answer), interactive,
        environment: "NO_COLOR=1");
}

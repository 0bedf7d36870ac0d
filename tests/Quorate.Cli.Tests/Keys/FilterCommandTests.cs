using System.Text.Json;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Keys;

/// <summary><c>ls</c>, <c>--match</c> and <c>watch --initial</c>, against a real node.</summary>
public sealed class FilterCommandTests : IAsyncLifetime
{
    private readonly RealNode _node = new();

    // The keys are written in revisions 2 to 6.
    public async Task InitializeAsync()
    {
        await _node.InitializeAsync();
        foreach (var key in (string[])["app/a", "app/db/host", "app/db/port", "app-x/host", "top"])
        {
            await _node.Client.Kv.PutAsync(key, "v");
        }
    }

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Listings_and_matches_print_one_full_name_per_line()
    {
        await AssertPrintsAsync("app-x/ app/ top", "ls");
        await AssertPrintsAsync("app-x/ app/", "ls app");
        await AssertPrintsAsync("app/a app/db/", "ls app/");
        await AssertPrintsAsync("app/", "ls --at 3");
        await AssertPrintsAsync("app-x/ app/ top", "ls --at 0s");
        await AssertPrintsAsync("", "ls none/");
        await AssertPrintsAsync("", "ls -- -l");
        await AssertPrintsAsync("app/a v", "get app/* --match");
        await AssertPrintsAsync("app-x/host app/db/host", "get --match **/host --keys-only");
        await AssertPrintsAsync("app-x/host", "get --match **/host --keys-only --limit 1");
        await AssertPrintsAsync("app/db/host", "get --match **/host --keys-only --rev 4");
        await AssertPrintsAsync("2", "get --match **/host --count-only");
        Assert.Equal(3, (await RunAsync("get none/* --match --fail-missing")).ExitCode);
    }

    [Fact]
    public async Task At_reads_the_history_that_a_policy_keeps_below_the_compact_revision()
    {
        await _node.Client.Policies.SetPrefixAsync("app/", new() { KeepHistory = TimeSpan.FromHours(1) });
        await _node.Client.Kv.DeleteAsync(Client.KeyRange.Prefix("app/"));
        await _node.Client.Kv.CompactAsync((await _node.Client.Kv.PutAsync("top", "v")).Header.Revision);

        await AssertPrintsAsync("app/a app/db/", "ls app/ --at 4");
        await AssertPrintsAsync("app/db/port", "get app/*/p* --match --keys-only --at 4");
    }

    [Fact]
    public async Task Json_marks_folders_and_truncated_matches()
    {
        var listed = JsonDocument.Parse((await RunAsync("ls app/ --json")).Out).RootElement;
        var found = JsonDocument.Parse((await RunAsync("get ** --match --limit 2 --json")).Out).RootElement;

        Assert.Equal(
            """[{"key":"YXBwL2E=","folder":false},{"key":"YXBwL2RiLw==","folder":true}]""",
            listed.GetProperty("entries").GetRawText());
        Assert.Equal((2, true), (found.GetProperty("kvs").GetArrayLength(), found.GetProperty("more").GetBoolean()));
    }

    [Fact]
    public async Task Terminal_gets_escaped_names_and_a_hint_for_a_star()
    {
        await _node.Client.Kv.PutAsync("odd/\e[2J\n", "v");

        var listed = await TestRun.OfAsync(["ls", "odd/", "--endpoints", _node.Endpoint], terminal: true);
        var missing = await TestRun.OfAsync(["get", "app/*", "--endpoints", _node.Endpoint], terminal: true);

        Assert.DoesNotContain(listed.Out.TrimEnd('\n'), char.IsControl);
        Assert.Matches("""run: quorate get --match .?app/\*""", missing.Error);
        using var watch = LongRun.StartOnTerminal(_node, "watch", "app/*");
        await watch.AwaitErrorAsync("run: quorate watch --match");
    }

    [Fact]
    public async Task Invalid_use_is_a_usage_error_and_no_write_accepts_a_pattern()
    {
        (string Line, string Message)[] cases =
        [
            ("get a** --match", "position 3"), ("watch a** --match", "position 3"),
            ("get a* --match --prefix", "cannot be combined"), ("get a b --match", "Quote the pattern"),
            ("get a* --match --order descend", "cannot be sorted"), ("watch a --initial --rev 2", "--rev"),
            ("ls -l", "unknown option '-l'"),
            ("del app/* --match", "--match"), ("role grant-permission r read app/* --match", "--match"),
        ];
        foreach (var (line, message) in cases)
        {
            var run = await RunAsync(line);

            Assert.Equal((2, ""), (run.ExitCode, run.Out));
            Assert.Contains(message, run.Error);
        }
    }

    [Fact]
    public async Task Watch_prints_the_matching_values_and_then_the_matching_changes()
    {
        using var watch = LongRun.Start(_node, "watch", "app/*", "--match", "--initial");
        await watch.AwaitAsync("PUT\napp/a\nv\n");

        await _node.Client.Kv.PutAsync("app/db/user", "v");
        await _node.Client.Kv.DeleteAsync("app/a");
        await watch.AwaitAsync("DELETE\napp/a\n\n");
        var run = await watch.StopAsync();

        Assert.Equal((0, "PUT\napp/a\nv\nDELETE\napp/a\n\n", ""), (run.ExitCode, run.Out, run.Error));
    }

    [Fact]
    public async Task Watch_marks_the_end_of_the_initial_values_in_json()
    {
        using var watch = LongRun.Start(_node, "watch", "none", "--initial", "--json");

        await watch.AwaitAsync("\"Events\":[],\"Synced\":true}\n");

        Assert.Equal(0, (await watch.StopAsync()).ExitCode);
    }

    [Fact]
    public async Task Shell_lists_a_folder()
    {
        var run = await _node.RunAsync("shell", "-n", "-c", "get top; ls \"app/\"; get top");

        Assert.Matches("^.*v.*\napp/a\napp/db/\n.*v.*\n$", run.Out);
    }

    private Task<TestRun> RunAsync(string line) => _node.RunAsync(line.Split(' '));

    private async Task AssertPrintsAsync(string lines, string line)
    {
        var run = await RunAsync(line);
        Assert.Equal((0, lines, ""), (run.ExitCode, run.Out.TrimEnd('\n').Replace('\n', ' '), run.Error));
    }
}

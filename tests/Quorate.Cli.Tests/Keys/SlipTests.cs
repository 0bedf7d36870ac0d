using System.Text;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Keys;

/// <summary>Mistyped options, and arguments that follow the habits of other tools.</summary>
public sealed class SlipTests(RealNode node) : IClassFixture<RealNode>, IAsyncLifetime
{
    private const string AllKeys = "app/color\nbilling/rate\nconfig/a\nshop/name\n";

    public async Task InitializeAsync()
    {
        // Granting a lease waits for the feature level that cp and mv need.
        await RunAsync("put ready 1 --ttl 1h");
        await RunAsync("del --all");
        foreach (var key in AllKeys.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            await RunAsync($"put {key} green");
        }
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData("del -prefix config/", "'-prefix', did you mean '--prefix'?")]
    [InlineData("del -recurse config/", "'-recurse', did you mean '--prefix'?")]
    [InlineData("del -Prefix=true config/", "'-Prefix', did you mean '--prefix'?")]
    [InlineData("del -rf config/", "'-rf'; put -- before")]
    [InlineData("del config/ -prefix", "'-prefix'")]
    [InlineData("del -xyz --from-key", "'-xyz'")]
    [InlineData("del -xyz --range-end config/", "'-xyz'")]
    [InlineData("del -x", "'-x'")]
    [InlineData("del config/ \u2013prefix", "did you mean '--prefix'?")]
    [InlineData("get -keys-only", "did you mean '--keys-only'?")]
    [InlineData("put -cas green", "did you mean '--if-revision'?")]
    [InlineData("put app/color red -ttl 30s", "did you mean '--ttl'?")]
    [InlineData("mv app/color -overwrite", "did you mean '--overwrite'?")]
    [InlineData("revert -all --to 1", "did you mean '--all'?")]
    [InlineData("lock -try job", "did you mean '--try'?")]
    [InlineData("ls -la", "'-la'")]
    public async Task Option_with_one_dash_is_not_taken_as_a_key_on_any_surface(string line, string message)
    {
        var command = await RunAsync(line);
        var shell = await node.RunScriptAsync(line);

        Assert.Equal((2, 1), (command.ExitCode, shell.ExitCode));
        Assert.Contains(message, command.Error);
        Assert.Contains(message, shell.Error);
        Assert.Equal(AllKeys, await ListAsync());
    }

    [Theory]
    [InlineData("user add -password", "")]
    [InlineData("member remove -force", "")]
    [InlineData("txn", "\ndel -prefix config/\n")]
    public async Task Names_and_transactions_have_the_same_rule(string line, string input)
    {
        var run = await node.RunWithAsync(input, line.Split(' '));

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("put -- before a key or name", run.Error);
        Assert.Equal(AllKeys, await ListAsync());
    }

    [Fact]
    public async Task Other_keys_and_all_values_may_start_with_a_dash()
    {
        string[] lines = ["put -5 -prefix", "put -other -x", "put -- -r -5", "cp -5 -6", "del -other", "del -7 -8"];
        foreach (var line in lines)
        {
            var run = await RunAsync(line);
            Assert.Equal((0, ""), (run.ExitCode, run.Error));
        }

        var shell = await node.RunScriptAsync("put \"-x\" -w\nmv \"-x\" -9\nget -9\nget -- -r");

        Assert.Equal(0, (await node.RunWithAsync("\nput \"-name\" 1\n", "txn")).ExitCode);
        Assert.Equal("1\n", (await RunAsync("del -- -name")).Out);
        Assert.EndsWith("\"-w\"\n\"-5\"\n", shell.Out);
        Assert.Equal("-5\n-prefix\n-6\n-prefix\n-9\n-w\n-r\n-5\n", (await RunAsync("get - --prefix")).Out);
    }

    [Theory]
    [InlineData("-- -r", "-- -r")]
    [InlineData("--prev-kv -- -r -- echo -n", "--prev-kv --run=echo --run=-n -- -r")]
    [InlineData("key -- echo -- -n", "key --run=echo --run=-- --run=-n")]
    public void Watch_accepts_a_key_with_a_dash_after_two_dashes(string typed, string parsed) =>
        Assert.Equal(parsed, string.Join(' ', Ctl.TrailingCommand.Mark(typed.Split(' '))));

    [Theory]
    [InlineData("del app/color green", "two arguments are a range", "shop/name\n")]
    [InlineData("del billing/rate shop/name", "such as \"config/a\"", "app/color\nshop/name\n")]
    [InlineData("mv config/a shop/", "name it in full: \"shop/a\"", "app/color\nbilling/rate\nshop/\nshop/name\n")]
    [InlineData("mv config/a shop", "name it in full: \"shop/a\"", "app/color\nbilling/rate\nshop\nshop/name\n")]
    public async Task Terminal_asks_about_a_likely_slip_and_a_script_gets_a_warning(
        string line, string warning, string keysAfter)
    {
        var declined = await TestRun.OfAsync(
            ["--endpoints", node.Endpoint, .. line.Split(' ')], terminal: true, Encoding.UTF8.GetBytes("n\n"),
            interactive: true, environment: TestRun.LongTimeouts);
        Assert.Equal((1, AllKeys), (declined.ExitCode, await ListAsync()));
        Assert.Contains(warning, declined.Error);

        var script = await RunAsync(line);

        Assert.Equal((0, keysAfter), (script.ExitCode, await ListAsync()));
        Assert.Contains(warning, script.Error);
    }

    [Fact]
    public async Task Key_followed_by_its_value_is_a_slip_even_if_both_start_alike()
    {
        await RunAsync("put color cyan");

        Assert.Contains("two arguments are a range", (await RunAsync("del color cyan")).Error);
    }

    [Fact]
    public async Task Files_from_an_unquoted_star_are_a_slip()
    {
        using var folder = new TempFolder();
        string[] files = [Path.Combine(folder.Path, "a"), Path.Combine(folder.Path, "c")];
        Array.ForEach(files, file => File.WriteAllText(file, ""));
        await node.RunAsync("put", Path.Combine(folder.Path, "b"), "1");

        Assert.Contains("two arguments are a range", (await node.RunAsync(["del", .. files])).Error);
        Assert.Contains("* is no wildcard", (await RunAsync("del config/*")).Error);
    }

    [Theory]
    [InlineData("del a c")]
    [InlineData("del app/a app/z")]
    [InlineData("del app/color --range-end green")]
    [InlineData("mv app/color shop/color")]
    public async Task Ordinary_ranges_and_moves_get_no_warning(string line)
    {
        var run = await RunAsync(line);

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
    }

    [Fact]
    public async Task Format_without_a_value_is_a_usage_error_in_the_shell() =>
        Assert.Contains("usage: ", (await node.RunScriptAsync("get key -w")).Error);

    [Fact]
    public async Task Lock_with_try_ignores_a_timeout_and_runs_its_command()
    {
        var job = OperatingSystem.IsWindows() ? "cmd /c" : "sh -c";

        var run = await node.RunAsync([.. $"lock job --try --acquire-timeout=5s -- {job}".Split(' '), "exit 7"]);

        Assert.Equal(7, run.ExitCode);
        Assert.Contains("--acquire-timeout is ignored", run.Error);
    }

    private Task<TestRun> RunAsync(string line) => node.RunAsync(line.Split(' '));

    private async Task<string> ListAsync() => (await node.RunAsync("get", "--prefix", "", "--keys-only")).Out;
}

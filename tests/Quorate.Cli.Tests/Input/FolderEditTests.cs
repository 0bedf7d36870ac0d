using System.Text;
using System.Text.Json.Nodes;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Platform;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Input;

/// <summary>Prefixes with and without their slash, comparing folders, and the warnings of a preview.</summary>
public sealed class FolderEditTests(RealNode node) : InputFixture(node)
{
    private const string Keys = "put app/color 1; put app-billing/account 2; put apple 3; put job1 4; put job2 5";
    private const string Neighbor = "the prefix \"app\" also selects \"app-billing/account\"";

    public static TheoryData<string, string> Inexact => new()
    {
        { "mv app shop --prefix", Neighbor },
        { "cp app shop --prefix", Neighbor },
        { "cp app/ shop --prefix", "\"app/color\" becomes \"shopcolor\"" },
        { "mv app-billing shop/ --prefix", "becomes \"shop//account\"" },
        { "del app --prefix", Neighbor },
        { "import FILE --prefix shop", "becomes \"shopold/a\"" },
        { "import FILE --strip-prefix old --prefix shop/", "becomes \"shop//a\"" },
    };

    [Theory]
    [InlineData("mv app/ shop/ --prefix")]
    [InlineData("mv app-billing billing --prefix")]
    [InlineData("cp job task --prefix")]
    [InlineData("cp app/ shop- --prefix")]
    [InlineData("mv apple pear")]
    [InlineData("del app/ --prefix")]
    [InlineData("del app- --prefix")]
    [InlineData("del app-billing --prefix")]
    [InlineData("del job --prefix")]
    [InlineData("del app-bill --prefix")]
    [InlineData("mv app-bill bill --prefix")]
    [InlineData("del app b")]
    [InlineData("import FILE --prefix old")]
    [InlineData("import FILE --strip-prefix old/ --prefix shop/")]
    public async Task Exact_prefix_writes_without_a_warning_or_a_question(string line)
    {
        var before = await FillAsync();

        var run = await AtTerminalAsync(line, response: "");

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.DoesNotContain("Warning", run.Out);
        Assert.NotEqual(before, await StoreAsync());
    }

    [Theory]
    [InlineData("""{"Smtp":{"Hosts":["a"]},"a/b":1}""", "app/Smtp/Hosts/0=a|app/a/b=1", "--prefix=app")]
    [InlineData("""{"Smtp":{"Port":25}}""", "app:Smtp/Port=25", "--prefix=app:")]
    [InlineData("key,value\nhost,1", "apphost=1", "--prefix=app")]
    [InlineData("key,value\nold/a,1\nolder,2", "app//a=1|app/er=2", "--prefix=app/", "--strip-prefix=old")]
    public async Task Import_in_a_script_never_corrects_a_prefix(string file, string expected, params string[] options)
    {
        var run = await ImportAsync(file, options);

        Assert.Equal((0, $"{expected}|{Unchanged}"), (run.ExitCode, await StoreAsync()));
    }

    [Theory]
    [MemberData(nameof(Inexact))]
    public async Task Missing_slash_warns_a_script_once_and_still_writes(string line, string warning)
    {
        var before = await FillAsync();

        var run = await RunAsync("n\n"u8.ToArray(), WordsOf(line));

        Assert.Equal((0, 1), (run.ExitCode, run.Error.AsSpan().Count(warning)));
        Assert.DoesNotContain(warning, run.Out);
        Assert.NotEqual(before, await StoreAsync());
    }

    [Theory]
    [MemberData(nameof(Inexact))]
    [InlineData("policy set app --max-keys 1", Neighbor)]
    [InlineData("role grant-permission nobody read app --prefix", Neighbor)]
    [InlineData("purge-history app --prefix", Neighbor)]
    [InlineData("make-mirror NODE --prefix app/ --dest-prefix shop", "becomes \"shopcolor\"")]
    public async Task Missing_slash_asks_on_a_terminal(string line, string warning)
    {
        var before = await FillAsync();

        var run = await AtTerminalAsync(line, response: "n\n");

        Assert.Contains(warning, run.Error);
        Assert.Contains("nothing was changed: not confirmed", run.Error);
        Assert.Equal((1, before), (run.ExitCode, await StoreAsync()));
    }

    [Theory]
    [InlineData("mv app shop --prefix", "y\n")]
    [InlineData("mv app shop --prefix --yes", "")]
    [InlineData("mv app shop --prefix --json", "")]
    [InlineData("del app --prefix --yes", "")]
    [InlineData("revert app --to 1 --yes", "")]
    public async Task Confirmed_edit_warns_and_writes(string line, string response)
    {
        await FillAsync();

        var run = await AtTerminalAsync(line, response);

        Assert.Contains("also selects", run.Out + run.Error);
        Assert.DoesNotContain("app", await StoreAsync());
    }

    [Theory]
    [InlineData("del -range app")]
    [InlineData("mv app shop --prefix")]
    [InlineData("txn\n\ndel app --prefix\n\n")]
    public async Task Shell_script_is_warned_but_not_asked(string script)
    {
        await FillAsync();

        var run = await TestRun.OfAsync(
            ["--endpoints", Endpoint, "shell", "--batch", "-c", script], terminal: true, interactive: true);

        Assert.Contains(Neighbor, run.Error);
        Assert.DoesNotContain("app", await StoreAsync());
    }

    [Theory]
    [InlineData("del app --prefix --json", false)]
    [InlineData("role grant-permission nobody read app --prefix --json", true)]
    public async Task Json_output_has_one_object_on_standard_error(string line, bool fails)
    {
        await FillAsync();

        var printed = JsonNode.Parse((await RunAsync([], WordsOf(line))).Error)!;

        Assert.Contains(Neighbor, (string)printed["warnings"]![0]!);
        Assert.Equal(fails, printed["error"] is not null);
    }

    [Fact]
    public async Task Key_beside_a_longer_folder_warns()
    {
        await ShellAsync("put app 1; put app-billing/account 2");

        Assert.Contains(Neighbor, (await RunAsync([], "del", "app", "--prefix")).Error);
    }

    [Fact]
    public async Task Copy_asks_even_if_it_would_change_only_the_neighbor()
    {
        await ShellAsync($"{Keys}; put shop/color 1");

        var run = await AtTerminalAsync("cp app shop --prefix --overwrite", response: "n\n");

        Assert.Contains(Neighbor, run.Error);
        Assert.Equal(1, run.ExitCode);
    }

    [Fact]
    public async Task Neighbor_is_found_after_a_large_folder()
    {
        await ImportAsync($"key,value\napple,1\n{string.Concat(Enumerable.Range(0, 300).Select(i => $"app/{i},1\n"))}");

        Assert.Contains("also selects \"apple\"", (await RunAsync([], "del", "app", "--prefix")).Error);
    }

    [Fact]
    public async Task Question_that_nobody_sees_times_out()
    {
        var context = CliContext.OfThisProcess() with { Out = TextWriter.Null, Error = TextWriter.Null };
        var never = new TaskCompletionSource<string?>().Task;
        var prompt = new ConfirmationPrompt(() => true, (_, stop) => never.WaitAsync(stop))
        {
            WarningTimeout = TimeSpan.Zero,
        };
        var command = CopyCommand.Create(context, prompt, isMove: true);
        var before = await FillAsync();

        var exitCode = await command.Parse(["app", "shop", "--prefix", "--endpoints", Endpoint]).InvokeAsync();

        Assert.Equal((1, before), (exitCode, await StoreAsync()));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(1900)] // The version key is the first of the second batch.
    public async Task Import_skips_a_whole_membership_table_under_any_prefix(int rows)
    {
        var silos = Enumerable.Range(0, rows).Select(i => $"own/clusters/c/silos/10.0.0.1:{10_000 + i}@1,up\n");

        var run = await ImportAsync($"key,value\n{string.Concat(silos)}own/clusters/c/version,1\nown/x,1", "--json");

        Assert.Equal(rows + 1, (int)JsonNode.Parse(run.Out)!["skipped_count"]!);
        Assert.Equal($"{Unchanged}|own/x=1", await StoreAsync());
    }

    [Fact]
    public async Task Diff_compares_two_folders_without_their_neighbors()
    {
        await ShellAsync("put a/old 1; put a/port 80; put a/same 1; put b/new 2; put b/port 8o; put b/same 1");
        await ShellAsync("put b-eu/x 1");
        await ImportAsync($"key,value\n{string.Concat(Enumerable.Range(0, 40).Select(i => $"a/{i},1\nb/{i},1\n"))}");

        var (run, mistyped) = (await RunAsync([], "diff", "a/", "b"), await RunAsync([], "diff", "a/", "c/"));

        Assert.Equal("+ \"new\" = \"2\"\n- \"old\" = \"1\"\n~ \"port\" = \"80\" -> \"8o\"\n", run.Out);
        Assert.Equal("warning: \"port\": the value is no longer a number\n", run.Error);
        Assert.Equal((1, ""), (mistyped.ExitCode, mistyped.Out));
        Assert.Contains("no key starts with \"c/\"", mistyped.Error);
        Assert.Equal("~ \"b/port\"\n", (await RunAsync([], "diff", "a/port", "b/port", "--exact", "--keys-only")).Out);
        Assert.Equal(2, (await RunAsync([], "diff", "a/", "b/", "--from", "1")).ExitCode);
    }

    [Fact]
    public async Task Preview_shows_a_space_at_the_end_of_a_line_and_large_broken_JSON()
    {
        var json = $"[{string.Join(',', Enumerable.Range(0, 1000))}";
        await RunAsync([], "put", "a/text", "x\ny\n");
        await RunAsync([], "put", "b/text", "x \ny\n");
        await RunAsync([], "put", "json", $"{json}]");

        var copy = await AtTerminalAsync("cp b/ a/ --prefix --overwrite --dry-run", response: "");
        var import = await ImportAsync($$"""{"json":"{{json}}"}""", "--dry-run");

        Assert.Contains("+ \"x \"", copy.Out);
        Assert.Equal("warning: \"json\": the value is no longer valid JSON\n", import.Error);
    }

    // The dashboard's tests read the same file.
    [Fact]
    public void Review_points_out_what_is_easy_to_miss()
    {
        var cases = JsonNode.Parse(File.ReadAllText(Path.Join(AppContext.BaseDirectory, "value-reviews.json")))!;

        Assert.All(cases.AsArray(), one => Assert.Equal(
            (string?)one![2], ValueReview.Describe(TraitsOf(one[0]!), TraitsOf(one[1]!))));

        static ValueTraits TraitsOf(JsonNode text) => ValueReview.TraitsOf(Encoding.UTF8.GetBytes((string)text!));
    }

    private async Task<string> FillAsync()
    {
        await ShellAsync(Keys);
        return await StoreAsync();
    }

    private string[] WordsOf(string line) =>
    [
        .. line.Split(' ').Select(word => word switch
        {
            "FILE" => Save("keys.csv", "key,value\nold/a,1"),
            "NODE" => Endpoint,
            _ => word,
        }),
    ];

    private Task<TestRun> AtTerminalAsync(string line, string response) => TestRun.OfAsync(
        ["--endpoints", Endpoint, .. WordsOf(line)], terminal: true, Encoding.UTF8.GetBytes(response),
        interactive: true, environment: "NO_COLOR=1");
}

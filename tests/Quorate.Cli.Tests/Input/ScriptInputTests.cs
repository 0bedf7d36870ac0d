using System.Text;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Input;

/// <summary>
/// Unusually formatted scripts and <c>txn</c> input must either work like their clean form, or fail without changing
/// anything.
/// </summary>
public sealed class ScriptInputTests(RealNode node) : InputFixture(node)
{
    [Fact]
    public async Task Scripts_and_txn_input_are_read_regardless_of_encoding_and_line_endings()
    {
        const string script = "# Städte\n\nput city Köln\nget city\n";
        foreach (var (name, bytes) in SavedText.Variants(script))
        {
            var fromFile = await RunAsync([], "shell", "-f", Save("script", bytes));
            var fromPipe = await RunAsync(bytes, "shell");

            var expected = new TestRun(0, "\"Köln\"\n", "");
            Assert.Equal((name, expected, expected), (name, fromFile, fromPipe));
        }

        foreach (var (name, bytes) in SavedText.Variants("value(\"city\") = \"Köln\"\n\nget keep\n\nput r diff\n"))
        {
            Assert.Equal((name, new TestRun(0, "SUCCESS\n\nkeep\nme\n", "")), (name, await RunAsync(bytes, "txn")));
        }
    }

    [Theory]
    [InlineData("put city Köln\n", 1, "shell", "-f", "~/input")]
    [InlineData("put a 1\r\n\r\nput city Köln\r\n", 3, "shell", "-f", "~/input")]
    [InlineData("put a 1\nput city Köln\nput b 2\n", 2, "shell")]
    [InlineData("value(\"city\") = \"Köln\"\n\nput r same\n\nput r \"diff ä\"\n\n", 1, "txn")]
    public async Task Error_for_non_utf8_input_includes_the_line_number(string text, int line, params string[] words)
    {
        Save("input", SavedText.Legacy(text));

        var run = await RunAsync(SavedText.Legacy(text), words);

        Assert.Contains($"line {line} is not valid UTF-8", run.Error);
        Assert.NotEqual(0, run.ExitCode);
        Assert.Equal(Unchanged, await StoreAsync());
    }

    [Fact]
    public async Task Invalid_utf8_outside_comments_is_rejected_before_any_script_file_runs()
    {
        var first = Save("first", SavedText.Legacy("# Städte\nput a 1\n"));
        var second = Save("second", SavedText.Legacy($"put b 1{new string('\n', 100_000)}put c ä"));

        var run = await RunAsync([], "shell", "-f", first, "-f", second);

        Assert.Contains("second: line 100001 is not valid UTF-8", run.Error);
        Assert.Equal((1, Unchanged), (run.ExitCode, await StoreAsync()));
    }

    [Theory]
    [InlineData("put cs Host=db;Port=5432", "put the value in quotes")]
    [InlineData("put a 1; put b", "VALUE is missing")]
    [InlineData("put a 1; incr n 1.5", "not a 64-bit integer")]
    [InlineData("put a 'open", "no closing quote")]
    [InlineData("put a “curly”", "use straight quotes")]
    [InlineData("txn; nonsense\nmod(a) = 0\n\nput a 1\n\nput b 1\n\n", "unknown command 'nonsense'")]
    [InlineData("\u001b[2J\"x\" \"\u001b[2J", "no closing quote")]
    public async Task Shell_runs_no_command_from_an_invalid_line(string script, string error)
    {
        var run = await RunAsync(Encoding.UTF8.GetBytes(script), "shell");

        Assert.Contains(error, run.Error);
        Assert.DoesNotContain('\u001b', run.Error);
        Assert.Equal((1, Unchanged), (run.ExitCode, await StoreAsync()));
    }

    [Theory]
    [InlineData("put 'k' 'v'; get k", "\"v\"\n")]
    [InlineData("put k 'a; \"b\" \\n'; get 'k'", "\"a; \\\"b\\\" \\\\n\"\n")]
    [InlineData("put k it's; get k", "\"it's\"\n")]
    [InlineData("SET Kk V; Get Kk; KEYS", "\"V\"\nKk\nkeep\n")]
    [InlineData("set a/1/x 1; set a/2/y 1; keys a/; keys a/*/y; keys k*", "a/1/x\na/2/y\na/2/y\nkeep\n")]
    [InlineData("set \"\\x1b[2J\" 1; set \"'q\" 1; keys *", "\"\\x1b[2J\"\n\"'q\"\nkeep\n")]
    [InlineData("\\TIMING OFF; LEASE LIST", "Timing is off.\nfound 0 leases\n")]
    [InlineData("put a 1\r\r\n\ufeffget a\n\u001a", "\"1\"\n")]
    public async Task Shell_accepts_common_input_variations(string script, string output) =>
        Assert.Equal(new TestRun(0, output, ""), await RunAsync(Encoding.UTF8.GetBytes(script), "shell"));

    [Theory]
    [InlineData("value(\"keep\") = \"me\"\n\nput a 1\n\nput b 2\n\nput c 3\n", "line 7: a transaction has only three")]
    [InlineData("\n\n\n\nput c 3", "line 5: a transaction has only three", "-i")]
    [InlineData("value(“keep”) = “me”\n\nput a 1\n\nput b 1\n", "use straight quotes")]
    [InlineData("\nput a “1”\n", "use straight quotes")]
    [InlineData("value(keep)>=a\n\nput a 1\n\nput b 1\n", "line 1: ")]
    public async Task Invalid_txn_changes_nothing(string text, string error, params string[] options)
    {
        var run = await RunAsync(Encoding.UTF8.GetBytes(text), ["txn", .. options]);

        Assert.Contains(error, run.Error);
        Assert.Equal((2, Unchanged), (run.ExitCode, await StoreAsync()));
    }

    [Theory]
    [InlineData("value('keep') = 'me'\n\nput a 1\n")]
    [InlineData("VALUE(keep)==me\n\nPUT a 1\n")]
    [InlineData("value(keep) = me\r\r\n\r\r\nput a 1\r\r\n")]
    public async Task Txn_accepts_common_input_variations(string text)
    {
        await RunAsync(Encoding.UTF8.GetBytes(text), "txn");

        Assert.Equal("a=1|keep=me", await StoreAsync());
    }

    [Theory]
    [InlineData("20261229", "incr day")]
    [InlineData("Köln 12", "begin --time-limit 1h; incr day; commit")]
    [InlineData("5", "incr day")]
    public async Task Incr_rejects_a_text_value_and_leaves_it_unchanged(string text, string commands)
    {
        var run = await ShellAsync($"put day '{text}'; {commands}");

        Assert.Contains("not a counter", run.Error);
        Assert.Equal($"day={text}|keep=me", await StoreAsync());
    }

    [Fact]
    public async Task Incr_requires_the_force_flag_if_the_bytes_of_the_counter_look_like_text()
    {
        var run = await ShellAsync("incr n 0; incr n 3472328296227680304; incr --force n; incr n");

        Assert.Equal("0\n3472328296227680304\n3472328296227680305\n", run.Out);
        Assert.Contains("--force", run.Error);
    }
}

using System.CommandLine;
using System.Text.RegularExpressions;
using Quorate.Cli.Help;
using Quorate.Cli.Parsing;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests;

public sealed class HelpTests
{
    private const int Columns = 80;
    private readonly Command _root = QuorateCommand.Create(CommandsPageTests.Context);

    [Fact]
    public void Every_command_is_in_exactly_one_group() => Assert.Equal(
        _root.Subcommands.Where(command => !command.Hidden).Select(command => command.Name).Order(),
        CommandGroups.All.SelectMany(group => group.Names).Order());

    [Fact]
    public async Task Top_level_help_lists_each_command_on_one_line_under_its_group()
    {
        var help = await HelpAsync();

        Assert.All(CommandGroups.All, group => Assert.Matches(
            $"\n{group.Title}:\n{string.Concat(group.Names.Select(name => $"  {name}  +[A-Z].*\n"))}\n", help));
    }

    [Theory]
    [InlineData("quorate")]
    [InlineData(@".\quorate.exe")]
    [InlineData("/opt/a/long/path/to/the/quorate")]
    public async Task Every_help_fits_80_columns_and_has_an_example(string called)
    {
        var program = called.Length <= HelpPrinter.ProgramLengthMax ? called : "quorate";
        foreach (var path in Tree(_root).Select(HelpSyntax.PathOf))
        {
            var run = await TestRun.OfAsync([.. path, "--help"], called: called);

            Assert.Equal((0, ""), (run.ExitCode, run.Error));
            Assert.All(run.Out.Split('\n'), line => Assert.True(line.Length <= Columns, line));
            Assert.Matches($"\nExamples:\n  # .+\n  {Regex.Escape(string.Join(' ', path.Prepend(program)))}", run.Out);
        }
    }

    [Fact]
    public void Every_example_parses_and_runs_the_command_that_shows_it() => Assert.All(Tree(_root), command =>
    {
        Assert.True(command.Action is null || CommandExamples.Of(command).Count > 0, $"{command.Name} has no example");
        foreach (var example in CommandExamples.Of(command))
        {
            var args = QuorateCommand.Normalize(Words(example), _root);
            var parsed = _root.Parse(args, CommandParser.Configuration);

            Assert.Empty(UsageErrors.Of(parsed, args).Faults);
            Assert.True(command == _root || command == parsed.CommandResult.Command, example.Arguments);
        }
    });

    [Fact]
    public void No_example_skips_a_safeguard_or_edits_keys_without_a_preview() => Assert.All(
        Tree(_root).SelectMany(command => CommandExamples.Of(command).Select(example => (command, example))),
        shown =>
        {
            var words = Words(shown.example);
            Assert.Empty(words.Intersect(["--yes", "--force", "--all", "--overwrite", "--prune", "--auto-compact"]));
            var onlyPrints = words is ["export", "--prefix", _, "--format" or "--like", _];
            var canPreview = shown.command.Options.Any(option => option.Name == "--dry-run");
            Assert.Equal(canPreview && !onlyPrints, words.Contains("--dry-run"));
        });

    [Fact]
    public async Task Every_help_names_all_of_the_commands_options()
    {
        foreach (var command in Tree(_root).Where(command => command.Name != "serve"))
        {
            var help = await HelpAsync(HelpSyntax.PathOf(command));

            Assert.All(
                command.Options.Where(option => !option.Hidden),
                option => Assert.Matches($@" {option.Name}[\s,.]", help));
        }
    }

    [Theory]
    [InlineData("put", "quorate put KEY [VALUE] [options]")]
    [InlineData("compact", "quorate compact [REVISION] [options]")]
    [InlineData("lock", "quorate lock NAME [COMMAND...] [options]")]
    [InlineData("exec", "quorate exec PREFIX... [options] -- COMMAND...")]
    [InlineData("member add", "quorate member add NAME --peer-urls URL,... [options]")]
    [InlineData("member", "quorate member COMMAND [options]")]
    [InlineData("leader", "quorate leader [options]\n  quorate leader COMMAND [options]")]
    [InlineData("version", "quorate version")]
    public async Task Usage_puts_only_optional_words_in_brackets(string path, string usage) =>
        Assert.Contains($"\nUsage:\n  {usage}\n\n", await HelpAsync(path.Split(' ')));

    [Fact]
    public async Task Help_describes_the_connection_options_without_showing_secrets()
    {
        string[] secrets =
        [
            "QUORATE_USER=ada:hunter2", "QUORATE_PASSWORD=hunter2", "QUORATE_AUTH_JWT_TOKEN=hunter2",
            "QUORATE_DEST_USER=ada:hunter2", "QUORATE_DEST_PASSWORD=hunter2",
        ];

        var connection = await TestRun.OfAsync(["help", "connection"], environment: secrets);
        var mirror = await TestRun.OfAsync(["help", "make-mirror"], environment: secrets);

        Assert.Matches("\n  --cacert FILE +Use TLS", connection.Out);
        Assert.All(connection.Out.Split('\n'), line => Assert.True(line.Length <= Columns, line));
        Assert.DoesNotContain("hunter2", connection.Out + mirror.Out);
    }

    private static async Task<string> HelpAsync(params string[] path) =>
        (await TestRun.OfAsync([.. path, "--help"])).Out;

    private static IEnumerable<Command> Tree(Command command) =>
        command.Subcommands.Where(child => !child.Hidden).SelectMany(Tree).Prepend(command);

    // Splits as a shell does. An example may use single quotes, but no other shell syntax.
    private static string[] Words(CommandExample example)
    {
        Assert.Matches(@"^([\w./:=, -]|'[^']*')+$", example.Arguments);
        return [.. Regex.Matches(example.Arguments, @"'[^']*'|\S+").Select(word => word.Value.Trim('\''))];
    }
}

using System.CommandLine;
using Quorate.Cli.Ctl;
using Quorate.Cli.Network;
using Quorate.Cli.Platform;
using Quorate.Cli.Shell;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Repl;

/// <summary>The shell's <c>get</c>, <c>put</c>, <c>del</c> and <c>watch</c> have the command line's options.</summary>
public sealed class SharedOptionTests(RealNode node) : IClassFixture<RealNode>
{
    private static readonly (string Options, string Reason)[] Differences =
    [
        ("get -n,get -s,get -range,del -range,watch -range", "only the shell imitates Permazen"),
        ("get --weak,get --counter", "only the shell has open transactions and incr"),
        ("del --all", "the shell has no variables that could be empty, so -range \"\" is enough"),
        ("put -w,put -o", "they have always been values in the shell"),
        ("watch --once", "a watch in the background cannot be stopped with Ctrl-C"),
        ("watch --interactive,watch -i,watch --run", "the shell already reads lines, and runs no programs"),
        ("watch --settle,watch --stdin", "they apply to the program that a watch runs"),
        ("watch --progress-notify", "the shell requests progress itself, to print changes right after a command"),
        ("watch --write-out,watch -w,watch -o,watch --json,watch --hex", "changes are numbered lines between commands"),
    ];

    [Fact]
    public async Task Every_difference_between_the_options_has_a_reason()
    {
        var context = CliContext.OfThisProcess();
        await using var call = new ClientCall(new ConnectionOptions { Endpoints = [node.Endpoint] }, context);
        await using var session = new ReplSession(call, new(), new ReplNotices(context, static (_, _) => { }));
        var (root, shell) = (QuorateCommand.Create(context), new ReplCommands(session));
        var connection = new Command("connection");
        new ClientOptions(context).AddConnectionTo(connection);

        var found = ((string[])["get", "put", "del", "watch"]).SelectMany(name =>
        {
            var names = NamesOf(root.Subcommands.Single(command => command.Name == name)).Except(NamesOf(connection))
                .ToHashSet();
            names.SymmetricExceptWith(NamesOf(shell.Find(name).Syntax));
            return names.Select(option => $"{name} {option}");
        });

        Assert.Equal(Differences.SelectMany(row => row.Options.Split(',')).Order(), found.Order());

        static IEnumerable<string> NamesOf(Command command) =>
            command.Options.SelectMany(option => option.Aliases.Prepend(option.Name));
    }

    [Theory]
    [InlineData("get --match \"s/*/h\"", "K \"s/a/h\"|V \"1\"|K \"s/b/h\"|V \"3\"|Displayed 2 key/value pairs")]
    [InlineData("get --match s/*/h --limit 1 -n", "K \"s/a/h\"|Displayed 1 key/value pairs")]
    [InlineData("get s/ --prefix --count-only", "3")]
    [InlineData("get s/a/x --from-key --print-value-only --limit 2", "\"2\"|\"3\"")]
    [InlineData("get s/a --range-end s/b --keys-only", "K \"s/a/h\"|K \"s/a/x\"|Displayed 2 key/value pairs")]
    [InlineData("get -range s/ s0 0", "Displayed 0 key/value pairs")]
    [InlineData("get -n s/a/h; get --raw none; get none", "\"1\"|null")]
    public async Task Get_prints_the_same_inside_and_outside_a_transaction(string line, string expected)
    {
        await node.RunScriptAsync("put s/a/h 1; put s/a/x 2; put s/b/h 3");

        var outside = await node.RunScriptAsync(line);
        var inside = await node.RunScriptAsync($"begin\n{line}");

        Assert.Equal(($"{expected.Replace('|', '\n')}\n", ""), (outside.Out, outside.Error));
        Assert.EndsWith(outside.Out, inside.Out);
    }

    [Fact]
    public async Task Conditions_and_previous_values_work_outside_a_transaction()
    {
        var run = await node.RunScriptAsync(
            "put owner ada --if-absent\nput owner bob --if-absent\nput owner eve --prev-kv\ndel owner --prev-kv\n"
            + "get owner --fail-missing\nbegin; put owner ada --if-absent");

        Assert.StartsWith("K \"owner\"\nV \"ada\"\nK \"owner\"\nV \"eve\"\nnull\n", run.Out);
        Assert.Matches("(?s)line 2: .*already exists.*line 5: no key.*line 6: --if-absent cannot be used", run.Error);
    }

    [Fact]
    public async Task Watch_starts_with_the_values_that_match()
    {
        var run = await node.RunScriptAsync(
            "put w/a/h 1; put w/a/x 2\nwatch --match w/*/h --initial --prev-kv\nput w/b/x 3; put w/a/h 4\nwatch");

        Assert.Matches(
            @"^Watching w/\*/h from .*\n.* PUT w/a/h 1\n.* PUT w/a/h 4 \(was 1\)\n\[watch 1\] w/\*/h\n$", run.Out);
    }

    [Fact]
    public async Task Tables_show_the_ttl_only_if_a_key_has_a_lease()
    {
        var run = await node.RunScriptAsync("put t/a 1; range t/; put t/b 1 --ttl 1h; range t/; get t/b -w table");

        Assert.Equal([false, true, true], run.Out.Split('\n').Where(IsTitle).Select(line => line.EndsWith("ttl")));

        static bool IsTitle(string line) => line.StartsWith("key ");
    }

    [Fact]
    public async Task Permazen_mode_lists_and_matches_in_hexadecimal()
    {
        var run = await node.RunScriptAsync("put fe2f01 02; ls fe; get -n --match fe2f2a", "--kv-mode");

        Assert.Matches("^fe2f\nK fe2f01 .*\nDisplayed 1 ", run.Out);
    }

    [Fact]
    public async Task Hint_for_a_missing_key_is_in_the_syntax_of_the_shell()
    {
        var run = await TestRun.OfAsync(
            ["shell", "--endpoints", node.Endpoint, "-c", "put \"my dir/a\" 1; get \"my dir\""], terminal: true);

        Assert.Equal("key not found; to list the keys with this prefix, run: ls \"my dir\"\n", run.Error);
    }
}

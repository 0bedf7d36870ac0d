using System.Runtime.Versioning;
using System.Text.RegularExpressions;

namespace Quorate.EndToEnd.Tests.Tours;

/// <summary>
/// Every page of docs/tours does what it says, command by command, on real processes. Most run as a longer script in
/// the folder Scripts, which adds the waits, retries and checks that a reader does not need.
/// </summary>
[SupportedOSPlatform("linux")]
public sealed class TourTests
{
    private static readonly string Folder = Path.Combine(Checkout.Root, "docs", "tours");

    private static readonly string Scripts = Path.Combine(Checkout.Root, "tests/Quorate.EndToEnd.Tests/Tours/Scripts");

    private static readonly IReadOnlyList<string> Names = [.. Directory.EnumerateFiles(Folder, "*.md")
        .Concat(Directory.EnumerateFiles(Scripts, "*.md"))
        .Select(file => Path.GetFileName(file))
        .Where(name => name != "README.md")
        .Distinct()
        .Order(StringComparer.Ordinal)];

    public static TheoryData<string> Pages => [.. Names];

    [TheoryNeeding(Needs.Namespaces, "ip", "curl", "script")]
    [MemberData(nameof(Pages))]
    public Task Tour_gives_its_documented_output(string name) => RunAsync(name, hasTerminals: true);

    [Theory]
    [InlineData("balsa.md")]
    [InlineData("easc.md")]
    [InlineData("etcd.md")]
    [InlineData("partition.md")]
    [InlineData("permazen.md")]
    [InlineData("raftdb.md")]
    public void Script_runs_the_commands_of_its_tour_in_order_and_checks_their_output(string name)
    {
        var script = new Queue<TourCommand>(TourPage.Parse(File.ReadAllLines(PathOf(name))).Commands);
        var blocks = Regex.Matches(File.ReadAllText(Path.Combine(Folder, name)), "(?<=```shell-session\n)[^`]*");
        var shown = Regex.Matches(
            string.Concat(blocks),
            @"^(\$|KeyValue>) (?<text>.*<<'EOF'(\n.*)*?\nEOF|(.*\\\n)*.*)\n(?<output>((?!\$|KeyValue> ).*\n)*)",
            RegexOptions.Multiline);

        Assert.NotEmpty(shown);
        foreach (Match command in shown)
        {
            var (text, output) = (command.Groups["text"].Value, command.Groups["output"].Value.TrimEnd('\n'));
            while (script.TryPeek(out var next) && !Runs(next, text, output))
            {
                script.Dequeue();
            }

            Assert.True(script.TryDequeue(out _), $"The script does not run '{text}' with the output '{output}'.");
        }

        // The script may make curl quiet and patient, repeat a command until it succeeds, and continue the line with a
        // filter or another command.
        static bool Runs(TourCommand command, string text, string output)
        {
            var plain = Regex.Replace(command.Text, @"^curl -sS?f?( --retry \S+ --retry-delay 1 \S+)?", "curl");
            return plain == text
                ? output == TourCommand.Left || output == (command.Answer ?? "")
                : output is "" or TourCommand.Left
                    && Regex.IsMatch(plain, $@"^(until )?{Regex.Escape(text)}(;| \|+) ");
        }
    }

    [FactNeeding(Needs.Namespaces, "ip", "curl", "script")]
    public Task Interactive_tutorial_also_works_without_a_terminal() => RunAsync("permazen.md", hasTerminals: false);

    [TheoryNeeding(Needs.Namespaces, "ip", "curl", "script")]
    [InlineData("easc.md")]
    [InlineData("permazen.md")]
    [InlineData("raftdb.md")]
    public Task Other_systems_commands_also_work_on_separate_machines(string name) => RunAsync(
        Path.Combine(Checkout.Root, "tests/Quorate.EndToEnd.Tests/Tours/SeparateMachines", name), hasTerminals: true);

    [FactNeeding(Needs.Namespaces, "ip", "curl", "script")]
    public async Task The_cluster_that_is_started_node_by_node_works()
    {
        var section = (await File.ReadAllLinesAsync(Path.Combine(Checkout.Root, "docs/start/dev.md")))
            .SkipWhile(line => line != "## A cluster, node by node").Skip(1)
            .TakeWhile(line => !line.StartsWith("## ", StringComparison.Ordinal));

        // The output of a block's last command is in a text block after it.
        var asTour = Regex.Replace(string.Join('\n', section), "\n```\n\n```text\n(.*)", "  # $1");
        var typed = TourPage.Parse(asTour.Split('\n')).Commands;
        TourCommand[] commands =
        [
            new(0, "ln -s \"$(command -v quorate)\" quorate", Answer: null),
            .. typed.Select(InOwnTerminalIfServer),
            new(0, "./quorate member list --endpoints localhost:8093 | grep -c 'started.*false$'", "3"),
        ];

        await RunAsync("dev.md", new TourPage(commands, Hosts: []), hasTerminals: false);

        Assert.Contains(typed, command => command.Answer is not null);
    }

    [Fact]
    public void Only_the_partition_tour_needs_more_than_localhost()
    {
        // macOS has no loopback address but 127.0.0.1.
        const string NeedsLinux = @"\b(unshare|nsenter|ip|mount|getent) |machines\.sh|\b(?!127\.0\.0\.1\b)(\d+\.){3}\d";

        var needingMore = Names.Where(name =>
        {
            var page = TourPage.Parse(File.ReadAllLines(PathOf(name)));
            return page.Hosts.Count > 0 || page.Commands.Any(command => Regex.IsMatch(command.Text, NeedsLinux));
        });

        Assert.Equal(["partition.md"], needingMore);
    }

    [Fact]
    public void A_tutorial_page_exists_for_each_of_balsa_EASC_Permazen_and_raftdb()
    {
        string[] expected = ["balsa.md", "easc.md", "permazen.md", "raftdb.md"];

        Assert.Equal(expected, expected.Intersect(Names));
    }

    private static string PathOf(string name) =>
        Path.Combine(File.Exists(Path.Combine(Scripts, name)) ? Scripts : Folder, name);

    // The reader starts each node in its own terminal, and continues when it is ready.
    private static TourCommand InOwnTerminalIfServer(TourCommand command)
    {
        const string Curl = "curl -sf --retry 60 --retry-delay 1 --retry-all-errors";
        var server = Regex.Match(command.Text, @" serve .*-haddr (\S+)");
        return server.Success ? command with { Text = $"{command.Text} &\n{Curl} {server.Groups[1]}/readyz" } : command;
    }

    private static async Task RunAsync(string name, bool hasTerminals) =>
        await RunAsync(name, TourPage.Parse(await File.ReadAllLinesAsync(PathOf(name))), hasTerminals);

    private static async Task RunAsync(string name, TourPage page, bool hasTerminals)
    {
        using var run = new TourRun();

        var code = await run.RunAsync(page, hasTerminals);

        Assert.True(code == 0, $"{name}:\n{run.Output}");
        Assert.Equal([.. page.Commands.Select(command => $"{command.Line}"), TourScript.Done], run.Reached);
    }
}

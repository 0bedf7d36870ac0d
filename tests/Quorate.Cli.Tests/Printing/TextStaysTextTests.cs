using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Printing;

/// <summary>Keys and member names never reach a terminal as escape sequences, or a shell as syntax.</summary>
public sealed class TextStaysTextTests(RealNode node) : IClassFixture<RealNode>
{
    private const string ClearScreen = "\u001b[2J";

    [Theory]
    [InlineData("lease", "timetolive", "LEASE", "--keys")]
    [InlineData("lease", "timetolive", "LEASE", "--keys", "-w", "simple")]
    [InlineData("get", "--prefix", "key", "-w", "simple")]
    [InlineData("get", "--prefix", "key", "--print-value-only")]
    public async Task Keys_and_values_are_escaped_on_a_terminal(params string[] words)
    {
        var lease = (await node.RunAsync("lease", "grant", "600")).Out.Split(' ')[1];
        await node.RunAsync("put", $"key{ClearScreen}", $"value{ClearScreen}", "--lease", lease);
        string[] line =
            [.. words.Select(word => word == "LEASE" ? lease : word), "--endpoints", node.Endpoint];

        var (shown, piped) = (await TestRun.OfAsync(line, terminal: true), await TestRun.OfAsync(line));

        Assert.Contains("\\x1b[2J", shown.Out);
        Assert.DoesNotContain(ClearScreen, shown.Out);
        Assert.Contains(words[0] == "lease" ? "\\x1b[2J" : ClearScreen, piped.Out);
    }

    // Nodes reject member names with control characters, but an older cluster may still have one.
    [Theory]
    [InlineData("member", "list", "-w", "simple")]
    [InlineData("leader", "-w", "simple")]
    [InlineData("leader", "step-down")]
    [InlineData("leader", "transfer", "n7")]
    [InlineData("member", "remove", "n2")]
    [InlineData("member", "add", "n3", "--announce", "--peer-urls", "http://127.0.0.1:32380")]
    public async Task Member_names_are_escaped(params string[] words)
    {
        const string name = "n1\\u001b[2J";
        var odd = FakeCluster.N1.Replace("\"n1\"", $"\"{name}\"", StringComparison.Ordinal);
        await using var fake = await FakeCluster.StartAsync(
            ("GET /members", 200, FakeCluster.List(odd)),
            ("GET /leader", 200, FakeCluster.Leader(odd)),
            ("POST /leader/step-down", 200, FakeCluster.Leader(odd)),
            ("POST /members", 200, FakeCluster.Member(FakeCluster.Announced)),
            ("DELETE /members/n2", 409, FakeCluster.Refusal("conflict", "busy", $"{name} is busy")));

        var run = await TestRun.OfAsync([.. words, "--endpoints", fake.Endpoint], terminal: true);

        Assert.Contains("n1\\x1b[2J", run.Out + run.Error);
        Assert.DoesNotContain(ClearScreen, run.Out + run.Error);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Suggested_command_shows_a_control_character_as_a_shell_escape()
    {
        await node.RunAsync("put", $"it's{ClearScreen}/1", "v");

        var run = await TestRun.OfAsync(["get", $"it's{ClearScreen}", "--endpoints", node.Endpoint], terminal: true);

        Assert.EndsWith("quorate ls $'it\\x27s\\x1b[2J'\n", run.Error);
    }

    [Fact]
    public async Task Usage_error_escapes_what_was_typed()
    {
        var run = await node.RunAsync("lease", "revoke", $"x{ClearScreen}");

        Assert.Contains("x\\x1b[2J", run.Error);
    }

    [TheoryNeeding(Needs.Unix, "sh")]
    [InlineData("$(echo a)")]
    [InlineData("a\"; echo \"b")]
    [InlineData("it's `echo a` \\ $HOME!")]
    public async Task Printed_startup_settings_quote_the_member_name_for_the_shell(string name)
    {
        await using var fake = await FakeCluster.StartAsync(
            ("POST /members", 200, FakeCluster.Member(FakeCluster.Announced)));

        var run = await TestRun.OfAsync(
            ["member", "add", name, "--announce", "--peer-urls", "http://h:1", "--endpoints", fake.Endpoint]);

        var settings = run.Out[run.Out.IndexOf("ETCD_NAME", StringComparison.Ordinal)..];
        var script = $"{settings}printf '%s\\n' \"$ETCD_NAME\" \"$ETCD_INITIAL_CLUSTER\"";
        Assert.Equal(
            $"{name}\nn1=http://127.0.0.1:2380,n2=http://127.0.0.1:22380,{name}=http://h:1\n",
            await Checkout.RunAsync("sh", "-c", script));
    }

    [Theory]
    [InlineData("a,b")]
    [InlineData("a=b")]
    [InlineData("a\nb")]
    public async Task Member_add_with_the_announce_flag_rejects_an_invalid_member_name(string name)
    {
        await using var fake = await FakeCluster.StartAsync();

        var run = await TestRun.OfAsync(
            ["member", "add", name, "--announce", "--peer-urls", "http://h:1", "--endpoints", fake.Endpoint]);

        Assert.Equal(2, run.ExitCode);
        Assert.Empty(FakeCluster.Changes(fake));
    }
}

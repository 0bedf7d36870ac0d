using System.Text.RegularExpressions;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Repl;

/// <summary>
/// Runs shell sessions against real nodes, and compares their output with the golden files in <c>screens/shell/</c>.
/// Covers a color terminal, a terminal without color, and a pipe.
/// </summary>
[Trait("Tier", "Extended")]
public sealed class ShellScreenTests : IAsyncLifetime
{
    private static readonly (string Where, string? Variable)[] Places =
        [("80 columns", ""), ("80 columns, NO_COLOR=1", "NO_COLOR"), ("a pipe", null)];

    private readonly List<RealNode> _nodes = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_nodes.Select(node => node.DisposeAsync()));

    [Fact]
    public async Task Session_matches_its_golden_screens()
    {
        var sessions = await Task.WhenAll(Places.Select(place => PlayAsync(place.Variable).ToListAsync().AsTask()));

        foreach (var (i, (name, _)) in sessions[0].Index())
        {
            Demand(name, sessions.Select(pictures => pictures[i].Picture));
        }
    }

    [Fact]
    public async Task Shell_session_that_loses_the_leader_matches_its_golden_screen()
    {
        var (node, other) = (await StartNodeAsync(), new RealNode { Name = "n2", IsUnconfigured = true });
        await other.InitializeAsync();
        var added = await node.RunScriptAsync($"member add n2 --peer-urls http://{other.PeerEndpoint}");
        Assert.True(added.ExitCode == 0, added.Error);
        var shells = await Task.WhenAll(Places.Select(place => LiveShell.StartAsync(node, place.Variable)));

        await other.DisposeAsync();
        await AwaitQuorumLostAsync(node);
        await Task.WhenAll(shells.Select(shell => shell.SeeAsync("no-leader", onlyAtTerminal: true)));
        await Task.WhenAll(shells.Select(shell => shell.EnterAsync(
            "put app/color red", "begin read-committed --time-limit 1h", "get app/color", "commit")));

        // Replace the Raft term with a fixed value, because a stall of the test machine may cause an extra election.
        Demand("lost-leader", shells.Select(shell => Regex.Replace(shell.TakePicture(), @"\) t\d+ ", ") t2 ")));
        await Task.WhenAll(shells.Select(shell => shell.DisposeAsync().AsTask()));
    }

    // Waits until the node reports a lost quorum. After that, the shell's prompt and error message no longer change.
    private static Task AwaitQuorumLostAsync(RealNode node) => Wait.UntilAsync(async () =>
        await TestRun.OfAsync(["status", "--cluster=false", "--endpoints", node.Endpoint]) is var run
        && run.Out.Contains("leader=- ") && run.Error.Contains("quorum is lost"));

    private static void Demand(string name, IEnumerable<string> pictures) =>
        ScreenFile.Demand($"shell/{name}", [.. Places.Select(place => place.Where).Zip(pictures)]);

    private async IAsyncEnumerable<(string Name, string Picture)> PlayAsync(string? variable)
    {
        var node = await StartNodeAsync();
        await using var shell = await LiveShell.StartAsync(node, variable);
        await shell.EnterAsync("info", "gte app/color");
        yield return ("start", shell.TakePicture());

        await shell.EnterAsync("range app/", "range --reverse --keys-only --limit 2");
        yield return ("range", shell.TakePicture());

        await shell.EnterAsync(
            "begin --time-limit 1h", "put app/motto \"a b\"; del app/database", "range app/", "check");
        yield return ("transaction", shell.TakePicture());

        await node.RunScriptAsync("begin --label deploy --time-limit 1h; put app/color blue; commit");
        await shell.SeeAsync("warning", onlyAtTerminal: true);
        await shell.SeeAsync("r5 tx>", onlyAtTerminal: true);
        await shell.EnterAsync("commit", "retry", "commit", "txn conflicts");
        yield return ("conflict", shell.TakePicture());

        await shell.EnterAsync("watch --prefix app/", "del app/motto");
        shell.Type("get app/co");
        await shell.SeeAsync("> get app/co", onlyAtTerminal: true);
        await node.RunAsync("put", "app/color", "red");
        await shell.SeeAsync("PUT app/color red");
        await shell.SeeAsync("r8> get app/co", onlyAtTerminal: true);
        yield return ("watch", shell.TakePicture());

        await shell.EnterAsync("lor", "help", "help begin", "help member");
        yield return ("help", shell.TakePicture());
    }

    private async Task<RealNode> StartNodeAsync()
    {
        var node = new RealNode();
        _nodes.Add(node);
        await node.InitializeAsync();
        await node.RunScriptAsync(
            """
            put app/color green
            put app/database postgres://app@db.internal.example:5432/app?sslmode=require&pool=20&timeout=30
            put app/日本 "値\x1b[2J"
            """);
        return node;
    }
}

using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Processes;

/// <summary>The flags for the WAL's location, restores and upgrades, on real processes.</summary>
[Trait("Tier", "System")]
public sealed class DirectoryProcessTests : IDisposable
{
    private readonly TempFolder _root = new();
    private readonly int _clients = Ports.Take();
    private readonly int _peers = Ports.Take();
    private readonly NodeCalls _calls = new();

    [FactNeeding(Needs.Unix)]
    public async Task Member_keeps_its_wal_directory_and_its_level_rises_only_when_finalized()
    {
        using (Serve("--wal-dir", PathOf("fast"), "--max-feature-level", "7"))
        {
            await ExpectStatusAsync("\"current\":7,", "\"state\":\"held\",\"heldBy\":[\"n1\"]");
            Assert.Equal("OK\n", (await CallAsync("put", "a", "1")).Out);
        }

        Directory.Move(PathOf("fast"), PathOf("away"));
        await ExpectRejectedAsync("The WAL is missing", "--wal-dir", PathOf("fast"));
        Directory.Move(PathOf("away"), PathOf("fast"));

        using var node = Serve("--wal-dir", PathOf("other"));
        node.AwaitLine("Ignoring --wal-dir");
        await ExpectStatusAsync("\"state\":\"finalized\"");
        Assert.Equal("a\n1\n", (await CallAsync("get", "a")).Out);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Restore_without_a_name_starts_only_as_a_single_member()
    {
        StoredFixture.Extract("b607744-cluster", _root);
        await TestRun.OfAsync(
            ["snapshot", "restore", PathOf("backup.db"), "--data-dir", PathOf("data"), "--wal-dir", PathOf("fast")]);
        Assert.NotEmpty(Directory.GetFiles(PathOf("fast"), "*.wal"));

        await ExpectRejectedAsync("separate cluster", "--join", $"127.0.0.1:{Ports.Take()}");
        await ExpectRejectedAsync("separate cluster", "--bootstrap", "never");

        using var node = Serve("--initial-cluster", $"n1=http://127.0.0.1:{_peers}", "--bootstrap", "never");
        await _calls.AwaitVotersAsync(_clients, ("n1", _peers));
    }

    public void Dispose()
    {
        _calls.Dispose();
        _root.Dispose();
    }

    private string PathOf(string name) => Path.Join(_root, name);

    private QuorateProcess Serve(params string[] flags) => QuorateProcess.Start(
    [
        "serve", "--name", "n1", "--data-dir", PathOf("data"), "--listen-client-urls", $"http://127.0.0.1:{_clients}",
        "--listen-peer-urls", $"http://127.0.0.1:{_peers}", .. flags,
    ]);

    private async Task ExpectRejectedAsync(string error, params string[] flags)
    {
        using var node = Serve(flags);
        node.AwaitLine(error);
        Assert.Equal(1, await node.AwaitExitAsync());
    }

    private Task<string> ExpectStatusAsync(params string[] parts) =>
        _calls.GetAsync(_clients, "/status", body => parts.All(body.Contains));

    private Task<TestRun> CallAsync(params string[] words) =>
        TestRun.AgainstAsync($"127.0.0.1:{_clients}", words);
}

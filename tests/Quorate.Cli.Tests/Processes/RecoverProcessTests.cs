using System.Runtime.Versioning;
using System.Text.Json;
using Quorate.Cli.Platform;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Processes;

/// <summary>Tests recovery from a permanent loss of quorum, with real processes and directories.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Tier", "System")]
public sealed class RecoverProcessTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private readonly TempFolder _directory = new();
    private readonly NodeCalls _calls = new();
    private readonly TestKit.Cluster _cluster;

    public RecoverProcessTests() => _cluster = new(_directory, Ports.TakeRow(30), nodes: 3, Build.UnderTest)
    {
        Flags = ["--election-timeout=3000"],
    };

    [FactNeeding(Needs.Unix)]
    public async Task Recover_restores_all_data_from_the_only_surviving_member_of_three()
    {
        await RunAndKillAllAsync();
        Directory.Delete(PathOf(0), recursive: true);
        Directory.Delete(PathOf(1), recursive: true);

        var recovered = await TestRun.OfAsync(["recover", "--data-dir", PathOf(2), "--yes"]);

        Assert.Equal(("", 0), (recovered.Error, recovered.ExitCode));
        Assert.Contains("voter \"n1\"", recovered.Out, StringComparison.Ordinal);
        Assert.Contains("voter \"n2\"", recovered.Out, StringComparison.Ordinal);
        var third = Serve(2);
        Assert.Contains("lost quorum", third.AwaitLine("This cluster was recovered after"));
        await _calls.GetAsync(_cluster.Nodes[2].ClientPort, "/health");
        for (var at = 0; at < 10; at++)
        {
            Assert.Equal($"k{at}\nv{at}\n", (await Call(2, "get", $"k{at}")).Out);
        }

        Assert.Equal("OK\n", (await Call(2, "put", "after", "recovery")).Out);
        var status = await StatusAsync(2);
        Assert.Equal(2, status.GetProperty("recovered").GetProperty("doubts").EnumerateArray()
            .Count(doubt => doubt.GetString()!.EndsWith("was not surveyed", StringComparison.Ordinal)));

        var first = Serve(0);
        Assert.Contains("\"n1\"", first.AwaitLine("ForeignCluster"));
        Assert.Contains("\"n1\"", third.AwaitLine("ForeignCluster"));
        Assert.Equal("n3", (await StatusAsync(2)).GetProperty("leader").GetProperty("id").GetString());
        Assert.Equal("", (await StatusAsync(0)).GetProperty("leader").GetProperty("id").GetString());
    }

    [FactNeeding(Needs.Unix)]
    public async Task Wiped_voter_is_rejected_and_rejoins_with_the_suggested_commands()
    {
        var (first, _, _) = (Serve(0), Serve(1), Serve(2));
        await _cluster.WaitForHealthAsync(Limit);
        Assert.Equal("OK\n", (await Call(0, "put", "k", "v")).Out);
        await _cluster.Nodes[2].KillAsync();

        Directory.Delete(PathOf(2), recursive: true);
        var emptied = Serve(2);

        Assert.Contains("\"n3\"", emptied.AwaitLine("rejoin as a new member"));
        Assert.Contains("\"n3\"", first.AwaitLine("rejoin as a new member"));
        Assert.Equal("k\nv\n", (await Call(1, "get", "k", "--wait", "20s")).Out);
        Assert.Equal(0, (await StatusAsync(2)).GetProperty("revision").GetInt64() - 1);

        var id = (await StatusAsync(2)).GetProperty("memberId").GetString();
        var advised = $"member replace {id} --peer-urls {_cluster.Nodes[2].PeerUrl}";
        Assert.Contains($"`quorate {advised}`", (await Call(2, "put", "k", "w")).Error, StringComparison.Ordinal);
        Assert.Equal(0, (await Call(0, advised.Split(' '))).ExitCode);
        Assert.Equal("k\nv\n", (await Call(2, "get", "k")).Out);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Reset_node_belongs_to_no_cluster_even_if_restarted_with_its_old_flags()
    {
        await RunAndKillAllAsync();
        Assert.Equal(0, (await TestRun.OfAsync(["reset", "--data-dir", PathOf(0), "--yes"])).ExitCode);

        var node = Serve(0);

        node.AwaitLine("is not a member of a cluster");
        node.AwaitLine("Serving clients");
        var status = await StatusAsync(0);
        Assert.Equal(new string('0', 32), status.GetProperty("clusterId").GetString());
        Assert.Equal("n1", status.GetProperty("me").GetProperty("id").GetString());
        Assert.Equal(6, (await Call(0, "put", "k", "v")).ExitCode);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Node_serves_health_and_status_requests_while_waiting_to_be_added_to_a_cluster()
    {
        _cluster.Flags = ["--initial-cluster-state", "existing"];
        var node = Serve(0);
        node.AwaitLine("is not a member of a cluster");
        node.AwaitLine("Serving clients");

        using var http = new HttpClient();
        using var health = await http.GetAsync($"{_cluster.Nodes[0].Url}/health");

        Assert.Equal(503, (int)health.StatusCode);
        Assert.Contains("\"false\"", await health.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal("follower", (await StatusAsync(0)).GetProperty("role").GetString());
        node.Signal(Posix.Sigterm);
        Assert.Equal(0, await node.AwaitExitAsync());
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _calls.Dispose();
        await _cluster.DisposeAsync();
        _directory.Dispose();
    }

    private async Task RunAndKillAllAsync()
    {
        await _cluster.StartAllAsync();
        await _cluster.WaitForHealthAsync(Limit);
        for (var at = 0; at < 10; at++)
        {
            var put = await Call(0, "put", $"k{at}", $"v{at}");
            Assert.True(put.Out == "OK\n", put.ToString());
        }

        // An acknowledged write is only on a majority. This waits until every member has applied it.
        Assert.True(await _cluster.HashesAgreeAsync(Limit));
        await _cluster.KillAllAsync();
    }

    private async Task<JsonElement> StatusAsync(int at) =>
        JsonElement.Parse(await _calls.GetAsync(_cluster.Nodes[at].ClientPort, "/status"));

    private string PathOf(int at) => _cluster.Nodes[at].Data;

    private ChildProcess Serve(int at) => _cluster.Start(_cluster.Nodes[at]);

    private Task<TestRun> Call(int at, params string[] args) =>
        TestRun.AgainstAsync(_cluster.Nodes[at].Url, args);
}

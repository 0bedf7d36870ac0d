using System.Runtime.Versioning;
using System.Text.Json;
using Quorate.Cli.Common;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Processes;

/// <summary>A quorum lost for good, with real processes and directories.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class RecoverProcessTests : IDisposable
{
    private const int Members = 3;
    private readonly string _directory = Directory.CreateTempSubdirectory("quorate-recover-").FullName;
    private readonly int[] _clients = [.. Enumerable.Range(0, Members).Select(_ => FreePorts.Take())];
    private readonly int[] _peers = [.. Enumerable.Range(0, Members).Select(_ => FreePorts.Take())];

    [Fact]
    public async Task Last_directory_of_three_brings_all_its_data_back_and_deleted_ones_are_refused()
    {
        await RunAndKillAllAsync();
        Directory.Delete(PathOf(0), recursive: true);
        Directory.Delete(PathOf(1), recursive: true);

        var recovered = await TestRun.OfAsync(["recover", "--data-dir", PathOf(2), "--yes"]);

        Assert.Equal(("", 0), (recovered.Error, recovered.ExitCode));
        Assert.Contains("voter \"n1\"", recovered.Out, StringComparison.Ordinal);
        Assert.Contains("voter \"n2\"", recovered.Out, StringComparison.Ordinal);
        using var third = Serve(2);
        Assert.Contains("lost quorum", third.AwaitLine("This cluster was recovered after"));
        for (var at = 0; at < 10; at++)
        {
            Assert.Equal($"k{at}\nv{at}\n", (await CallWithRetries(2, "get", $"k{at}")).Out);
        }

        Assert.Equal("OK\n", (await CallWithRetries(2, "put", "after", "recovery")).Out);
        var status = await StatusAsync(2);
        Assert.Equal(2, status.GetProperty("recovered").GetProperty("doubts").EnumerateArray()
            .Count(doubt => doubt.GetString()!.EndsWith("was not surveyed", StringComparison.Ordinal)));

        using var first = Serve(0);
        Assert.Contains("\"n1\"", first.AwaitLine("ForeignCluster"));
        Assert.Contains("\"n1\"", third.AwaitLine("ForeignCluster"));
        Assert.Equal("n3", (await StatusAsync(2)).GetProperty("leader").GetProperty("id").GetString());
        Assert.Equal("", (await StatusAsync(0)).GetProperty("leader").GetProperty("id").GetString());
    }

    [Fact]
    public async Task Emptied_voter_is_refused_by_name_and_comes_back_by_what_it_says_to_type()
    {
        using var first = Serve(0);
        using var second = Serve(1);
        using (var third = Serve(2))
        {
            Assert.Equal("OK\n", (await CallWithRetries(0, "put", "k", "v")).Out);
            third.Signal(Posix.Sigkill);
            await third.AwaitExitAsync();
        }

        Directory.Delete(PathOf(2), recursive: true);
        using var emptied = Serve(2);

        Assert.Contains("\"n3\"", emptied.AwaitLine("rejoin as a new member"));
        Assert.Contains("\"n3\"", first.AwaitLine("rejoin as a new member"));
        Assert.Equal("k\nv\n", (await CallWithRetries(1, "get", "k")).Out);
        Assert.Equal(0, (await StatusAsync(2)).GetProperty("revision").GetInt64() - 1);

        var advised = $"member replace n3 --peer-urls http://127.0.0.1:{_peers[2]}";
        Assert.Contains($"`quorate {advised}`", (await Call(2, "put", "k", "w")).Error, StringComparison.Ordinal);
        Assert.Equal(0, (await CallWithRetries(0, advised.Split(' '))).ExitCode);
        Assert.Equal("k\nv\n", (await CallWithRetries(2, "get", "k")).Out);
    }

    [Fact]
    public async Task Reset_directory_starts_unconfigured_with_the_same_line()
    {
        await RunAndKillAllAsync();
        Assert.Equal(0, (await TestRun.OfAsync(["reset", "--data-dir", PathOf(0), "--yes"])).ExitCode);

        using var node = Serve(0);

        node.AwaitLine("is not a member of a cluster");
        node.AwaitLine("Serving clients");
        var status = await StatusAsync(0);
        Assert.Equal(new string('0', 32), status.GetProperty("clusterId").GetString());
        Assert.Equal("n1", status.GetProperty("me").GetProperty("id").GetString());
        Assert.Equal(6, (await Call(0, "put", "k", "v")).ExitCode);
    }

    [Fact]
    public async Task Node_of_an_existing_cluster_waits_and_answers_meanwhile()
    {
        using var node = Serve(0, "--initial-cluster-state", "existing");
        node.AwaitLine("is not a member of a cluster");
        node.AwaitLine("Serving clients");

        using var http = new HttpClient();
        using var health = await http.GetAsync($"http://127.0.0.1:{_clients[0]}/health");

        Assert.Equal(503, (int)health.StatusCode);
        Assert.Contains("\"false\"", await health.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal("follower", (await StatusAsync(0)).GetProperty("role").GetString());
        node.Signal(Posix.Sigterm);
        Assert.Equal(0, await node.AwaitExitAsync());
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private async Task RunAndKillAllAsync()
    {
        var nodes = Enumerable.Range(0, Members).Select(at => Serve(at)).ToArray();
        try
        {
            for (var at = 0; at < 10; at++)
            {
                Assert.Equal("OK\n", (await CallWithRetries(0, "put", $"k{at}", $"v{at}")).Out);
            }

            await AwaitAppliedAsync();
        }
        finally
        {
            foreach (var node in nodes)
            {
                node.Signal(Posix.Sigkill);
                await node.AwaitExitAsync();
                node.Dispose();
            }
        }
    }

    // An acknowledged write is on a majority; the last member alone has it all once it has applied it.
    private async Task AwaitAppliedAsync()
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var wanted = (await StatusAsync(0)).GetProperty("revision").GetInt64();
        while ((await StatusAsync(2)).GetProperty("revision").GetInt64() < wanted)
        {
            await timer.WaitForNextTickAsync(limit.Token);
        }
    }

    // A node may speak to its peers before it serves clients.
    private async Task<JsonElement> StatusAsync(int at)
    {
        using var http = new HttpClient();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (true)
        {
            try
            {
                var answer = await http.GetStringAsync($"http://127.0.0.1:{_clients[at]}/status", limit.Token);
                using var json = JsonDocument.Parse(answer);
                return json.RootElement.Clone();
            }
            catch (HttpRequestException fault) when (fault.HttpRequestError == HttpRequestError.ConnectionError)
            {
                await timer.WaitForNextTickAsync(limit.Token);
            }
        }
    }

    private string PathOf(int at) => Path.Combine(_directory, $"n{at + 1}");

    private QuorateProcess Serve(int at, params string[] more) => QuorateProcess.Start(
    [
        "serve", "--name", $"n{at + 1}", "--data-dir", PathOf(at),
        "--listen-client-urls", $"http://127.0.0.1:{_clients[at]}",
        "--listen-peer-urls", $"http://127.0.0.1:{_peers[at]}",
        "--initial-cluster", string.Join(',', _peers.Select((port, i) => $"n{i + 1}=http://127.0.0.1:{port}")),
        .. more,
    ]);

    private Task<TestRun> Call(int at, params string[] args) =>
        TestRun.OfAsync([.. args, "--endpoints", $"127.0.0.1:{_clients[at]}"]);

    private Task<TestRun> CallWithRetries(int at, params string[] args) =>
        TestRun.WithRetriesAsync([.. args, "--endpoints", $"127.0.0.1:{_clients[at]}"]);
}

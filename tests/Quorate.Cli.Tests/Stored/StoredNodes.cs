using System.Net.Http.Json;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Quorate.Cli.Tests.Fakes;
using Quorate.Server;
using Quorate.Testing;

namespace Quorate.Cli.Tests.Stored;

/// <summary>
/// Unpacks data directories from an earlier release into a temporary folder, and runs in-process nodes on them.
/// </summary>
internal sealed class StoredNodes : IAsyncDisposable
{
    // The stored clusters use fixed ports from 12701 up. Listening on this port acts as a lock that reserves those
    // ports for one test process.
    private const int ClaimPort = 12_700;

    private readonly TempFolder _root = new();
    private readonly HttpClient _http = new();
    private Socket? _claim;
    private TestCluster? _cluster;

    public StoredNodes(string name)
    {
        Fixture = StoredFixture.Read(name);
        StoredFixture.Extract(name, _root);
    }

    public StoredFixture Fixture { get; }

    /// <summary>The time on the nodes' clocks when they start; null for the machine's time.</summary>
    public DateTimeOffset? StartTime { get; set; }

    /// <summary>The flags that authenticate as root, if the fixture requires that.</summary>
    public string[] Login => Fixture.Auth is null ? [] : ["--user", "root:first-root"];

    public TestLog Log { get; } = new();

    public static string ClientUrl(string name) => $"http://127.0.0.1:1271{name[1]}";

    public static string PeerUrl(string name) => $"http://127.0.0.1:1270{name[1]}";

    public string PathOf(string name) => Path.Combine(_root, name);

    /// <summary>
    /// Starts each member on the directory named after it, and waits until each serves a quorum read.
    /// </summary>
    public async Task StartAsync(params string[] names)
    {
        await ClaimPortsAsync();
        _cluster ??= new TestCluster(new() { LoggerFactory = Log });
        var clock = StartTime is { } start ? new ShiftedClock(start - DateTimeOffset.UtcNow) : null;
        foreach (var name in names)
        {
            _cluster.AddNode(node =>
            {
                (node.Name, node.InMemory, node.DataDirectory, node.InitialCluster) = (name, false, PathOf(name), []);
                node.ListenClientUrls = node.AdvertiseClientUrls = [ClientUrl(name)];
                node.ListenPeerUrls = node.AdvertisePeerUrls = [PeerUrl(name)];
                SetClock(node, clock);

                // These nodes share a real disk with other tests, and a slow fsync must not cause an election.
                node.ElectionTimeout = TimeSpan.FromSeconds(5);
            });
        }

        await _cluster.StartNodesAsync();
    }

    public async Task StopAsync()
    {
        await using var cluster = _cluster;
        _cluster = null;
        await Task.WhenAll(cluster?.Nodes.Select(node => node.StopAsync()) ?? []);
    }

    /// <summary>Runs a client command that must succeed, and returns its output.</summary>
    public static async Task<string> RunAsync(string name, params string[] words)
    {
        var run = await TestRun.AgainstAsync(ClientUrl(name), words);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Out;
    }

    public Task<JsonElement> GetAsync(string name, string path) =>
        _http.GetFromJsonAsync<JsonElement>(ClientUrl(name) + path);

    /// <summary>Posts a request to the named member's etcd JSON API, and returns the response.</summary>
    public async Task<JsonElement> CallAsync(string name, string path, object request)
    {
        using var content = new StringContent(JsonSerializer.Serialize(request));
        using var response = await _http.PostAsync(new Uri(ClientUrl(name) + path), content);
        return await response.Content.ReadFromJsonAsync<JsonElement>();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _http.Dispose();
        _claim?.Dispose();
        _root.Dispose();
        Crashes.ThrowIfFatal(Log);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_Clock")]
    private static extern void SetClock(EmbeddedNodeOptions node, TimeProvider? clock);

    private async Task ClaimPortsAsync()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while ((_claim ??= Ports.TryListen(ClaimPort)) is null)
        {
            await Task.Delay(100, limit.Token);
        }
    }
}

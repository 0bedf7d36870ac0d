using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Grpc.Core;
using Quorate.TestKit;
using Quorate.Protocol;
using Cluster = Quorate.TestKit.Cluster;

namespace Quorate.Compare;

/// <summary>
/// A fresh cluster of one of the servers being compared (a contender). Only etcd's API is used, so all contenders get
/// the same requests.
/// </summary>
internal sealed class Side : IAsyncDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly HttpClient _http;
    private readonly string _folder;
    private readonly int _keys;
    private PosixSignalRegistration? _onInterrupt;
    private PosixSignalRegistration? _onTerminate;
    private string? _rootToken;
    private int _runs;

    public Side(Settings settings, int number, int nodes = 3, Certificates? certificates = null)
    {
        Contender = settings.Contenders[number];
        _http = new(new SocketsHttpHandler { SslOptions = certificates?.ClientOptions() ?? new() })
        {
            Timeout = Patience,
        };
        _keys = settings.Keys;
        IsSecure = certificates is not null;
        _folder = Checkout.NewFolder($"compare-{number}{(IsSecure ? "-tls" : "")}");
        var portBase = settings.PortBase == 0 ? Ports.TakeRow(50)
            : settings.PortBase + (100 * number) + (IsSecure ? 50 : 0);
        Cluster = new Cluster(_folder, portBase, nodes, Contender.Build, certificates)
        {
            Flags = ["--quota-backend-bytes", $"{8L << 30}", .. Contender.Flags],
        };
        Load = LoadTool.Published(
            settings.LoadExecutable ?? Path.Combine(Checkout.Root, Settings.LoadFolder, "Quorate.Load"), Cluster);
    }

    public Contender Contender { get; }

    public string Name => Contender.Name;

    /// <summary>Whether clients and peers use mutual TLS.</summary>
    public bool IsSecure { get; }

    public Cluster Cluster { get; }

    public LoadTool Load { get; }

    /// <summary>The largest resident memory size among the nodes, in MiB.</summary>
    public double ResidentMebibytes => Cluster.Nodes.Max(node => node.ResidentBytes) / (double)(1 << 20);

    /// <summary>The largest anonymous memory size among the nodes, in MB.</summary>
    public double AnonymousMegabytes => Cluster.Nodes.Max(node => node.AnonymousBytes) / 1e6;

    private double? WrittenBytes => Usage.Total(Cluster.Nodes.Select(WrittenBy));

    /// <summary>Starts the nodes that are not running, and waits until all are healthy.</summary>
    public Task StartAsync()
    {
        foreach (var node in Cluster.Nodes.Where(node => !node.IsRunning))
        {
            Cluster.Start(node);
        }

        return Cluster.WaitForHealthAsync(Patience);
    }

    /// <summary>Writes all of the benchmark's keys, then runs gets for one second.</summary>
    public Task<LoadReport> FillAsync() => Load.RunAsync(
        "--grpc", "--prefill", "--keys", $"{_keys}", "--puts-each", "100", "--outstanding", "16", "--mix", "get=100",
        "--seconds", "1");

    /// <summary>Starts and fills the cluster, restarts it, and enables authentication if it uses TLS.</summary>
    public async Task PrepareAsync()
    {
        await StartAsync();
        await FillAsync();

        // After a burst of puts, etcd 3.4 reads at a third of its speed until it is restarted.
        Cluster.KillAll();
        await Task.WhenAll(Cluster.Nodes.Select(node => node.WaitForEndAsync()));
        await StartAsync();
        if (IsSecure)
        {
            using var channel = Cluster.OpenChannel(Cluster.Nodes[0]);
            await Accounts.EnableAsync(channel);
            _rootToken = await Accounts.LoginAsync(channel, Accounts.Root);
        }

        await SettleAsync();
    }

    /// <summary>
    /// Stops the nodes with SIGSTOP. An idle cluster still wakes up, and would slow down the one being measured.
    /// </summary>
    public void Suspend()
    {
        // A suspended node would not act on SIGINT or SIGTERM, and would keep its ports after this process exits.
        _onInterrupt ??= PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => Resume());
        _onTerminate ??= PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => Resume());
        Cluster.Nodes.ToList().ForEach(node => node.Pause());
    }

    /// <summary>Resumes the suspended nodes for one measurement, which starts once they are healthy and idle.</summary>
    public async Task<T> ResumeForAsync<T>(Func<Task<T>> measure)
    {
        Resume();
        await SettleAsync(afterWrites: false);
        await Cluster.WaitForHealthAsync(Patience);
        var result = await measure();
        Suspend();
        return result;
    }

    /// <summary>Runs a workload once, with a user's token if authentication is enabled.</summary>
    public async Task<LoadReport> RunAsync(Workload workload, int seconds, Func<Task>? afterSetup = null)
    {
        var leader = await FindLeaderAsync();
        using var channel = Cluster.OpenChannel(leader);
        string[] token = IsSecure ? ["--token", await Accounts.LoginAsync(channel, Accounts.User)] : [];

        // List the leader first, so that it gets the same number of connections in every run even if they do not divide
        // evenly among the nodes.
        var nodes = Cluster.Nodes.OrderBy(node => node != leader).Take(workload.IsAtLeader ? 1 : Cluster.Nodes.Count);
        return await Load.RunAtAsync(
            string.Join(',', nodes.Select(node => node.Url)),
            [.. workload.Arguments(_keys, seconds, ++_runs), .. token],
            afterSetup);
    }

    /// <summary>Waits for background work to end, so that it does not slow down the next contender.</summary>
    /// <returns>The CPU time of the intervals in which the nodes were idle.</returns>
    public async Task<TimeSpan> SettleAsync(bool afterWrites = true)
    {
        var (look, idle) = (TimeSpan.FromMilliseconds(200), TimeSpan.Zero);

        // Quorate starts a checkpoint one second after the last write. Poll for longer than that, so that the pause
        // before the checkpoint is not mistaken for the end of the background work.
        var looksMin = afterWrites && !Contender.IsEtcd ? 7 : 1;
        for (var looks = 1; looks <= 150; looks++)
        {
            var (before, written) = (Cluster.ProcessorTime, WrittenBytes);
            await Task.Delay(look);

            // Check disk writes as well as CPU time, because a node that writes a snapshot uses little CPU.
            var used = Cluster.ProcessorTime - before;
            if (used > look / 10 || WrittenBytes - written >= 1 << 20)
            {
                continue;
            }

            idle += used;
            if (looks >= looksMin)
            {
                break;
            }
        }

        return idle;
    }

    public async Task<ClusterNode> FindLeaderAsync()
    {
        var (at, nodes) = (0, Cluster.Nodes);
        await Cluster.WaitAsync("leader", Patience, async () =>
            await StatusAsync(nodes[++at % nodes.Count]) is { } status && status.Leader == status.Header.MemberId);
        return nodes[at % nodes.Count];
    }

    public async Task<long> ReadRevisionAsync() =>
        (await StatusAsync(await FindLeaderAsync()))?.Header.Revision ?? await ReadRevisionAsync();

    /// <summary>Compacts the history below a revision. Returns false if that failed.</summary>
    public async Task<bool> CompactAsync(long revision, bool isPhysical)
    {
        var request = new JsonObject { ["revision"] = revision, ["physical"] = isPhysical }.ToJsonString();
        var limitMs = (int)Patience.TotalMilliseconds;
        return await AskAsync(await FindLeaderAsync(), "kv/compaction", request, limitMs) is not null;
    }

    /// <summary>
    /// Runs a workload and measures the nodes' resource use, including the background work that follows it.
    /// </summary>
    public async Task<(LoadReport Load, Usage Usage)> MeasureAsync(Workload workload, int seconds)
    {
        var leader = await FindLeaderAsync();
        Usage? before = null;
        var load = await RunAsync(workload, seconds, async () => before = await ReadUsageAsync(leader));
        var idle = await SettleAsync(workload.IsWrite);

        // Exclude the CPU time of the idle intervals after the workload. Read the CPU time before fetching the metrics,
        // so that the cost of serving them is excluded too.
        var cpu = (Cluster.ProcessorTime - idle).TotalMicroseconds;
        var after = await ReadUsageAsync(leader);
        return (load, (after with { CpuMicroseconds = cpu }).Since(before!));
    }

    /// <summary>Runs a workload and counts the nodes' system calls, which slows them down.</summary>
    public async Task<(LoadReport Load, long? Calls)> CountSyscallsAsync(Workload workload, int seconds)
    {
        using var counter = new SyscallCounter();
        var load = await RunAsync(workload, seconds, () => counter.StartAsync(Cluster.Nodes.Select(node => node.Pid)));
        var calls = await counter.StopAsync();
        await SettleAsync(workload.IsWrite);
        return (load, calls);
    }

    /// <summary>Calls the JSON gateway. Returns null if the call is rejected or times out.</summary>
    public async Task<JsonNode?> AskAsync(ClusterNode node, string path, string request, int limitMs = 5000)
    {
        try
        {
            using var limit = new CancellationTokenSource(limitMs);
            using var body = new StringContent(request);
            using var answer = await _http.PostAsync($"{node.Url}/v3/{path}", body, limit.Token);
            return answer.IsSuccessStatusCode ? JsonNode.Parse(await answer.Content.ReadAsStringAsync()) : null;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        _onInterrupt?.Dispose();
        _onTerminate?.Dispose();
        _http.Dispose();
        await Cluster.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    // The bytes that a node has written to disk; null if the system does not count them, as on tmpfs. Every node writes
    // at startup, so zero means that writes are not counted.
    private static double? WrittenBy(ClusterNode node)
    {
        try
        {
            return node.WrittenBytes is > 0 and var bytes ? bytes : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private void Resume() => Cluster.Nodes.Where(node => node.IsRunning).ToList().ForEach(node => node.Continue());

    private async Task<Usage> ReadUsageAsync(ClusterNode leader)
    {
        var metrics = await Task.WhenAll(
            Cluster.Nodes.OrderBy(node => node != leader).Select(node => _http.GetStringAsync($"{node.Url}/metrics")));
        return new Usage(
            Cluster.ProcessorTime.TotalMicroseconds, Usage.Total(metrics.Select(Usage.ParseAllocatedBytes)),
            WrittenBytes, WrittenBy(leader), Usage.ParseSyncs(metrics[0]));
    }

    private async Task<StatusResponse?> StatusAsync(ClusterNode node)
    {
        try
        {
            using var channel = Cluster.OpenChannel(node);
            var headers = _rootToken is null ? [] : Accounts.Headers(_rootToken);
            return await new Maintenance.MaintenanceClient(channel)
                .StatusAsync(new StatusRequest(), headers, DateTime.UtcNow.AddSeconds(5));
        }
        catch (RpcException)
        {
            return null;
        }
    }
}

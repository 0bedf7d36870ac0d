using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Server.Api.Http;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>Runs a node with real files, sockets and threads, as opposed to simulated ones.</summary>
internal sealed class NodeProcess : IAsyncDisposable
{
    private readonly TcpPeerTransport _transport;
    private readonly HostRunner _runner;

    private NodeProcess(TcpPeerTransport transport, NodeHost host, MemberOptions settings)
    {
        _transport = transport;
        Host = host;
        _runner = HostRunner.Start(host, settings, TimeProvider.System);
    }

    /// <inheritdoc cref="Dialer.PrefersIPv4"/>
    public bool PrefersIPv4 => _transport.PrefersIPv4;

    /// <summary>Owns the running member, and replaces it when the node's identity changes.</summary>
    public NodeHost Host { get; }

    /// <summary>Faults when a loop or the host fails. It never completes otherwise.</summary>
    public Task Failed => _runner.Failed;

    /// <summary>Whether a loop of the node has failed.</summary>
    public bool HasFailed => _runner.Failed.IsFaulted;

    /// <summary>Faults when the peer transport violates an invariant.</summary>
    public Task TransportFailed => _transport.Failed;

    /// <summary>
    /// Binds the peer ports, recovers the data directory and starts the threads. Cleans up on failure.
    /// </summary>
    public static async Task<NodeProcess> StartAsync(
        ServerOptions options, MemberOptions settings, TlsContext tls, StartupProgress progress, ILoggerFactory loggers,
        IMeterFactory? meters)
    {
        var peers = new TcpPeerOptions
        {
            ListenUrls = options.ListenPeerUrls,
            Tls = new PeerTls(tls, options.DiscoveryDomain),
        };
        var transport = TcpPeerTransport.Bind(peers, loggers.CreateLogger("Quorate.Server"));
        try
        {
            var seams = Seams(options, settings, transport, progress, loggers, meters);
            WarnIfMemoryIsTooSmall(settings, seams.MemoryLimitBytes, loggers);
            var host = NodeHost.Start(settings, seams, TimeProvider.System);
            return new NodeProcess(transport, host, settings);
        }
        catch
        {
            await transport.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Fails pending and future requests after a loop has failed. They would never end otherwise, because the loops
    /// also enforce their timeouts. This runs in the background, since another loop may hang on the disk.
    /// </summary>
    public void FailRequests() => _ = Task.Run(_runner.Stop);

    /// <summary>Stops the loops, completes pending requests and closes the files. The sockets stay open.</summary>
    public ValueTask StopLoopsAsync() => _runner.DisposeAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await StopLoopsAsync();
        await _transport.DisposeAsync();
    }

    private static void WarnIfMemoryIsTooSmall(MemberOptions settings, long? limitBytes, ILoggerFactory loggers)
    {
        if (limitBytes is { } limit && new MemoryPlan(settings, limit).TotalBytes > limit)
        {
            loggers.CreateLogger("Quorate.Server")
                .MemoryLimitTooSmall(limit >> 20, MemoryPlan.SmallestLimitBytes(settings) >> 20);
        }
    }

    private static MemberSeams Seams(
        ServerOptions options, MemberOptions settings, TcpPeerTransport transport, StartupProgress progress,
        ILoggerFactory loggers, IMeterFactory? meters) => new()
        {
            Files = options.Files ?? (settings.InMemory ? new MemoryFileSystem() : new RealFileSystem()),
            LogDisk = static listener => new LogThread(listener),
            MeasureDisk = settings.InMemory ? null : () => DiskRoom.Measure(settings.DataDirectory),
            MemoryLimitBytes = options.FindMemoryLimitBytes(),
            Build = ProductVersion.Build,
            Transport = options.WrapTransport?.Invoke(transport) ?? transport,
            AnswerToHttp = StrayClients.RespondAtPeerPort(settings),
            Random = new CryptoRandom(),
            Completions = new PoolCompletions(Environment.ProcessorCount),
            RunBoth = SideBySide.Run,
            TrimMemory = NativeHeap.Trim,
            LoadProgress = progress.OnLoading,
            Loggers = loggers,
            Meters = meters,
            Stopwatch = TimeProvider.System,
            Clock = options.Clock,
        };
}

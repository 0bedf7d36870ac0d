using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Api.Http;
using Quorate.Server.Services;

namespace Quorate.Server;

/// <summary>
/// The client and metrics listeners of a node. They exist before its APIs, so that they can respond to health probes
/// while the store loads.
/// </summary>
internal sealed class ServerListeners : IDisposable
{
    // How long the store may load before the listeners start early to respond to health probes. Until then, clients
    // wait in the accept backlog. The value is half of Kubernetes' default probe timeout.
    private static readonly TimeSpan ProbeDelay = TimeSpan.FromMilliseconds(500);
    private Router? _router;
    private GrpcApi? _grpc;
    private IHostedMember? _member;
    private WriteThrottle? _puts;

    /// <summary>Takes ownership of the ports.</summary>
    public ServerListeners(
        ServerOptions options, MemberOptions settings, ClientPorts clientPorts, ClientPorts metricsPorts, NodeTls tls,
        ILoggerFactory loggers, Supervisor supervisor)
    {
        var logger = loggers.CreateLogger("Quorate.Server");
        var strays = new StrayMembers(settings, TimeProvider.System, logger);
        var budget = options.CreateBudget(settings, () => _member?.Space?.Memory.Status?.UsedBytes ?? 0);
        Connections = new(budget, options.ConnectionsMax, new RejectionLogger(logger, TimeProvider.System))
        {
            ArePutsDraining = () => _puts is { IsDraining: true },
            Time = options.Clock ?? TimeProvider.System,
        };
        Client = Create(
            clientPorts,
            ApiHandlers.For(http => _router!.HandleAsync(http), head => _grpc!.Direct.Find(head), strays, logger));
        Metrics = Create(
            metricsPorts,
            ApiHandlers.For(http => _router!.HandleMonitoringAsync(http), findDirect: null, strays, logger));

        ClientListener? Create(ClientPorts ports, ListenerHandlers handlers) => ports.Urls.Count > 0
            ? new ClientListener(ports, handlers, options, loggers, Connections, tls, supervisor)
            : null;
    }

    /// <summary>The connection limit that the client and metrics listeners share.</summary>
    public ConnectionLimit Connections { get; }

    /// <summary>The client listener; null if there are no client URLs.</summary>
    public ClientListener? Client { get; }

    /// <summary>The metrics listener; null if there are no metrics URLs.</summary>
    public ClientListener? Metrics { get; }

    /// <summary>
    /// Runs <c>load</c>, which blocks this thread. If loading takes longer than <c>ProbeDelay</c>, the listeners start
    /// in the meantime to respond to health probes.
    /// </summary>
    public async Task<NodeProcess> WhileLoadingAsync(StartupProgress progress, Func<Task<NodeProcess>> load)
    {
        using var loaded = new CancellationTokenSource();
        var starting = StartEarlyAsync(progress, loaded.Token);
        try
        {
            return await load();
        }
        finally
        {
            // Ignore a listener's startup error here, because the later call of its StartAsync throws it again.
            await loaded.CancelAsync();
            await starting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Supplies the running node. Call it before <see cref="ClientListener.StartAsync"/>.</summary>
    public void Attach(Router router, GrpcApi grpc, IHostedMember member, WriteThrottle puts)
    {
        _router = router;
        _grpc = grpc;
        _member = member;
        _puts = puts;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Client?.Dispose();
        Metrics?.Dispose();
    }

    private async Task StartEarlyAsync(StartupProgress progress, CancellationToken loaded)
    {
        await Task.Delay(ProbeDelay, loaded).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var listener in new[] { Client, Metrics })
        {
            if (listener is not null && !loaded.IsCancellationRequested)
            {
                await listener.StartEarlyAsync(http => HealthEndpoints.TryRespondWhileLoading(http, progress.Loading));
            }
        }
    }
}

using System.Diagnostics.Metrics;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Api.Http;
using Quorate.Server.Services;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>
/// A running Quorate node: a cluster member and its client APIs. It accepts connections as soon as it has started, even
/// before a leader is elected.
/// </summary>
public sealed class QuorateServer : INodeControl, IAsyncDisposable
{
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);
    private readonly ServerOptions _options;
    private readonly MemberOptions _settings;
    private readonly ILogger _logger;
    private readonly Supervisor _supervisor;
    private readonly ServerMetrics _metrics;
    private readonly ServiceLayer _services;
    private readonly Router _router;
    private readonly GrpcApi _grpc;
    private readonly ClientListener? _listener;
    private readonly ClientListener? _metricsListener;
    private readonly StartupProgress _progress;
    private readonly NodeProcess _node;
    private readonly NodeTls _tls;
    private readonly HostCertificates _hostCertificates;
    private readonly SecurityStatus _security;
    private readonly CancellationTokenSource _starting = new();
    private readonly TaskCompletionSource _mustStop = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private Task _join = Task.CompletedTask;
    private Task _auth = Task.CompletedTask;
    private Task _ready = Task.CompletedTask;
    private Task _availability = Task.CompletedTask;
    private Task _backups = Task.CompletedTask;
    private volatile JoinClient? _asker;
    private QueuedLoggers? _logQueue;
    private Task? _stop;

    private QuorateServer(
        ServerOptions options, MemberOptions settings, NodeProcess node, NodeTls tls, ServerListeners listeners,
        StartupProgress progress, JwtKeys? jwtKeys, AuditLog? audit, BackupCatalog? backups, ILoggerFactory loggers,
        IMeterFactory? meters, Supervisor supervisor, IoThreadMonitor ioThreads)
    {
        var time = supervisor.TimersFor("service timer");
        _supervisor = supervisor;
        _options = options;
        _settings = settings;
        _logger = loggers.CreateLogger("Quorate.Server");
        _metrics = new ServerMetrics(meters);
        _node = node;
        _tls = tls;
        _hostCertificates = new HostCertificates(tls);
        _services = new ServiceLayer(
            node.Host, options, settings, time, this, _logger, jwtKeys, backups, listeners.Connections)
        {
            Audit = audit,
            IoThreads = ioThreads,
        };
        _security = new SecurityStatus(
            options, tls, () => _services.Authorizer.Table.IsEnabled || Member.CatchUp == CatchUp.EnablingAuth);
        var tools = new HttpApiServices(time, _metrics, _logger) { Security = _security };
        var api = new HttpApi(_services, options, settings, tools, MustStop);
        _grpc = new GrpcApi(_services, options, time, _metrics, MustStop, loggers);
        _router = new Router(options.Web, api, _grpc);
        listeners.Attach(_router, _grpc, node.Host, _services.Puts);
        (_listener, _metricsListener, _progress) = (listeners.Client, listeners.Metrics, progress);
        progress.OnLoaded(_services.Health);
        supervisor.IncludeSharedWork();
        _ = Supervise("I/O thread monitor", ioThreads.RunAsync);
        Stopped = WatchAsync();
    }

    /// <summary>Gets the etcd API version that the server supports.</summary>
    public static Version ApiVersion => MaintenanceCalls.ApiVersion;

    /// <summary>
    /// Gets the current member. The instance is replaced when the node joins a cluster, so do not cache it.
    /// </summary>
    public Member Member => _node.Host.Member;

    /// <summary>The member, across identity changes.</summary>
    internal IHostedMember Host => _node.Host;

    /// <inheritdoc cref="ServerOptions.FindMemoryLimitBytes"/>
    internal long? MemoryLimitBytes => _options.FindMemoryLimitBytes();

    /// <summary>The service layer, which all APIs share.</summary>
    internal ServiceLayer Services => _services;

    /// <summary>
    /// Gets a call invoker for in-process calls, which need no socket. Pass it to <c>new
    /// QuorateClient(server.CallInvoker)</c> or to any client in <c>Quorate.Protocol</c>.
    /// </summary>
    public CallInvoker CallInvoker => _grpc.InProcess;

    /// <summary>
    /// Gets the URLs on which clients are served. Empty if the host application provides the listeners.
    /// </summary>
    public IReadOnlyList<string> ClientUrls => _listener?.Urls ?? [];

    /// <summary>Gets the URLs that serve only metrics and health checks.</summary>
    public IReadOnlyList<string> MetricsUrls => _metricsListener?.Urls ?? [];

    /// <summary>
    /// Gets a task that completes when the node has stopped. It faults on a fatal error, such as a failed fsync,
    /// damaged data or a violated invariant; the process should then exit.
    /// </summary>
    public Task Stopped { get; }

    /// <summary>Completes when the node is first ready to serve requests, or when it stops before that.</summary>
    internal Task Ready => _ready;

    /// <summary>Opens the ports, loads the data directory, connects to peers and starts serving clients.</summary>
    /// <param name="options">The listener and client API options.</param>
    /// <param name="settings">The member options.</param>
    /// <param name="loggers">The logger factory.</param>
    /// <param name="meters">The meter factory, or <see langword="null"/> to use process-wide meters.</param>
    /// <param name="cancellationToken">A token that cancels startup.</param>
    /// <exception cref="ArgumentException">The options are invalid. The message lists every problem.</exception>
    /// <exception cref="MemberStartException">The options do not match the data directory.</exception>
    /// <exception cref="StorageException">The data directory cannot be used.</exception>
    /// <exception cref="IOException">An address cannot be bound, or a TLS file cannot be used.</exception>
    public static async Task<QuorateServer> StartAsync(
        ServerOptions options,
        MemberOptions settings,
        ILoggerFactory loggers,
        IMeterFactory? meters,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(loggers);
        var faults = FindFaults(options, settings);
        if (faults.Length > 0)
        {
            throw new ArgumentException(string.Join("; ", faults));
        }

        // With inline completions the I/O threads log too, and must not run the host's log sinks.
        var logQueue = SocketThreadQueue.IsInline && loggers is not QueuedLoggers ? new QueuedLoggers(loggers) : null;
        var server = await OpenAsync(options, settings, logQueue ?? loggers, meters);
        server._logQueue = logQueue;
        var started = false;
        try
        {
            await server.ServeAsync(cancellationToken);
            started = true;
            return server;
        }
        finally
        {
            if (!started)
            {
                await server.StopAsync("a failed startup");
            }
        }
    }

    /// <summary>Handles a request from the host application's own pipeline; see <c>MapQuorate</c>.</summary>
    public Task HandleAsync(HttpContext http)
    {
        ArgumentNullException.ThrowIfNull(http);
        return HandleAsync();

        async Task HandleAsync()
        {
            await _hostCertificates.IdentifyAsync(http);
            await _router.HandleForHostAsync(http, _services.Connections);
        }
    }

    /// <summary>
    /// Stops the node gracefully: transfers leadership, stops accepting requests, drains those in progress, and closes
    /// files and sockets.
    /// </summary>
    public Task StopAsync() => StopAsync("the host application");

    /// <summary>Stops the node gracefully, and logs what triggered the shutdown.</summary>
    /// <param name="asker">The trigger, for example <c>SIGTERM</c>. Only the first one is logged.</param>
    public Task StopAsync(string asker) => StopAsync(asker, isGraceful: true);

    /// <summary>Stops the node. A stop that is not graceful neither transfers leadership nor drains requests.</summary>
    internal Task StopAsync(string asker, bool isGraceful)
    {
        lock (_gate)
        {
            return _stop ??= StopOnceAsync(asker, isGraceful);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StopAsync();

    /// <inheritdoc/>
    string INodeControl.JoinResponse => _asker?.LastResponse ?? "";

    /// <inheritdoc/>
    OutgoingConnections INodeControl.Outgoing => new(_tls, _node.PrefersIPv4);

    /// <inheritdoc/>
    Supervisor INodeControl.Supervisor => _supervisor;

    /// <inheritdoc/>
    void INodeControl.BeginStop(string askedBy) => StopAsync(askedBy).ContinueWith(
        stop => MustStop(stop.Exception!.GetBaseException()), CancellationToken.None,
        TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);

    /// <summary>Waits until the node is first ready to serve requests. Returns false if it stops before that.</summary>
    internal async Task<bool> WaitUntilReadyAsync()
    {
        await _ready;
        return !_starting.IsCancellationRequested && !Stopped.IsCompleted;
    }

    /// <summary>Returns a message for each invalid option.</summary>
    internal static string[] FindFaults(ServerOptions options, MemberOptions settings) =>
    [
        .. options.Validate(), .. settings.Validate(), .. AdvertisedUrls.FindFaults(settings),
        .. options.MemoryFaults(settings),
    ];

    /// <summary>Publishes the URLs of the host's listeners, unless the node has client URLs already.</summary>
    internal void AdvertiseIfNone(IEnumerable<string> urls) =>
        _settings.DeriveClientUrls(AdvertisedUrls.ForListeners(urls, _settings));

    // Ports are opened before storage. If a port is in use, startup then fails before it writes to disk, and clients
    // that connect early wait instead of being refused.
    private static async Task<QuorateServer> OpenAsync(
        ServerOptions options, MemberOptions settings, ILoggerFactory loggers, IMeterFactory? meters)
    {
        var jwtKeys = options.Auth.Jwt is { } jwt ? JwtKeys.Load(jwt) : null;
        ClientPorts? clientPorts = null, metricsPorts = null;
        NodeTls? tls = null;
        AuditLog? audit = null;
        ServerListeners? listeners = null;
        var logger = loggers.CreateLogger("Quorate.Server");
        var (supervisor, ioThreads) = (new Supervisor(logger, TimeProvider.System), IoThreadMonitor.OfProcess(logger));
        var progress = new StartupProgress(logger, TimeProvider.System, supervisor);
        try
        {
            clientPorts = ClientPorts.Open(options.ListenClientUrls);
            metricsPorts = ClientPorts.Open(options.ListenMetricsUrls);
            string[] urls = [.. options.ListenClientUrls, .. options.ListenMetricsUrls, .. options.ListenPeerUrls];
            clientPorts.AddIPv6(urls, logger);
            metricsPorts.AddIPv6(urls, logger);
            var hasPortZero = options.ListenClientUrls.Any(
                static url => NodeUrl.TryParse(url, out var parsed) && parsed is { IsUnix: false, Port: 0 });
            settings.DeriveClientUrls(
                AdvertisedUrls.ForListeners(hasPortZero ? clientPorts.Urls : options.ListenClientUrls, settings));
            tls = NodeTls.Open(options, settings, logger, supervisor.TimersFor("certificate check"));
            audit = options.AuditLogFile is { } path
                ? new AuditLog(path, supervisor.TimersFor("audit log"), logger, supervisor)
                : null;
            var backups = BackupCatalog.Open(options.Backup, settings, logger);
            listeners = new ServerListeners(options, settings, clientPorts, metricsPorts, tls, loggers, supervisor);
            var node = await listeners.WhileLoadingAsync(
                progress, () => NodeProcess.StartAsync(options, settings, tls.Peer, progress, loggers, meters));
            return new QuorateServer(
                options, settings, node, tls, listeners, progress, jwtKeys, audit, backups, loggers, meters, supervisor,
                ioThreads);
        }
        catch
        {
            progress.Dispose();
            listeners?.Dispose();
            clientPorts?.Dispose();
            metricsPorts?.Dispose();
            tls?.Dispose();
            await (audit?.DisposeAsync() ?? default);
            throw;
        }
    }

    private async Task ServeAsync(CancellationToken cancellationToken)
    {
        if (_options.MemoryLimitBytes is { } limitBytes)
        {
            _logger.MemoryLimitSet(limitBytes >> 20);
        }

        _logger.ClientLimitsSet(_services.Memory.Limit >> 20, _services.Connections.Max);
        if (_options.InsecureAdmin)
        {
            _logger.AdminIsOpen();
        }
        else if (_options.AllowsRemoteSetup && _security.HasRemoteClients)
        {
            _logger.SetupIsOpen();
        }

        if (_listener is not null)
        {
            _availability = Supervise("availability monitor", stopping => AvailabilityMonitor.RunAsync(
                _node.Host, _listener, _logger, _supervisor.TimersFor("availability monitor"), stopping));
            await _listener.StartAsync(cancellationToken);
            _logger.ServingClients(string.Join(", ", ClientUrls));
        }

        if (_metricsListener is not null)
        {
            await _metricsListener.StartAsync(cancellationToken);
            _logger.ServingMetrics(string.Join(", ", MetricsUrls));
        }

        if (_options.RootPassword is { } password)
        {
            var auth = new AuthBootstrap(_node.Host, password, _options.Auth.BcryptCost, _logger);
            _auth = Supervise("auth bootstrap", auth.RunAsync);
        }

        _ready = Supervise("readiness check", stopping => Readiness.LogWhenReadyAsync(
            _node.Host, _settings, _security, _logger, TimeProvider.System, stopping));
        _backups = Task.WhenAll(
            _services.Backups is { } backups ? Supervise("backup scheduler", backups.RunAsync) : _backups,
            _services.Backups?.Changes is { } changes ? Supervise("continuous backup", changes.RunAsync) : _backups);

        // Start the listeners before asking to join a cluster, because the member that handles the join request may
        // call this node before it responds.
        if (_options.Join.Targets.Count > 0)
        {
            _asker = new JoinClient(
                _options.Join, _node.Host, _services.Outgoing, new CryptoRandom(), TimeProvider.System, _logger);
            _join = Supervise("join", _asker.RunAsync);
        }
    }

    private Task Supervise(string name, Func<CancellationToken, Task> loop) =>
        _supervisor.RunAsync(name, loop, _starting.Token);

    private async Task StopOnceAsync(string asker, bool isGraceful)
    {
        _logger.Stopping(asker);
        _progress.Dispose();
        await _starting.CancelAsync();
        await Task.WhenAll(_join, _auth, _ready, _availability);
        using var cut = new CancellationTokenSource();
        if (isGraceful)
        {
            await HandOverAsync();
            await (_listener?.AnnounceStopAsync() ?? Task.CompletedTask);
        }
        else
        {
            await cut.CancelAsync();
        }

        _services.BeginStop();
        var drained = Task.WhenAll(
            _listener?.StopAsync(cut.Token) ?? Task.CompletedTask,
            _metricsListener?.StopAsync(cut.Token) ?? Task.CompletedTask);
        await DrainAsync(drained);
        if (isGraceful && !_node.HasFailed && _services.Backups?.Changes is { } changes)
        {
            await _supervisor.TryRunAsync("last increment", changes.SaveLastAsync, CancellationToken.None);
        }

        // Fail the requests that still wait for the member, and give them a moment to send their responses.
        await _node.StopLoopsAsync();
        cut.CancelAfter(FlushTimeout);
        await drained;
        _listener?.Dispose();
        _metricsListener?.Dispose();
        await _grpc.DisposeAsync();
        await (_services.Audit?.DisposeAsync() ?? default);

        // A backup directory that hangs must not prevent the shutdown.
        await _backups.WaitAsync(_options.DrainTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _node.DisposeAsync();
        _tls.Dispose();
        _services.Dispose();
        _metrics.Dispose();
        _supervisor.Dispose();
        _starting.Dispose();
        _mustStop.TrySetResult();
        _logger.Stopped(asker);
        _logQueue?.Flush();
    }

    // Without a leadership transfer, the cluster would have no leader for an election timeout.
    private async Task HandOverAsync()
    {
        Member.AnnounceStop();
        if (Member.Raft.Role == RaftRole.Leader && !_node.HasFailed)
        {
            await Member.TransferLeadershipAsync(NodeId.None, _settings.ElectionTimeout);
        }
    }

    private async Task DrainAsync(Task drained)
    {
        try
        {
            await drained.WaitAsync(_options.DrainTimeout);
        }
        catch (TimeoutException)
        {
            _logger.DrainCutShort((long)_options.DrainTimeout.TotalMilliseconds);
        }
    }

    private void MustStop(Exception fault)
    {
        // Log before the task faults, because the process may exit right then.
        _logger.MustStop(fault);
        _mustStop.TrySetException(fault);
    }

    // Completes on a graceful shutdown, or faults with a fatal error, whichever comes first.
    private async Task WatchAsync()
    {
        var first = await Task.WhenAny(_mustStop.Task, _node.Failed, _node.TransportFailed, _supervisor.Failed);
        if (first == _node.TransportFailed)
        {
            _logger.MustStop(first.Exception!.GetBaseException());
        }

        lock (_gate)
        {
            // After a fatal error, the host application may keep the node's ports open. Fail the open streams and
            // waiting calls here, because their connections may never close.
            if (_stop is null)
            {
                _services.BeginStop();
            }
        }

        if (first == _node.Failed)
        {
            _node.FailRequests();
        }

        await first;
    }
}

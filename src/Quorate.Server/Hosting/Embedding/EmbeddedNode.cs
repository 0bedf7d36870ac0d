using System.Diagnostics.Metrics;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Server.Api.Grpc.InProcess;

namespace Quorate.Server;

/// <summary>
/// A node that starts before the host's other services and stops after them. It never stops the host: if it fails or is
/// stopped through its API, it logs the cause, its calls fail, and its health check reports it as unhealthy.
/// </summary>
public sealed class EmbeddedNode : BackgroundService, IHostedLifecycleService
{
    private readonly ServerOptions _options;
    private readonly MemberOptions _settings;
    private readonly ILoggerFactory _loggers;
    private readonly IMeterFactory? _meters;
    private readonly CancellationTokenSource _drained = new();
    private volatile TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile QuorateServer? _server;
    private volatile string? _stopCause;
    private volatile bool _isHostStopping;
    private volatile bool _isStopRequested;
    private string[] _hostUrls = [];

    internal EmbeddedNode(ServerOptions options, MemberOptions settings, ILoggerFactory loggers, IMeterFactory? meters)
    {
        (_options, _settings, _loggers, _meters) = (options, settings, loggers, meters);
        CallInvoker = new EmbeddedCalls(
            () => _stopCause is { } cause ? throw EmbeddedCalls.Stopped(cause) : _server?.CallInvoker);
    }

    /// <summary>
    /// Gets a call invoker for in-process calls, for use with <c>new QuorateClient(node.CallInvoker)</c>. It is
    /// available before the node has started, so other services can depend on it.
    /// </summary>
    public CallInvoker CallInvoker { get; }

    /// <summary>Gets the URLs on which the node's own listeners serve clients. It is empty before startup.</summary>
    public IReadOnlyList<string> ClientUrls => _server?.ClientUrls ?? [];

    /// <summary>
    /// Gets a task that completes when the node has stopped, and faults if the cause was a fatal error. A host that
    /// cannot work without its node can wait for it and exit.
    /// </summary>
    public Task Stopped => _stopped.Task;

    /// <summary>The server while it runs.</summary>
    internal QuorateServer? Running => _stopCause is null ? _server : null;

    /// <summary>Why the server is not running: the cause of its stop, or that it has not started.</summary>
    internal string WhyNotRunning => _stopCause ?? EmbeddedCalls.NotStarted;

    /// <inheritdoc/>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await StartServerAsync(cancellationToken).ConfigureAwait(false);
        await base.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public override Task StopAsync(CancellationToken cancellationToken) =>
        _isHostStopping ? Task.CompletedTask : StopServerAsync();

    /// <inheritdoc/>
    public override void Dispose()
    {
        // Stop the node here too, because a host that fails to start is disposed without being stopped.
        StopServerAsync().GetAwaiter().GetResult();
        base.Dispose();
    }

    /// <inheritdoc/>
    Task IHostedLifecycleService.StartingAsync(CancellationToken cancellationToken) =>
        StartServerAsync(cancellationToken);

    /// <inheritdoc/>
    Task IHostedLifecycleService.StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    Task IHostedLifecycleService.StoppingAsync(CancellationToken cancellationToken)
    {
        // End open calls after the drain timeout. The host's web server waits for them, and a watch never ends itself.
        _drained.CancelAfter(_options.DrainTimeout);
        _isHostStopping = true;
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    Task IHostedLifecycleService.StoppedAsync(CancellationToken cancellationToken) => StopServerAsync();

    /// <summary>Resolves the node from a service provider, and throws if none is registered.</summary>
    internal static EmbeddedNode In(IServiceProvider services) =>
        services.GetService<EmbeddedNode>() ?? throw new InvalidOperationException(
            "No embedded Quorate node is registered. Call AddQuorateServer() before building the application.");

    /// <summary>Publishes the host's URLs, unless the node has client URLs of its own.</summary>
    internal void AdvertiseIfNone(string[] hostUrls) => Running?.AdvertiseIfNone(_hostUrls = hostUrls);

    internal async Task HandleAsync(HttpContext http)
    {
        if (Running is not { } server)
        {
            // A plain HTTP 503 works for gRPC clients too: they report it as UNAVAILABLE.
            http.Response.Headers.RetryAfter = "1";
            await PlainText.SendAsync(http.Response, StatusCodes.Status503ServiceUnavailable, WhyNotRunning);
            return;
        }

        await using var abort = _drained.Token.UnsafeRegister(static http => ((HttpContext)http!).Abort(), http);
        await server.HandleAsync(http);
    }

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;

    // Starts the server on the thread pool, so that the node's loops do not capture the caller's synchronization
    // context.
    private Task StartServerAsync(CancellationToken cancellationToken) => Task.Run(
        async () =>
        {
            if (Running is not null)
            {
                return;
            }

            if (_server is not null)
            {
                await Stopped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            _server = await QuorateServer.StartAsync(
                _options, _settings.WithDerivedClientUrls(), _loggers, _meters, cancellationToken);
            _server.AdvertiseIfNone(_hostUrls);
            _stopped = Stopped.IsCompleted ? new(TaskCreationOptions.RunContinuationsAsynchronously) : _stopped;
            (_stopCause, _isStopRequested) = (null, false);
            _ = WatchAsync(_server);
        },
        cancellationToken);

    private async Task StopServerAsync()
    {
        _isStopRequested = true;
        if (_server is { } server)
        {
            await Task.Run(server.StopAsync).ConfigureAwait(false);
            await Stopped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WatchAsync(QuorateServer server)
    {
        await server.Stopped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var fault = server.Stopped.Exception?.InnerException;
        _stopCause = fault is null
            ? "the embedded node has stopped"
            : $"the embedded node stopped after a fatal error: {fault.Message}";
        if (!_isStopRequested)
        {
            _loggers.CreateLogger("Quorate.Server").EmbeddedNodeStopped(fault);
        }

        // Stop the failed server to close its ports, so that peers and remote clients fail over at once.
        await server.StopAsync("a fatal error", isGraceful: false)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var stopped = _stopped;
        stopped.SetFromTask(server.Stopped);

        // Observe the exception: it has been logged, and must not reach the host's UnobservedTaskException handler.
        _ = stopped.Task.Exception;
    }
}

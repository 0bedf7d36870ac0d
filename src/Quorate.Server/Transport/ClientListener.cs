using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server;

/// <summary>
/// Serves the client or metrics URLs. Kestrel manages the connections and parses HTTP/1.1, without a host or any
/// middleware, and an <see cref="Http2Connection"/> handles HTTP/2. Every port accepts both.
/// </summary>
internal sealed class ClientListener : IHttpApplication<HttpContext>, IDisposable
{
    /// <summary>
    /// The request line limit. Percent-encoding can triple a key's length; longer keys must go in a body.
    /// </summary>
    public const int RequestLineBytesMax = 64 * 1024;

    // The most rejected connections that stay open briefly, to receive their error or to probe the node.
    private const int RejectedMax = 1024;

    // Limits Kestrel's read-ahead buffer, because it is not charged to the memory budget.
    private const int ReadAheadBytes = 32 * 1024;

    private static readonly TlsFailure TlsOnPlainPort = new(
        TlsFailure.TlsOnPlainPort, "it tried TLS on a plaintext port; its URL needs http://, or this port https://");

    private readonly ConcurrentDictionary<Http2Connection, bool> _http2 = [];
    private readonly EvictingLimit _rejected = new(RejectedMax);
    private readonly Lock _availabilityGate = new();
    private readonly ConnectionLimit _connections;
    private readonly KestrelServerOptions _settings = new() { AddServerHeader = false };
    private readonly KestrelServer _kestrel;
    private readonly ClientPorts _ports;
    private readonly SocketConnectionContextFactory _pipes;
    private readonly ListenerHandlers _handlers;
    private readonly ClientLimits _limits;
    private readonly NodeTls? _tls;

    // Completes with true once the APIs can serve requests, or with false if they never will.
    private readonly TaskCompletionSource<bool> _canServe = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Func<HttpContext, Task?>? _respondEarly;
    private Task? _accepting;
    private volatile bool _isStopping;
    private volatile Availability _availability;

    /// <summary>Sets Kestrel up on ports that are open already, and takes ownership of them.</summary>
    public ClientListener(
        ClientPorts ports, ListenerHandlers handlers, ServerOptions options, ILoggerFactory loggers,
        ConnectionLimit? connections = null, NodeTls? tls = null, Supervisor? supervisor = null)
    {
        _connections = connections
            ?? new ConnectionLimit(MemoryBudget.Of(options.Limits.MemoryBudgetBytes), options.ConnectionsMax);
        (_ports, _handlers, _limits, _tls) = (ports, handlers, options.Limits, tls);
        Limit(_settings.Limits);
        _pipes = new SocketConnectionContextFactory(
            new SocketConnectionFactoryOptions { MaxReadBufferSize = ReadAheadBytes },
            loggers.CreateLogger<SocketConnectionContextFactory>());
        _kestrel = new KestrelServer(
            Options.Create(_settings), new ClientSockets(ports, handlers.Http2.Logger, supervisor), loggers);
    }

    /// <summary>The listener's URLs, with port 0 replaced by the assigned port.</summary>
    public IReadOnlyList<string> Urls => _ports.Urls;

    /// <summary>The value last passed to <see cref="SetAvailability"/>.</summary>
    public Availability Availability => _availability;

    /// <summary>Starts serving all requests, including those that <c>StartEarlyAsync</c> has kept waiting.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _respondEarly = null;
        _canServe.TrySetResult(true);
        return _accepting ??= AcceptAsync(cancellationToken);
    }

    /// <summary>
    /// Accepts connections before <see cref="StartAsync"/>, to serve health probes over HTTP/1.1. Other requests wait,
    /// as they would in the listen backlog. HTTP/2 connections get no server preface yet, so gRPC load balancers keep
    /// using other members. Meanwhile, TLS negotiation prefers HTTP/1.1, so that probes do not wait on HTTP/2. This
    /// does not affect gRPC clients, which offer only HTTP/2.
    /// </summary>
    /// <param name="respond">Responds to an HTTP/1.1 request, or returns null to make it wait.</param>
    public Task StartEarlyAsync(Func<HttpContext, Task?> respond)
    {
        _respondEarly = respond;
        return _accepting = AcceptAsync(CancellationToken.None);
    }

    /// <summary>
    /// Asks HTTP/2 clients to send new requests elsewhere, and waits briefly for those that they have already sent.
    /// </summary>
    public Task AnnounceStopAsync()
    {
        _isStopping = true;
        return Task.WhenAll(_http2.Keys.Select(static connection => connection.DrainAsync()));
    }

    /// <summary>
    /// Signals to gRPC load balancers, on current and future HTTP/2 connections, whether this member can serve calls.
    /// </summary>
    public void SetAvailability(Availability availability)
    {
        lock (_availabilityGate)
        {
            _availability = availability;
            foreach (var connection in _http2.Keys)
            {
                connection.OnAvailability(availability);
            }
        }
    }

    /// <summary>Stops accepting connections, and waits for requests in progress until the token is cancelled.</summary>
    public Task StopAsync(CancellationToken cancellationToken)
    {
        _canServe.TrySetResult(false);
        return _kestrel.StopAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public HttpContext CreateContext(IFeatureCollection contextFeatures)
    {
        if (contextFeatures.Get<RejectionWriter>() is { } writer)
        {
            writer.IsOurs = true;
        }

        return new DefaultHttpContext(contextFeatures);
    }

    /// <inheritdoc/>
    public Task ProcessRequestAsync(HttpContext context) =>
        _respondEarly is { } respond ? respond(context) ?? WaitAndServeAsync(context) : ServeRequestAsync(context);

    /// <inheritdoc/>
    public void DisposeContext(HttpContext context, Exception? exception)
    {
        if (context.Features.Get<RejectionWriter>() is { } writer)
        {
            writer.IsOurs = false;
        }

        context.Features.GetRequiredFeature<Http1Memory>().EndRequest();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _canServe.TrySetResult(false);
        _kestrel.Dispose();
        _pipes.Dispose();
        _ports.Dispose();
    }

    private static void Limit(KestrelServerLimits limits)
    {
        limits.MaxRequestLineSize = RequestLineBytesMax;

        // The API limits bodies itself, so that its error can name the limit.
        limits.MaxRequestBodySize = null;
    }

    private Task AcceptAsync(CancellationToken cancellationToken)
    {
        foreach (var endPoint in _ports.EndPoints)
        {
            _settings.Listen(endPoint, Configure);
        }

        return _kestrel.StartAsync(this, cancellationToken);
    }

    private Task ServeRequestAsync(HttpContext context) =>
        context.Features.GetRequiredFeature<Http1Memory>().ServeAsync(context, _handlers);

    private async Task WaitAndServeAsync(HttpContext context)
    {
        Task waiting = _canServe.Task.WaitAsync(context.RequestAborted);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (waiting.IsCanceled || !await _canServe.Task)
        {
            context.Abort();
            return;
        }

        await ServeRequestAsync(context);
    }

    private void Configure(ListenOptions listen)
    {
        listen.Protocols = HttpProtocols.Http1;
        listen.Use(http1 => connection => ServeAsync((ClientSocket)connection, http1));
    }

    private async Task ServeAsync(ClientSocket client, ConnectionDelegate http1)
    {
        var stopping = client.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>()
            .ConnectionClosedRequested;

        // The same timeout that Kestrel applies to a connection's first request.
        var timeout = _settings.Limits.KeepAliveTimeout;
        var isTls = !client.Port!.HasPlaintext;
        if (!isTls)
        {
            await AdmitAsync(client, async admission =>
            {
                var protocol = await client.PeekAsync(timeout, stopping);
                isTls = protocol == ClientProtocol.Tls;
                if (protocol is { } plain && !isTls)
                {
                    await ServeAsync(plain, [], admission);
                }
            });
        }

        if (isTls && await TryHandshakeAsync(client, stopping))
        {
            await AdmitAsync(client, async admission =>
            {
                if (await client.DetectInTlsAsync(timeout, stopping) is var (protocol, first))
                {
                    await ServeAsync(protocol, first, admission);
                }
            });
        }

        async Task ServeAsync(ClientProtocol protocol, byte[] first, Admission admission)
        {
            // Serve the connection on the thread pool instead of the I/O thread.
            await Task.Yield();
            await (protocol == ClientProtocol.Http2 ? ServeHttp2Async(client, first.Length, admission, stopping)
                : client.Tls is null ? ServeHttp1Async(client, admission, http1)
                : ServeHttp1OverTlsAsync(client, first, admission, http1));
        }
    }

    // A TLS handshake does not count toward the connection limit, so stalled ones cannot use it up. Handshakes have
    // their own limits.
    private async Task<bool> TryHandshakeAsync(ClientSocket client, CancellationToken stopping)
    {
        if (!client.Port!.HasTls)
        {
            _tls?.Client.Failures.Add(TlsOnPlainPort, client.RemoteEndPoint);
            var body = _handlers.ErrorBody(StatusCodes.Status400BadRequest);
            var head = "HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: application/json\r\n"
                + $"Content-Length: {body.Length}\r\n\r\n";
            await client.RejectAsync([.. Encoding.ASCII.GetBytes(head), .. body]);
            return false;
        }

        try
        {
            (client.Tls, client.Certificate) = await _tls!.AcceptClientAsync(
                new ClientStream(client.Socket), client.RemoteEndPoint, prefersHttp1: _respondEarly is not null,
                stopping);
            return true;
        }
        catch (Exception fault) when (fault is IOException or OperationCanceledException or ObjectDisposedException)
        {
            await client.CloseAsync();
            return false;
        }
    }

    private async Task AdmitAsync(ClientSocket client, Func<Admission, Task> serve)
    {
        var tls = client.Tls as TlsStream;
        using var admission = _connections.Admit(tls?.Shrink() ?? 0, client.Socket.Dispose);
        tls?.ChargeTo(admission.Buffers);
        if (admission.Rejection is null)
        {
            await serve(admission);
            return;
        }

        using var lifetime = new CancellationTokenSource(_limits.RejectedConnectionLifetime);
        await using var closing = lifetime.Token.Register(client.Socket.Dispose);
        using var entry = _rejected.Add(client.Caller.Address, lifetime);
        await serve(admission);
    }

    private async Task ServeHttp1Async(ClientSocket client, Admission admission, ConnectionDelegate http1)
    {
        await using var connection = _pipes.Create(client.Socket);
        connection.RemoteEndPoint = client.Caller;
        foreach (var (type, feature) in client.Features)
        {
            connection.Features[type] ??= feature;
        }

        var input = connection.Transport.Input;
        await RunKestrelAsync(connection, admission, http1);
        if (connection.Features.GetRequiredFeature<RejectionWriter>().HasRejected)
        {
            await client.DiscardAsync(input);
        }
    }

    private async Task ServeHttp1OverTlsAsync(
        ClientSocket client, byte[] first, Admission admission, ConnectionDelegate http1)
    {
        var pipes = new TlsHttp1Connection(client.Tls!, ReadAheadBytes, admission.Buffers);
        (client.Transport, client.RemoteEndPoint) = (pipes, client.Caller);

        // Kestrel derives the scheme of a request from this feature.
        client.Features.Set<ITlsConnectionFeature>(new TlsConnectionFeature());
        client.Features.Set(client.Certificate);
        await pipes.RunAsync(
            first,
            closed =>
            {
                client.ConnectionClosed = closed;
                return RunKestrelAsync(client, admission, http1);
            },
            client.Socket.Dispose);
        await client.CloseAsync();
    }

    private Task RunKestrelAsync(ConnectionContext connection, Admission admission, ConnectionDelegate http1)
    {
        var writer = new RejectionWriter(connection.Transport.Output, _handlers.ErrorBody);
        var input = new FirstBytesReader(
            connection.Transport.Input,
            bytes => writer.InOtherWords = _handlers.RespondToStray(bytes.FirstSpan, connection.RemoteEndPoint));
        connection.Transport = new RejectingTransport(input, writer);
        var memory = new Http1Memory(admission, writer, connection.Abort);
        connection.Features.Set(writer);
        connection.Features.Set(memory);
        connection.Features.Set(memory.Response);
        connection.Features.GetRequiredFeature<IConnectionHeartbeatFeature>()
            .OnHeartbeat(static ticked => ((Http1Memory)ticked).Tick(), memory);
        return http1(connection);
    }

    private async Task ServeHttp2Async(
        ClientSocket client, int prefaceBytesRead, Admission admission, CancellationToken stopping)
    {
        if (!await _canServe.Task)
        {
            return;
        }

        admission.OnHttp2();
        await using var stream = (Stream?)client.Tls ?? new ClientStream(client.Socket);
        var connection = new Http2Connection(
            stream, client.Caller, _handlers.Http2, _limits, admission, client.Certificate, _availability);
        client.Features.GetRequiredFeature<IConnectionHeartbeatFeature>()
            .OnHeartbeat(static ticked => ((Http2Connection)ticked).Tick(), connection);
        await using var draining = stopping.Register(() => _ = connection.DrainAsync());
        lock (_availabilityGate)
        {
            _http2[connection] = true;
            connection.OnAvailability(_availability);
        }

        try
        {
            await connection.RunAsync(prefaceBytesRead);
        }
        finally
        {
            _http2.TryRemove(connection, out _);
        }

        if (_isStopping || (_availability != Availability.Serving && connection.HasSentPreface))
        {
            await client.WaitForClientCloseAsync();
        }

        await client.CloseAsync();
        await connection.Over;
    }
}

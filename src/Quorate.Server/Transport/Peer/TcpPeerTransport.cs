using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// Connects peers over TCP or unix sockets, with or without TLS. It only moves bytes; see
/// docs/adr/0003-peer-transport.md.
/// </summary>
public sealed class TcpPeerTransport : IPeerTransport, IAsyncDisposable
{
    private const int Backlog = 128;
    private readonly TcpPeerOptions _options;
    private readonly ILogger _logger;
    private readonly Dialer _dialer;
    private readonly List<Listener> _listeners;
    private readonly CancellationTokenSource _stopping = new();
    private readonly RunningTasks _running = new();
    private Func<IPeerConnection, IPeerConnectionHandler?>? _accept;
    private int _accepted;

    private TcpPeerTransport(TcpPeerOptions options, ILogger logger, List<Listener> listeners)
    {
        _options = options;
        _logger = logger;
        _listeners = listeners;
        _dialer = new Dialer(options.Resolve, options.Time)
        {
            LookupWait = options.DialTimeout,

            // Members that listen on 0.0.0.0 may have certificates that cover only their IPv4 source addresses.
            PrefersIPv4 = BoundTo.Any(DualStack.IsIPv4Wildcard),
        };
    }

    /// <inheritdoc cref="Dialer.PrefersIPv4"/>
    internal bool PrefersIPv4 => _dialer.PrefersIPv4;

    /// <summary>Gets the bound TCP addresses, with the port that the system chose for port 0.</summary>
    public IReadOnlyList<IPEndPoint> BoundTo =>
        [.. _listeners.Select(static listener => listener.Socket.LocalEndPoint).OfType<IPEndPoint>()];

    /// <summary>
    /// Gets a task that faults if a handler or the transport violates an invariant. The process must then stop.
    /// </summary>
    public Task Failed => _running.Failed;

    /// <summary>
    /// Opens the ports at once, so that a port in use is known before anything else starts. Connections wait in the
    /// backlog until <see cref="Listen"/> is called.
    /// </summary>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    /// <exception cref="IOException">An address cannot be bound; the message names it.</exception>
    public static TcpPeerTransport Bind(TcpPeerOptions options, ILogger logger)
    {
        var faults = options.Validate();
        if (faults.Count > 0)
        {
            throw new ArgumentException(string.Join("; ", faults), nameof(options));
        }

        var listeners = new List<Listener>();
        var bound = false;
        try
        {
            foreach (var url in options.ListenUrls)
            {
                BindUrl(url, listeners);
            }

            foreach (var listener in listeners.ToArray())
            {
                var endPoint = listener.Socket.LocalEndPoint;
                if (DualStack.TryListen(endPoint, options.ListenUrls, StartListening, logger) is { } socket)
                {
                    listeners.Add(listener with { Socket = socket });
                }
            }

            bound = true;
            return new TcpPeerTransport(options, logger, listeners);
        }
        finally
        {
            if (!bound)
            {
                listeners.ForEach(static listener => listener.Socket.Dispose());
            }
        }
    }

    /// <inheritdoc/>
    public void Listen(Func<IPeerConnection, IPeerConnectionHandler?> accept)
    {
        if (Interlocked.Exchange(ref _accept, accept) is not null)
        {
            // Listen is called again when the member restarts with a new identity. The accept loops are already
            // running, so only the callback changes.
            return;
        }

        foreach (var listener in _listeners)
        {
            _logger.Listening(listener.Socket.LocalEndPoint!.ToString()!);
            _running.Add(AcceptAllAsync(listener));
        }
    }

    /// <inheritdoc/>
    public void Dial(string peerUrl, IPeerConnectionHandler handler) => _running.Add(DialAsync(peerUrl, handler));

    /// <summary>Stops listening and dialing, closes every connection, and waits until they have closed.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        _listeners.ForEach(static listener => listener.Socket.Dispose());
        await _running.WhenAllEnded();
    }

    private static void BindUrl(string text, List<Listener> listeners)
    {
        _ = ListenUrl.Parse(text, out var url);
        try
        {
            foreach (var endPoint in url.EndPoints())
            {
                listeners.Add(new Listener(ListenUrl.BindAny(endPoint), url.IsTls));
                StartListening(listeners[^1].Socket);
            }
        }
        catch (SocketException exception)
        {
            throw new IOException($"Cannot listen for peers on {url}: {exception.Message}", exception);
        }
    }

    private static void StartListening(Socket socket) => socket.Listen(Backlog);

    private async Task AcceptAllAsync(Listener listener)
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                _running.Add(ServeAcceptedAsync(await listener.Socket.AcceptAsync(_stopping.Token), listener.IsTls));
            }
            catch (SocketException exception) when (!_stopping.IsCancellationRequested)
            {
                _logger.AcceptFailed(exception.Message);
                await Task.Delay(_options.AcceptPause, _options.Time);
            }
            catch (SocketException)
            {
                return;
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (ObjectDisposedException)
            {
                return;
            }
        }
    }

    // A connection counts toward AcceptedMax only after its TLS handshake. Pending handshakes have their own limit.
    private async Task ServeAcceptedAsync(Socket socket, bool isTls)
    {
        if (await TryAcceptAsync(socket, isTls) is not { } connection)
        {
            return;
        }

        var isOverLimit = Interlocked.Increment(ref _accepted) > _options.AcceptedMax;
        if (isOverLimit)
        {
            _logger.TooManyConnections(connection.Remote, _options.AcceptedMax);
        }

        if (isOverLimit || Volatile.Read(ref _accept)!(connection) is not { } handler)
        {
            Interlocked.Decrement(ref _accepted);
            connection.Release();
            return;
        }

        var why = await ServeAsync(connection, handler);
        Interlocked.Decrement(ref _accepted);
        handler.Closed(refused: false, why);
    }

    private async Task<TcpPeerConnection?> TryAcceptAsync(Socket socket, bool isTls)
    {
        SslStream? tls = null;
        try
        {
            PeerSockets.DisableNagle(socket);
            tls = isTls ? await _options.Tls!.AcceptAsync(socket, _stopping.Token) : null;
            return new TcpPeerConnection(socket, tls, _options);
        }
        catch (Exception exception) when (IsConnectionError(exception))
        {
            tls?.Dispose();
            socket.Dispose();
            return null;
        }
    }

    private async Task<string> ServeAsync(TcpPeerConnection connection, IPeerConnectionHandler handler)
    {
        await using var stop = _stopping.Token.UnsafeRegister(
            static connection => ((TcpPeerConnection)connection!).Close(), connection);
        return await connection.ReceiveAsync(handler);
    }

    private async Task DialAsync(string peerUrl, IPeerConnectionHandler handler)
    {
        // Yield first, because Dial must not call the handler synchronously.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var fault = NodeUrl.Parse(peerUrl, out var url)
            ?? (url.IsTls && _options.Tls is null ? "requires TLS, which this transport is not configured for" : null);
        if (fault is not null)
        {
            handler.Closed(refused: false, $"the URL {fault}");
            return;
        }

        if (await TryDialAsync(url, handler) is not { } socket)
        {
            return;
        }

        handler.Reached();
        if (await TryConnectAsync(socket, url, handler) is not { } connection)
        {
            return;
        }

        handler.Connected(connection);
        var why = await ServeAsync(connection, handler);
        if (url.IsTls && connection.WasDroppedInSilence)
        {
            handler.TlsFailed(_options.Tls!.ReportDropped(url));
        }
        else
        {
            handler.Closed(refused: false, why);
        }
    }

    // Never throws, even for a bad URL. Peer URLs are stored in the Raft log, so an exception would stop every member
    // that dials that URL, again after each restart.
    private async Task<Socket?> TryDialAsync(NodeUrl url, IPeerConnectionHandler handler)
    {
        try
        {
            return url.IsUnix
                ? await _dialer.ConnectUnixAsync(url.SocketPath, _options.DialTimeout, _stopping.Token)
                : await _dialer.ConnectAsync(url.Host, url.Port, _options.DialTimeout, _stopping.Token);
        }
        catch (Exception exception)
        {
            handler.Closed(refused: exception is DialException { IsRefused: true }, exception.Message);
            return null;
        }
    }

    private async Task<TcpPeerConnection?> TryConnectAsync(Socket socket, NodeUrl url, IPeerConnectionHandler handler)
    {
        SslStream? tls = null;
        try
        {
            tls = url.IsTls ? await _options.Tls!.ConnectAsync(socket, url, _stopping.Token) : null;
            return new TcpPeerConnection(socket, tls, _options);
        }
        catch (Exception exception) when (IsConnectionError(exception))
        {
            tls?.Dispose();
            socket.Dispose();
            if (exception is TlsException)
            {
                handler.TlsFailed(exception.Message);
            }
            else
            {
                handler.Closed(refused: false, "connection closed by the peer");
            }

            return null;
        }
    }

    // These errors are expected: a new connection may already have closed, or the transport may be stopping.
    private static bool IsConnectionError(Exception exception) =>
        exception is SocketException or IOException or OperationCanceledException or ObjectDisposedException;

    private readonly record struct Listener(Socket Socket, bool IsTls);
}

using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quorate.Server.Grpc;
using Quorate.Server.Http;

namespace Quorate.Server;

/// <summary>
/// Kestrel on the client URLs, with the doors as its whole application: no host, no middleware, nothing between the
/// parsed request and the <see cref="Entrance"/>. One port speaks HTTP/1.1 and HTTP/2.
/// </summary>
internal sealed class ClientListener : IHttpApplication<HttpContext>, IDisposable
{
    // A key in a path is up to three times as long as its bytes. Longer ones come in bodies.
    private const int RequestLineBytesMax = 64 * 1024;

    // A request of the largest size arrives without a pause for more room.
    private const int WindowBytes = 2 * 1024 * 1024;

    // A client that is gone without a word is found out by the system, as fast as by etcd.
    private const int SilenceSeconds = 30;

    // Kestrel's own.
    private static readonly MinDataRate SlowestReader = new(bytesPerSecond: 240, gracePeriod: TimeSpan.FromSeconds(5));

    private readonly KestrelServerOptions _settings = new() { AddServerHeader = false };
    private readonly KestrelServer _kestrel;
    private readonly IReadOnlyList<string> _urls;
    private readonly RequestDelegate _answer;
    private readonly StrayMembers _strays;
    private readonly TaskCompletionSource _allAnswered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Requests under way, and one more until the listener stops.
    private int _underWay = 1;

    /// <summary>Sets Kestrel up; nothing is looked up or bound before <see cref="StartAsync"/>.</summary>
    public ClientListener(
        IReadOnlyList<string> urls, RequestDelegate answer, ServerOptions options, StrayMembers strays,
        ILoggerFactory loggers)
    {
        _urls = urls;
        _strays = strays;
        _answer = answer;
        Limit(_settings.Limits, options);

        // Without TLS a request still says which scheme its client thinks of.
        _settings.AllowAlternateSchemes = true;

        // The door for gRPC judges it by its bytes.
        _settings.RequestHeaderEncodingSelector = static name =>
            name.Equals(GrpcEdge.ClientVersion, StringComparison.OrdinalIgnoreCase) ? Encoding.Latin1 : null;
        var transport = new SocketTransportOptions { CreateBoundListenSocket = Bind };
        var sockets = new SocketTransportFactory(Options.Create(transport), loggers);
        _kestrel = new KestrelServer(Options.Create(_settings), sockets, new KestrelLoggers(loggers));
    }

    /// <summary>Where clients are served, with the ports that were given for port 0.</summary>
    public IReadOnlyList<string> Urls =>
        _kestrel.Features.Get<IServerAddressesFeature>()?.Addresses.ToArray() ?? [];

    /// <summary>Binds and serves.</summary>
    /// <exception cref="IOException">An address cannot be bound; the message names it.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var url in _urls)
        {
            Listen(url);
        }

        try
        {
            await _kestrel.StartAsync(this, cancellationToken);
        }
        catch (SocketException fault)
        {
            // Kestrel itself explains only a port in use.
            throw ListenUrl.CannotBind(string.Join(", ", _urls), fault);
        }
    }

    /// <summary>
    /// Waits a moment until all requests are answered. A connection that closes while the last words of an answer are
    /// on their way takes them along.
    /// </summary>
    public async Task AnswerAllAsync(TimeSpan patience)
    {
        Leave();
        await _allAnswered.Task.WaitAsync(patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Takes no more connections and waits for requests under way; the token cuts the wait short.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => _kestrel.StopAsync(cancellationToken);

    /// <inheritdoc/>
    public HttpContext CreateContext(IFeatureCollection contextFeatures)
    {
        if (contextFeatures.Get<RejectionWriter>() is { } writer)
        {
            writer.IsOurs = true;
        }

        Interlocked.Increment(ref _underWay);
        return new DefaultHttpContext(contextFeatures);
    }

    /// <inheritdoc/>
    public Task ProcessRequestAsync(HttpContext context)
    {
        // A connection of HTTP/1.1 is for one answer, and nobody may take for ever to read it.
        if (HttpProtocol.IsHttp11(context.Request.Protocol)
            && context.Features.Get<IHttpMinResponseDataRateFeature>() is { } rate)
        {
            rate.MinDataRate = SlowestReader;
        }

        return context.Features.Get<ResetGuard>()?.Admits(context.RequestAborted) == false
            ? Task.CompletedTask
            : _answer(context);
    }

    /// <inheritdoc/>
    public void DisposeContext(HttpContext context, Exception? exception)
    {
        if (context.Features.Get<RejectionWriter>() is { } writer)
        {
            writer.IsOurs = false;
        }

        Leave();
    }

    /// <inheritdoc/>
    public void Dispose() => _kestrel.Dispose();

    private void Leave()
    {
        if (Interlocked.Decrement(ref _underWay) == 0)
        {
            _allAnswered.TrySetResult();
        }
    }

    private static void Limit(KestrelServerLimits limits, ServerOptions options)
    {
        limits.MaxConcurrentConnections = options.ConnectionsMax;
        limits.MaxConcurrentUpgradedConnections = options.ConnectionsMax;
        limits.MaxRequestLineSize = RequestLineBytesMax;

        // The API counts bodies itself, so that its refusal can say which limit it was.
        limits.MaxRequestBodySize = null;

        // Kestrel counts it for a whole connection: a watch that stands still would end all others on it.
        limits.MinResponseDataRate = null;
        limits.Http2.MaxStreamsPerConnection = options.Limits.ConcurrentStreams;
        limits.Http2.KeepAlivePingDelay = options.Limits.KeepAliveInterval;
        limits.Http2.KeepAlivePingTimeout = options.Limits.KeepAliveTimeout;
        limits.Http2.InitialConnectionWindowSize = WindowBytes;
        limits.Http2.InitialStreamWindowSize = WindowBytes;
    }

    // Connections inherit it.
    private static Socket Bind(EndPoint endPoint)
    {
        var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endPoint);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, SilenceSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, SilenceSeconds);
        return socket;
    }

    private void Configure(ListenOptions listen)
    {
        listen.Protocols = HttpProtocols.Http1AndHttp2;
        listen.Use(next => async connection =>
        {
            // As long as Kestrel itself waits for the first request of a connection.
            switch (await PriorKnowledge.AgreeAsync(connection, _settings.Limits.KeepAliveTimeout))
            {
                case null:
                    return;
                case true:
                    connection.Features.Set(new ResetGuard(connection));
                    connection.Features.Set(new UnsentAnswers());
                    connection.Transport = new RejectingTransport(
                        new FirstBytesReader(connection.Transport.Input, UrlAuthority.MendFirst),
                        connection.Transport.Output);
                    break;
                case false:
                    RejectInOurWords(connection);
                    break;
            }

            await next(connection);
        });
    }

    private void RejectInOurWords(ConnectionContext connection)
    {
        var writer = new RejectionWriter(connection.Transport.Output);
        var input = new FirstBytesReader(
            connection.Transport.Input,
            bytes =>
            {
                writer.InOtherWords = _strays.Judge(bytes.FirstSpan, connection.RemoteEndPoint);
                return true;
            });
        connection.Transport = new RejectingTransport(input, writer);
        connection.Features.Set(writer);
    }

    private void Listen(string text)
    {
        if (ListenUrl.Parse(text, out var url) is { } fault)
        {
            throw new ArgumentException($"The client URL {fault}.", nameof(text));
        }

        foreach (var endPoint in url.Resolve())
        {
            _settings.Listen(endPoint, Configure);
        }
    }
}

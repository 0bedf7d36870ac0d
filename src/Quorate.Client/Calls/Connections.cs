using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Grpc.Net.Client;
using Quorate.Client.Calls.Sync;
using Quorate.Client.Calls.Tls;

namespace Quorate.Client.Calls;

/// <summary>
/// The only place where the client and the command line create HTTP handlers, and therefore open sockets.
/// </summary>
internal static class Connections
{
    private const int ResponseBytesMax = 8 * 1024 * 1024;

    // A value of the default maximum size fits, so it arrives in one round trip. .NET widens the window as needed.
    private const int StreamWindowBytes = 2 * 1024 * 1024;

    // The shortest ping timeout that .NET accepts.
    private static readonly TimeSpan PingTimeoutMin = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The dialer of all clients in the process. An attempt waits only briefly for DNS, so that the call can try other
    /// endpoints while the lookup continues.
    /// </summary>
    public static Dialer Dialer { get; } = new() { LookupWait = TimeSpan.FromSeconds(1) };

    /// <summary>A long-lived HTTP/2 connection for gRPC.</summary>
    public static GrpcChannel ForGrpc(
        EndpointAddress address, QuorateClientOptions options, Traffic traffic, Route route)
    {
        var handler = CreateHandler(address, options, traffic, route, SslApplicationProtocol.Http2);
        handler.PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan;
        handler.InitialHttp2StreamWindowSize = StreamWindowBytes;
        handler.KeepAlivePingDelay = options.SilenceMax;
        handler.KeepAlivePingTimeout =
            options.ConnectTimeout > PingTimeoutMin ? options.ConnectTimeout : PingTimeoutMin;

        // etcd disconnects clients that send pings while idle.
        handler.KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests;
        return GrpcChannel.ForAddress(address.Url, new GrpcChannelOptions
        {
            HttpHandler = new DirectHandler(handler, address, traffic, route.Sockets),
            DisposeHttpClient = true,
            MaxReceiveMessageSize = null,
        });
    }

    /// <summary>Single-use connections for the admin routes of the HTTP API.</summary>
    public static HttpClient ForHttp(
        EndpointAddress address, QuorateClientOptions options, Traffic traffic, Route route)
    {
        var handler = CreateHandler(address, options, traffic, route, SslApplicationProtocol.Http11);

        // Cap the connect timeout at the call timeout. A connect timeout proves that a write was never sent, whereas a
        // call timeout leaves its outcome unknown.
        handler.ConnectTimeout = options.CallTimeout;

        // Never reuse connections: if a reused one breaks, the handler silently resends the request, even a write.
        handler.PooledConnectionIdleTimeout = TimeSpan.Zero;
        return new HttpClient(new DirectHandler(handler, address, traffic, route.Sockets))
        {
            BaseAddress = address.Url,
            Timeout = Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = ResponseBytesMax,
        };
    }

    /// <summary>Opens a TCP or Unix socket connection, without TLS.</summary>
    /// <exception cref="DialException">The connection failed.</exception>
    public static Task<NetworkStream> OpenAsync(
        EndpointAddress address, QuorateClientOptions options, CancellationToken cancellationToken) =>
        OpenAsync(address, options, new Route(), cancellationToken);

    private static async Task<NetworkStream> OpenAsync(
        EndpointAddress address, QuorateClientOptions options, Route route, CancellationToken cancellationToken)
    {
        var dialer = options.Dialer;
        var timeout = options.ConnectTimeout;
        try
        {
            var connecting = address.SocketPath is { } path
                ? dialer.ConnectUnixAsync(path, timeout, cancellationToken)
                : dialer.ConnectAvoidingAsync(
                    address.Url.IdnHost, address.Url.Port, timeout, route.Avoided, cancellationToken);
            var socket = await connecting.ConfigureAwait(false);
            route.OnConnected((socket.RemoteEndPoint as IPEndPoint)?.Address);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (ArgumentOutOfRangeException) when (address.SocketPath is not null)
        {
            throw new DialException("the socket path is too long");
        }
    }

    private static SocketsHttpHandler CreateHandler(
        EndpointAddress address, QuorateClientOptions options, Traffic traffic, Route route,
        SslApplicationProtocol protocol)
    {
        return new SocketsHttpHandler
        {
            // Members are contacted directly, even if a web proxy is configured.
            UseProxy = false,
            AllowAutoRedirect = false,
            UseCookies = false,

            // The HTTP handler skips its own TLS handshake when this callback returns an SslStream.
            ConnectCallback = (_, cancellationToken) => ConnectAsync(cancellationToken),
        };

        async ValueTask<Stream> ConnectAsync(CancellationToken cancellationToken)
        {
            var handshake = address.IsTls ? new TlsHandshake(address, TlsSettings.Of(options.Tls)) : null;
            var startedAt = Stopwatch.GetTimestamp();
            var stream = await OpenAsync(address, options, route, cancellationToken).ConfigureAwait(false);
            traffic.OnHandshake(startedAt);
            var remote = stream.Socket.RemoteEndPoint as IPEndPoint;
            var connection = handshake is null
                ? stream
                : await SecureAsync(handshake, stream, cancellationToken).ConfigureAwait(false);
            if (options.RequiredClusterId is null)
            {
                return connection;
            }

            try
            {
                await ClusterCheck.VerifyAsync(address, remote!.Address, options, traffic, cancellationToken)
                    .ConfigureAwait(false);
                return connection;
            }
            catch
            {
                await connection.DisposeAsync().ConfigureAwait(false);
                throw;
            }
        }

        async Task<Stream> SecureAsync(TlsHandshake handshake, Stream stream, CancellationToken cancellationToken)
        {
            var startedAt = Stopwatch.GetTimestamp();
            var secure = await traffic.HandshakeLimit.RunAsync(
                async limit => await handshake.RunAsync(stream, protocol, limit).ConfigureAwait(false),
                options.ConnectTimeout, cancellationToken).ConfigureAwait(false);
            traffic.OnHandshake(startedAt);
            route.Sockets.OnRead();
            return secure;
        }
    }
}

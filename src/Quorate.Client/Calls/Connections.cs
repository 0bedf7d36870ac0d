using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Grpc.Net.Client;
using Quorate.Client.Calls.Tls;

namespace Quorate.Client.Calls;

/// <summary>
/// The only place where the client and the command line create HTTP handlers, and therefore open sockets.
/// </summary>
internal static class Connections
{
    private const int ResponseBytesMax = 8 * 1024 * 1024;

    // The shortest ping timeout that .NET accepts.
    private static readonly TimeSpan PingTimeoutMin = TimeSpan.FromSeconds(1);

    /// <summary>A long-lived HTTP/2 connection for gRPC.</summary>
    public static GrpcChannel ForGrpc(EndpointAddress address, QuorateClientOptions options, Traffic traffic)
    {
        var handler = CreateHandler(address, options, SslApplicationProtocol.Http2);
        handler.PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan;
        handler.KeepAlivePingDelay = options.SilenceMax;
        handler.KeepAlivePingTimeout =
            options.ConnectTimeout > PingTimeoutMin ? options.ConnectTimeout : PingTimeoutMin;

        // etcd disconnects clients that send pings while idle.
        handler.KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests;
        return GrpcChannel.ForAddress(address.Url, new GrpcChannelOptions
        {
            HttpHandler = new DirectHandler(handler, address, traffic),
            DisposeHttpClient = true,
            MaxReceiveMessageSize = null,
        });
    }

    /// <summary>Single-use connections for the admin routes of the HTTP API.</summary>
    public static HttpClient ForHttp(EndpointAddress address, QuorateClientOptions options, Traffic traffic)
    {
        var handler = CreateHandler(address, options, SslApplicationProtocol.Http11);

        // Cap the connect timeout at the call timeout. A connect timeout proves that a write was never sent, whereas a
        // call timeout leaves its outcome unknown.
        handler.ConnectTimeout =
            options.CallTimeout < options.ConnectTimeout ? options.CallTimeout : options.ConnectTimeout;

        // Never reuse connections: if a reused one breaks, the handler silently resends the request, even a write.
        handler.PooledConnectionIdleTimeout = TimeSpan.Zero;
        return new HttpClient(new DirectHandler(handler, address, traffic))
        {
            BaseAddress = address.Url,
            Timeout = Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = ResponseBytesMax,
        };
    }

    /// <summary>Opens a TCP or Unix socket connection, without TLS.</summary>
    /// <exception cref="SocketException">The connection failed.</exception>
    public static async Task<Stream> OpenAsync(EndpointAddress address, CancellationToken cancellationToken)
    {
        var socket = address.SocketPath is null
            ? new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
            : new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            EndPoint remote = address.SocketPath is { } path
                ? new UnixDomainSocketEndPoint(path)
                : new DnsEndPoint(address.Url.IdnHost, address.Url.Port);
            await socket.ConnectAsync(remote, cancellationToken).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (Exception e)
        {
            socket.Dispose();

            // .NET reports a missing socket file as "Cannot assign requested address".
            if (address.SocketPath is not null
                && e is SocketException { SocketErrorCode: SocketError.AddressNotAvailable })
            {
                throw new FileNotFoundException("the socket file does not exist");
            }

            if (address.SocketPath is not null && e is ArgumentOutOfRangeException)
            {
                throw new PathTooLongException("the socket path is too long");
            }

            throw;
        }
    }

    private static SocketsHttpHandler CreateHandler(
        EndpointAddress address, QuorateClientOptions options, SslApplicationProtocol protocol)
    {
        return new SocketsHttpHandler
        {
            // Members are contacted directly, even if a web proxy is configured.
            UseProxy = false,
            AllowAutoRedirect = false,
            UseCookies = false,
            ConnectTimeout = options.ConnectTimeout,

            // The HTTP handler skips its own TLS handshake when this callback returns an SslStream.
            ConnectCallback = (_, cancellationToken) => ConnectAsync(cancellationToken),
        };

        async ValueTask<Stream> ConnectAsync(CancellationToken cancellationToken)
        {
            var handshake = address.IsTls ? new TlsHandshake(address, TlsSettings.Of(options.Tls)) : null;
            var stream = await OpenAsync(address, cancellationToken).ConfigureAwait(false);
            return handshake is null
                ? stream
                : await handshake.RunAsync(stream, protocol, cancellationToken).ConfigureAwait(false);
        }
    }
}

using System.Net;
using System.Net.Security;
using Grpc.Net.Client;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>The pooled connections to one client URL of another node, without proxies or redirects.</summary>
internal sealed class NodeConnection : IDisposable
{
    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(2);

    private readonly NodeUrl _target;
    private readonly string _root;
    private readonly NodeTls? _tls;
    private readonly Dialer _dialer;
    private readonly HttpClient _http;

    /// <summary>Call <see cref="OutgoingConnections.Open"/> instead of using this constructor directly.</summary>
    public NodeConnection(
        NodeUrl target, string root, NodeTls? tls, Dialer dialer, TimeSpan timeout, int responseBytesMax)
    {
        (_target, _root, _tls) = (target, root, tls);
        _dialer = dialer;
        var outgoing = new OutgoingHttp
        {
            Dialer = dialer,
            DialTimeout = DialTimeout,
            SocketPath = target.IsUnix ? target.SocketPath : null,
            Handshake = target.IsTls ? HandshakeAsync : null,
        };
        _http = outgoing.CreateClient(timeout, static handler => handler.UseProxy = false);
        _http.MaxResponseContentBufferSize = responseBytesMax;
    }

    /// <summary>The URI of a request to this node.</summary>
    /// <param name="path">Starts with a slash, or is empty.</param>
    public Uri UriOf(string path) => new(_root + path);

    /// <summary>Looks up the host name now, so that slow DNS does not use up the timeout of a request.</summary>
    /// <exception cref="HttpRequestException">The lookup failed.</exception>
    public async Task ResolveAsync(CancellationToken cancellationToken)
    {
        try
        {
            await (_target.IsUnix
                ? Task.CompletedTask
                : _dialer.ResolveAsync(_target.Host, cancellationToken));
        }
        catch (DialException fault)
        {
            throw new HttpRequestException(HttpRequestError.NameResolutionError, fault.Message, fault);
        }
    }

    /// <summary>Sends an HTTP/1.1 request to a URI from <see cref="UriOf"/>, and buffers the response.</summary>
    /// <exception cref="HttpRequestException">There is no response; see <see cref="Explain"/>.</exception>
    public Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        _http.SendAsync(request, cancellationToken);

    /// <summary>Like <see cref="SendAsync"/>, but returns as soon as the response headers have arrived.</summary>
    public Task<HttpResponseMessage> StreamAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);

    /// <summary>Creates a gRPC channel. Its connections belong to this object, and outlive the channel.</summary>
    public GrpcChannel CreateChannel() =>
        GrpcChannel.ForAddress(_root, new GrpcChannelOptions { HttpClient = _http, MaxReceiveMessageSize = null });

    /// <summary>
    /// Explains why a server that was reached did not respond, for use in an error message. Returns null if no server
    /// was reached.
    /// </summary>
    public string? Explain(HttpRequestException fault) => fault switch
    {
        { InnerException: TlsException failed } => failed.Message,
        { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError } => null,

        // In TLS 1.3 the client completes its handshake before the server checks the client's certificate, so a
        // rejected certificate appears only as a closed connection.
        { InnerException: IOException } when _target.IsTls =>
            "the server closed the connection without a response, so it has probably rejected this node's "
            + "certificate; its log has the cause",
        { HttpRequestError: HttpRequestError.ResponseEnded or HttpRequestError.InvalidResponse } =>
            "the server there does not use HTTP; specify the client port",
        _ => null,
    };

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private async Task<Stream> HandshakeAsync(
        Stream stream, HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var protocol = request.Version == HttpVersion.Version20
            ? SslApplicationProtocol.Http2
            : SslApplicationProtocol.Http11;
        return await _tls!.ConnectToClientPortAsync(stream, _target.Host, [protocol], cancellationToken);
    }
}

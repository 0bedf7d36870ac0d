using System.Net.Security;
using System.Net.Sockets;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// Performs TLS handshakes for peer connections through a <c>TlsContext</c>, which limits concurrent handshakes, runs
/// them on dedicated threads and logs failures.
/// </summary>
/// <param name="context">The peer certificates and settings.</param>
/// <param name="discoveryDomain">The domain whose SRV records list the members; null if there is none.</param>
internal sealed class PeerTls(TlsContext context, string? discoveryDomain = null)
{
    private static readonly byte[] TlsRequired = StrayHello.Reject(
        RefusedBecause.TlsRequired, "this peer port requires TLS, so its URL must use https:// or unixs://");

    // In TLS 1.3 the client completes its handshake before the server checks the client's certificate, so a rejected
    // certificate appears only as a closed connection.
    private static readonly TlsFailure Dropped = new(
        TlsFailure.RejectedByRemote,
        "the peer closed the connection without a response, so it has probably rejected this node's certificate; "
        + "its log has the cause");

    /// <summary>Performs the server side of a TLS handshake. The caller keeps ownership of the socket.</summary>
    /// <exception cref="IOException">The handshake failed.</exception>
    public async Task<SslStream> AcceptAsync(Socket socket, CancellationToken cancellationToken)
    {
        try
        {
            return await context.AcceptAsync(new NetworkStream(socket), socket.RemoteEndPoint, cancellationToken);
        }
        catch (TlsException failed) when (failed.Failure.Reason == TlsFailure.Plaintext)
        {
            // Tell the plaintext peer that TLS is required. Otherwise it would see only a closed connection.
            await socket.SendAsync(TlsRequired, cancellationToken);
            throw;
        }
    }

    /// <summary>Performs the client side of a TLS handshake. The caller keeps ownership of the socket.</summary>
    /// <exception cref="IOException">The handshake failed.</exception>
    public Task<SslStream> ConnectAsync(Socket socket, NodeUrl url, CancellationToken cancellationToken)
    {
        // With SRV discovery and public CAs, the certificate must name the discovery domain instead of the host. An
        // attacker could forge an SRV record that names their own host, and get a public certificate for that host. As
        // in etcd, checking the host name is enough with a private CA.
        var name = string.IsNullOrEmpty(context.Options.TrustedCaFile) ? discoveryDomain ?? url.Host : url.Host;
        return context.ConnectAsync(new NetworkStream(socket), name, cancellationToken);
    }

    /// <summary>Logs that a peer closed the connection right after the handshake, and returns the message.</summary>
    public string ReportDropped(NodeUrl url)
    {
        context.Failures.Add(Dropped, url.Authority);
        return new TlsException(Dropped).Message;
    }
}

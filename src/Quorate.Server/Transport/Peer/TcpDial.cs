using System.Net;
using System.Net.Sockets;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>The result of a connection attempt.</summary>
/// <param name="Socket">The socket, or null.</param>
/// <param name="Refused">
/// Whether every address refused the connection: the host is up, but nothing is listening.
/// </param>
/// <param name="Why">The cause of the failure, for the log.</param>
internal readonly record struct TcpDial(Socket? Socket, bool Refused, string Why)
{
    /// <summary>
    /// Resolves the host name on every call and tries its addresses in turn, within the dial timeout. Never throws,
    /// even for a bad URL. Peer URLs are stored in the Raft log, so an exception would stop every member that dials
    /// that URL, again after each restart.
    /// </summary>
    public static async Task<TcpDial> ConnectAsync(
        NodeUrl url, TcpPeerOptions options, CancellationToken cancellationToken)
    {
        try
        {
            using var timeout = new CancellationTokenSource(options.DialTimeout, options.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
            return await ConnectAnyAsync(await ResolveAsync(url, options, either.Token), either.Token);
        }
        catch (OperationCanceledException)
        {
            return new TcpDial(null, Refused: false, "connection timed out");
        }
        catch (Exception exception)
        {
            return new TcpDial(null, Refused: false, exception.Message);
        }
    }

    private static async Task<EndPoint[]> ResolveAsync(
        NodeUrl url, TcpPeerOptions options, CancellationToken cancellationToken)
    {
        if (url.IsUnix)
        {
            return [new UnixDomainSocketEndPoint(url.SocketPath)];
        }

        var addresses = IPAddress.TryParse(url.Host, out var address)
            ? [address]
            : await options.Resolve(url.Host, cancellationToken);
        return [.. addresses.Select(one => new IPEndPoint(one, url.Port))];
    }

    private static async Task<TcpDial> ConnectAnyAsync(EndPoint[] endPoints, CancellationToken cancellationToken)
    {
        var refused = endPoints.Length > 0;
        var why = "the host name has no addresses";
        foreach (var endPoint in endPoints)
        {
            var (socket, error) = await TryConnectAsync(endPoint, cancellationToken);
            if (socket is not null)
            {
                return new TcpDial(socket, Refused: false, "");
            }

            // A graceful shutdown deletes the socket file, so a missing file counts as a refused connection.
            var hasNoFile = endPoint is UnixDomainSocketEndPoint
                && error!.SocketErrorCode == SocketError.AddressNotAvailable;
            refused &= hasNoFile || error!.SocketErrorCode == SocketError.ConnectionRefused;
            why = hasNoFile ? "the socket file does not exist" : error!.Message;
        }

        return new TcpDial(null, refused, why);
    }

    private static async Task<(Socket? Socket, SocketException? Error)> TryConnectAsync(
        EndPoint endPoint, CancellationToken cancellationToken)
    {
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        var connected = false;
        try
        {
            await socket.ConnectAsync(endPoint, cancellationToken);
            PeerSockets.DisableNagle(socket);
            connected = true;
            return (socket, null);
        }
        catch (SocketException exception)
        {
            return (null, exception);
        }
        finally
        {
            if (!connected)
            {
                socket.Dispose();
            }
        }
    }
}

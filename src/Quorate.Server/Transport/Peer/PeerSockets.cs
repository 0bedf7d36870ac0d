using System.Net;
using System.Net.Sockets;

namespace Quorate.Server;

/// <summary>Hides the differences between connected TCP and unix sockets.</summary>
internal static class PeerSockets
{
    /// <summary>Sends small writes at once. Call it before a TLS handshake, which consists of small writes.</summary>
    /// <exception cref="SocketException">The connection is gone.</exception>
    public static void DisableNagle(Socket socket)
    {
        if (socket.AddressFamily != AddressFamily.Unix)
        {
            socket.NoDelay = true;
        }
    }

    /// <summary>
    /// The remote address, for logs. A unix socket's client has none, so the socket's path is used instead.
    /// </summary>
    /// <exception cref="SocketException">The connection is gone.</exception>
    public static string RemoteOf(Socket socket) => socket.RemoteEndPoint switch
    {
        IPEndPoint remote => remote.ToString(),
        var remote => $"unix socket {remote}{socket.LocalEndPoint}",
    };
}

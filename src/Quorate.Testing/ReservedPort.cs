using System.Net;
using System.Net.Sockets;

namespace Quorate.Testing;

/// <summary>A loopback port that no other test is given, even while its node is starting or stopped.</summary>
/// <remarks>
/// On Linux, a socket stays bound to the port, and the node can listen on it nevertheless. Other systems do not allow
/// that. There the port is below the ephemeral range, and a socket on the port before it claims it.
/// </remarks>
internal sealed class ReservedPort : IDisposable
{
    private const int FirstClaim = 22_000;
    private const int Claims = 2000;
    private const int PortsPerClaim = 2;

    private readonly Socket _socket;

    public ReservedPort()
    {
        (_socket, var port) = OperatingSystem.IsLinux() ? BindEphemeral() : ClaimFixed();
        EndPoint = new IPEndPoint(IPAddress.Loopback, port);
    }

    public IPEndPoint EndPoint { get; }

    public string Url => new UriBuilder { Host = $"{EndPoint.Address}", Port = EndPoint.Port }.ToString().TrimEnd('/');

    public void Dispose() => _socket.Dispose();

    private static (Socket Socket, int Port) BindEphemeral()
    {
        var socket = Bind(0);
        return (socket, ((IPEndPoint)socket.LocalEndPoint!).Port);
    }

    // The search starts at random, so that a client of a disposed cluster is unlikely to reach the next one.
    private static (Socket Socket, int Port) ClaimFixed()
    {
        var start = Random.Shared.Next(Claims);
        for (var tried = 0; tried < Claims; tried++)
        {
            var claim = FirstClaim + ((start + tried) % Claims * PortsPerClaim);
            var socket = TryBind(claim);
            if (socket is not null && IsFree(claim + 1))
            {
                return (socket, claim + 1);
            }

            socket?.Dispose();
        }

        throw new IOException(
            $"No loopback port from {FirstClaim} to {FirstClaim + (Claims * PortsPerClaim) - 1} is free for a node.");
    }

    private static bool IsFree(int port)
    {
        using var socket = TryBind(port);
        return socket is not null;
    }

    private static Socket? TryBind(int port)
    {
        try
        {
            return Bind(port);
        }
        catch (SocketException)
        {
            return null;
        }
    }

    private static Socket Bind(int port) => Server.ListenUrl.Bind(new IPEndPoint(IPAddress.Loopback, port));
}

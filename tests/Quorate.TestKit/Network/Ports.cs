using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Quorate.TestKit;

/// <summary>
/// Allocates ports that no other test uses, in any process. They are below the ephemeral range, so a port stays free
/// while its node is down.
/// </summary>
public static class Ports
{
    private const int Lowest = 13_000;
    private const int Highest = 22_000;
    private const int BlockPorts = 250;

    private static readonly HashSet<int> Foreign =
        [.. IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(listener => listener.Port)];

    // A process claims a block of ports by listening on the block's first port.
    private static readonly List<Socket> Claims = [];
    private static int _next;
    private static int _end;

    public static int Take() => TakeRow(1);

    public static int[] Take(int count) => [.. Enumerable.Range(TakeRow(count), count)];

    /// <summary>A loopback address with its port, with no listener.</summary>
    public static string TakeAddress() => $"127.0.0.1:{Take()}";

    /// <summary>Reserves consecutive ports and returns the first.</summary>
    public static int TakeRow(int count)
    {
        lock (Claims)
        {
            do
            {
                if (_next + count > _end)
                {
                    ClaimBlock();
                }

                _next += count;
            }
            while (Enumerable.Range(_next - count, count).Any(Foreign.Contains));
            return _next - count;
        }
    }

    private static void ClaimBlock()
    {
        for (var first = Lowest; first < Highest; first += BlockPorts)
        {
            if (TryListen(first) is { } claim)
            {
                Claims.Add(claim);
                (_next, _end) = (first + 1, first + BlockPorts);
                return;
            }
        }

        throw new InvalidOperationException($"all ports from {Lowest} to {Highest} are given out");
    }

    /// <summary>
    /// Returns a listener, or null if the port is in use. Two sockets can bind a port at once, but only one can listen.
    /// </summary>
    public static Socket? TryListen(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            socket.Listen();
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }
}

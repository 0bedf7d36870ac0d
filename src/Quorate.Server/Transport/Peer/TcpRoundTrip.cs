using System.Net.Sockets;

namespace Quorate.Server;

/// <summary>
/// Reads a connection's minimum round-trip time of the last few minutes from Linux. The kernel measures it with TCP
/// acknowledgements, so a busy process at either end does not inflate it.
/// </summary>
internal static class TcpRoundTrip
{
    // See struct tcp_info in linux/tcp.h. Fields are only ever appended, so the offset is stable.
    private const int ProtocolTcp = 6;
    private const int TcpInfo = 11;
    private const int MinimumOffset = 148;

    /// <summary>Returns the round-trip time; null on other operating systems, or if the socket is closed.</summary>
    public static TimeSpan? Of(Socket socket)
    {
        if (!OperatingSystem.IsLinux())
        {
            return null;
        }

        Span<byte> info = stackalloc byte[MinimumOffset + sizeof(uint)];
        try
        {
            return socket.GetRawSocketOption(ProtocolTcp, TcpInfo, info) == info.Length
                ? TimeSpan.FromMicroseconds(BitConverter.ToUInt32(info[MinimumOffset..]))
                : null;
        }
        catch (SocketException)
        {
            return null;
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
    }
}

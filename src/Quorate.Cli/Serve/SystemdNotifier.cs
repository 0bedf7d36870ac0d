using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Quorate.Cli.Serve;

/// <summary>Reports startup to systemd for a <c>Type=notify</c> unit; see sd_notify(3).</summary>
internal static class SystemdNotifier
{
    private const int SendTimeoutMs = 10_000;

    /// <summary>Sends <c>READY=1</c> to <c>NOTIFY_SOCKET</c>, if that variable is set.</summary>
    public static void ReportReady(ILogger logger)
    {
        if (Environment.GetEnvironmentVariable("NOTIFY_SOCKET") is not { Length: > 0 } address)
        {
            return;
        }

        try
        {
            // A leading @ stands for the abstract namespace.
            var target = new UnixDomainSocketEndPoint(address[0] == '@' ? $"\0{address[1..]}" : address);
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.SendTimeout = SendTimeoutMs;
            socket.SendTo("READY=1"u8, target);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            logger.SystemdNotifyFailed(address, e.Message);
        }
    }
}

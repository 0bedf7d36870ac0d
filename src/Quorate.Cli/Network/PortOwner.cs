using System.Net;
using System.Net.Sockets;
using Quorate.Cli.Platform;
using Quorate.Server;

namespace Quorate.Cli.Network;

/// <summary>Checks whether a local port is free, and identifies the process that uses it if possible.</summary>
internal static class PortOwner
{
    private const string ListenState = "0A";
    private static readonly string[] Tables = ["/proc/net/tcp", "/proc/net/tcp6"];

    /// <summary>Why the port cannot be bound, as a clause; null if it is free.</summary>
    public static string? WhyTaken(IPAddress address, int port) => Diagnose(address, port)?.Why;

    /// <summary>Returns why the port cannot be bound and what the user can do about it; null if it is free.</summary>
    public static (string Why, string Remedy)? Diagnose(IPAddress address, int port)
    {
        try
        {
            using var listener = ListenUrl.Bind(new IPEndPoint(address, port));
            listener.Listen();
            return null;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            var owner = Find(port) is { } pid ? OpenFiles.Describe(pid) : "another process";
            return ($"port {port} is in use by {owner}", "stop that process or choose another port");
        }
        catch (SocketException e)
        {
            var remedy = e.SocketErrorCode switch
            {
                SocketError.AddressNotAvailable => "choose an address of this machine",
                SocketError.AccessDenied => "choose port 1024 or higher, or allow this user to bind it",
                _ => "choose another address or port",
            };
            return ($"cannot listen on {new IPEndPoint(address, port)} ({e.Message})", remedy);
        }
    }

    /// <summary>The process that listens on a port; null where it cannot be known.</summary>
    public static int? Find(int port)
    {
        if (!OperatingSystem.IsLinux())
        {
            return null;
        }

        var sockets = Tables.Where(File.Exists)
            .SelectMany(File.ReadLines)
            .Select(line => ListeningInode(line, port))
            .OfType<string>()
            .Select(inode => $"socket:[{inode}]")
            .ToArray();
        return sockets.Length == 0 ? null : OpenFiles.FindHolder(sockets);
    }

    /// <summary>
    /// Parses a line of /proc/net/tcp or tcp6 (<c>sl local remote state ... inode</c>, with hexadecimal ports). Returns
    /// the socket's inode if it is listening on the given port, and null otherwise.
    /// </summary>
    internal static string? ListeningInode(string line, int port)
    {
        var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return fields.Length > 9 && fields[3] == ListenState
            && fields[1].EndsWith($":{port:X4}", StringComparison.Ordinal)
            ? fields[9]
            : null;
    }
}

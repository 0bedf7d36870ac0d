using System.Net.Sockets;

namespace Quorate.Server;

/// <summary>Binds unix domain sockets. Disposing a bound socket deletes its file.</summary>
internal static class UnixSocket
{
    /// <summary>
    /// Binds a socket file. One that a killed process left behind is replaced; a live socket or a regular file is not.
    /// </summary>
    /// <exception cref="SocketException">It cannot be bound.</exception>
    public static Socket Bind(UnixDomainSocketEndPoint endPoint)
    {
        var socket = Create();
        try
        {
            DeleteIfStale(endPoint);
            socket.Bind(endPoint);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static Socket Create() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    private static void DeleteIfStale(UnixDomainSocketEndPoint endPoint)
    {
        var file = new FileInfo(endPoint.ToString());
        if (file.Directory is { Exists: false } missing)
        {
            throw new SocketException(
                (int)SocketError.AddressNotAvailable, $"the directory {missing.FullName} does not exist");
        }

        try
        {
            if (file is { Exists: true, Length: 0, LinkTarget: null } && !CanOpen(file) && IsRejected(endPoint))
            {
                file.Delete();
            }
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new SocketException((int)SocketError.AccessDenied, fault.Message);
        }
    }

    // Distinguishes a regular file from a socket file, which cannot be opened. .NET does not expose a file's type.
    private static bool CanOpen(FileInfo file)
    {
        try
        {
            File.OpenHandle(file.FullName, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite).Dispose();
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static bool IsRejected(UnixDomainSocketEndPoint endPoint)
    {
        using var probe = Create();
        try
        {
            // A blocking connect would hang on a listener whose backlog is full.
            probe.Blocking = false;
            probe.Connect(endPoint);
            return false;
        }
        catch (SocketException fault)
        {
            return fault.SocketErrorCode == SocketError.ConnectionRefused;
        }
    }
}

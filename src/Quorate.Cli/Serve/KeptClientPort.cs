using System.Net;
using System.Net.Sockets;
using Quorate.Cli.Common;
using Quorate.Cli.Serve.Settings;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Cli.Serve;

/// <summary>
/// The port at which a node serves clients that was not told where: a free one of loopback, the same at each start.
/// </summary>
internal sealed class KeptClientPort
{
    private static readonly RealFileSystem Files = new();
    private readonly string _directory;
    private readonly bool _keeps;
    private readonly int? _kept;

    private KeptClientPort(string directory, bool keeps)
    {
        _directory = directory;
        _keeps = keeps;
        _kept = keeps ? ClientPortFile.Read(Files, directory) : null;
        WhyMoved = _kept is { } port ? PortOwner.WhyTaken(IPAddress.Loopback, port) : null;
        Port = _kept is { } same && WhyMoved is null ? same : FreePort();
    }

    /// <summary>The port to serve clients at.</summary>
    public int Port { get; }

    /// <summary>Why the port differs from that of the last start, as a clause; null when it does not.</summary>
    public string? WhyMoved { get; }

    /// <summary>Chooses; nothing is written.</summary>
    /// <exception cref="StorageException">What was kept cannot be read.</exception>
    public static KeptClientPort Choose(ServeSettings settings) =>
        new(Path.GetFullPath(settings.DataDirectory), keeps: !settings.Node.InMemory);

    /// <summary>Makes the node listen on this port.</summary>
    public void ApplyTo(EmbeddedNodeOptions node)
    {
        string[] urls = [new HostPort("127.0.0.1", Port).Url];

        // An advertised address that was given stays: a proxy may stand in front of this node.
        if (node.AdvertiseClientUrls.SequenceEqual(node.ListenClientUrls))
        {
            node.AdvertiseClientUrls = urls;
        }

        node.ListenClientUrls = urls;
    }

    /// <summary>Keeps it for the next start. The node runs, and so the directory is there and locked.</summary>
    public void Keep()
    {
        if (_keeps && _kept != Port)
        {
            ClientPortFile.Write(Files, _directory, Port);
        }
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}

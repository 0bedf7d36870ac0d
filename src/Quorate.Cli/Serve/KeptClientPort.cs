using System.Net;
using System.Net.Sockets;
using Quorate.Cli.Network;
using Quorate.Cli.Serve.Settings;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Cli.Serve;

/// <summary>The client port of a node that has none configured: a free loopback port, kept across restarts.</summary>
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

    public int Port { get; }

    /// <summary>
    /// Why the port has changed since the last startup, worded as part of a sentence; null if it has not changed.
    /// </summary>
    public string? WhyMoved { get; }

    /// <summary>Chooses the port without saving it.</summary>
    /// <exception cref="StorageException">The saved port cannot be read.</exception>
    public static KeptClientPort Choose(ServeSettings settings) =>
        new(Path.GetFullPath(settings.DataDirectory), keeps: !settings.Node.InMemory);

    /// <summary>Makes the node listen on this port.</summary>
    public void ApplyTo(EmbeddedNodeOptions node)
    {
        string[] urls = [new HostPort("127.0.0.1", Port).Url];

        // Keep an explicitly advertised address, since the node may be behind a proxy.
        if (node.AdvertiseClientUrls.SequenceEqual(node.ListenClientUrls))
        {
            node.AdvertiseClientUrls = urls;
        }

        node.ListenClientUrls = urls;
    }

    /// <summary>
    /// Saves the port. Call it while the node is running, so that the directory exists and is locked.
    /// </summary>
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

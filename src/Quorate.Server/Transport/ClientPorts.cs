using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Quorate.Server;

/// <summary>
/// The listening sockets of some client URLs. They are opened before storage is loaded, so that a port in use is found
/// before anything is written; connections wait in the backlog until a <see cref="ClientListener"/> accepts them.
/// </summary>
internal sealed class ClientPorts : IDisposable
{
    // TCP keepalive detects a client that vanished, as fast as in etcd.
    private const int KeepAliveSeconds = 30;
    private const int Backlog = 512;

    private readonly Dictionary<EndPoint, ClientPort> _ports = [];
    private readonly List<string> _urls = [];

    private ClientPorts()
    {
    }

    /// <summary>The bound addresses, with the port that the system chose for port 0.</summary>
    public IReadOnlyCollection<EndPoint> EndPoints => _ports.Keys;

    /// <summary>A URL for each address that the URLs name, or two if it is served with and without TLS.</summary>
    public IReadOnlyList<string> Urls => _urls;

    /// <summary>Binds every address of the URLs and starts listening.</summary>
    /// <exception cref="IOException">An address cannot be bound; the message names its URL.</exception>
    public static ClientPorts Open(IReadOnlyList<string> urls)
    {
        var ports = new ClientPorts();
        try
        {
            foreach (var url in urls)
            {
                ports.Listen(url);
            }

            return ports;
        }
        catch
        {
            ports.Dispose();
            throw;
        }
    }

    /// <summary>Adds the <see cref="DualStack">IPv6 side</see> of each listener on <c>0.0.0.0</c>.</summary>
    /// <param name="urls">All listen URLs of the node, including those that are not bound yet.</param>
    /// <param name="logger">Receives a warning if a port cannot be opened.</param>
    public void AddIPv6(IReadOnlyList<string> urls, ILogger logger)
    {
        foreach (var (endPoint, port) in _ports.ToArray())
        {
            if (DualStack.TryListen(endPoint, urls, StartListening, logger) is { } socket)
            {
                _ports.Add(socket.LocalEndPoint!, port with { Socket = socket });
            }
        }
    }

    /// <summary>The port at one of the <see cref="EndPoints"/>.</summary>
    public ClientPort At(EndPoint endPoint) => _ports[endPoint];

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var port in _ports.Values)
        {
            port.Socket.Dispose();
        }
    }

    private void Listen(string text)
    {
        if (ListenUrl.Parse(text, out var url) is { } fault)
        {
            throw new ArgumentException($"The client URL {fault}.", nameof(text));
        }

        try
        {
            foreach (var wanted in url.EndPoints())
            {
                // Two URLs may share an address: localhost and 127.0.0.1, or http and https.
                var endPoint = _ports.ContainsKey(wanted) ? wanted : Bind(wanted);
                var port = _ports[endPoint];
                if (!(url.IsTls ? port.HasTls : port.HasPlaintext))
                {
                    _ports[endPoint] = url.IsTls ? port with { HasTls = true } : port with { HasPlaintext = true };
                    _urls.Add($"{url.Scheme}://{endPoint}");
                }
            }
        }
        catch (SocketException exception)
        {
            throw new IOException($"Cannot listen on {url}: {exception.Message}", exception);
        }
    }

    private EndPoint Bind(EndPoint wanted)
    {
        var socket = ListenUrl.BindAny(wanted);
        var endPoint = wanted is IPEndPoint ? socket.LocalEndPoint! : wanted;
        _ports.Add(endPoint, new ClientPort(socket));
        StartListening(socket);
        return endPoint;
    }

    private static void StartListening(Socket socket)
    {
        if (socket.AddressFamily != AddressFamily.Unix)
        {
            // Connections inherit these options.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveSeconds);
        }

        socket.Listen(Backlog);
    }
}

/// <summary>A listening socket, and whether it accepts TLS, plaintext or both.</summary>
internal sealed record ClientPort(Socket Socket, bool HasTls = false, bool HasPlaintext = false);

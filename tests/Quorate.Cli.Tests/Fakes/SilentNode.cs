using System.Net;
using System.Net.Sockets;

namespace Quorate.Cli.Tests.Fakes;

/// <summary>Accepts connections and never responds, like a hung process.</summary>
internal sealed class SilentNode : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public SilentNode() => _listener.Start();

    public string Endpoint => $"{_listener.LocalEndpoint}";

    public void Dispose() => _listener.Dispose();
}

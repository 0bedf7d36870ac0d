using System.Net;

namespace Quorate.Client.Calls;

/// <summary>
/// The IP address that a connection leads to, and the addresses at which calls to its endpoint have failed. A host name
/// may stand for several members, so a new connection tries the other addresses first.
/// </summary>
internal sealed class Route
{
    // More than a cluster has members, with two addresses each.
    private const int AvoidedMax = 32;

    private readonly List<IPAddress> _avoided;
    private volatile IPAddress? _current;

    public Route() => _avoided = [];

    private Route(List<IPAddress> avoided) => _avoided = avoided;

    /// <summary>The sockets that were opened on this route. A fork has its own.</summary>
    public OpenSockets Sockets { get; } = new();

    /// <summary>The addresses to try last. The one that failed most recently is at the end.</summary>
    public IPAddress[] Avoided
    {
        get
        {
            lock (_avoided)
            {
                return [.. _avoided];
            }
        }
    }

    /// <summary>Creates the route of another connection to the same endpoint. Both avoid the same addresses.</summary>
    public Route Fork() => new(_avoided);

    /// <param name="address">The remote address; null for a Unix socket.</param>
    public void OnConnected(IPAddress? address) => _current = address;

    /// <summary>Makes new connections try this connection's address last.</summary>
    public void AvoidCurrent()
    {
        if (_current is not { } address)
        {
            return;
        }

        lock (_avoided)
        {
            _avoided.Remove(address);
            _avoided.Add(address);
            if (_avoided.Count > AvoidedMax)
            {
                _avoided.RemoveAt(0);
            }
        }
    }
}

namespace Quorate.Node;

/// <summary>
/// Carries bytes between members. <c>PeerHub</c> decides which peers to accept, reconnects, and implements the
/// protocol.
/// </summary>
/// <remarks>
/// A transport or connection never calls a handler synchronously from one of its own methods, and the calls to one
/// handler never overlap: <see cref="IPeerConnectionHandler.Connected"/> (dialed ones only) comes first,
/// <see cref="IPeerConnectionHandler.Closed"/> exactly once and last.
/// </remarks>
public interface IPeerTransport
{
    /// <summary>
    /// Starts accepting connections. If it is called again, as when a member restarts with a new identity, later
    /// connections go to the new callback.
    /// </summary>
    /// <param name="accept">Returns the handler for a connection, or null to close it.</param>
    void Listen(Func<IPeerConnection, IPeerConnectionHandler?> accept);

    /// <summary>
    /// Makes one connection attempt without blocking. The handler gets <c>Connected</c> or <c>Closed</c>.
    /// </summary>
    /// <param name="peerUrl">The other member's address, as in <c>http://host:2380</c>.</param>
    /// <param name="handler">Receives the connection's events.</param>
    void Dial(string peerUrl, IPeerConnectionHandler handler);
}

namespace Quorate.Node;

/// <summary>Receives the events of one connection.</summary>
public interface IPeerConnectionHandler
{
    /// <summary>Called when an outgoing connection is established. Not called for accepted connections.</summary>
    void Connected(IPeerConnection connection);

    /// <summary>
    /// Handles received bytes, and returns how many it consumed. The rest is passed again when more arrives.
    /// </summary>
    int Received(ReadOnlySpan<byte> bytes);

    /// <summary>Called when the connection has closed or could not be established.</summary>
    /// <param name="refused">Whether the connection was refused: the host is up, but nothing is listening.</param>
    /// <param name="why">The reason, for the log.</param>
    void Closed(bool refused, string why);

    /// <summary>
    /// Called instead of <see cref="Closed"/> when an outgoing connection fails with a TLS error. The transport has
    /// already logged the cause.
    /// </summary>
    internal void TlsFailed(string why) => Closed(refused: false, why);

    /// <summary>Called when the dialed address has accepted the connection, before any TLS handshake.</summary>
    internal void Reached()
    {
    }
}

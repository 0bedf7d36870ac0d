using Quorate.Raft;

namespace Quorate.Node;

/// <summary>A peer that this member is failing to connect to.</summary>
/// <param name="Id">The member.</param>
/// <param name="Refused">Why the handshake was rejected; null if the peer is unreachable.</param>
/// <param name="IsByPeer">Whether the peer rejected the handshake, rather than this member.</param>
public readonly record struct PeerAway(NodeId Id, RefusedBecause? Refused, bool IsByPeer)
{
    /// <summary>The explanation that came with the rejection; null if there was none.</summary>
    internal string? Message { get; init; }

    /// <summary>Why the last dial failed in TLS; null if it did not.</summary>
    internal string? TlsError { get; init; }
}

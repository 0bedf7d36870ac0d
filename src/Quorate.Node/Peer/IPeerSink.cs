using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Receives process-wide events from <c>PeerHub</c>, which manages the connections (links) to peers: connection
/// changes, invitations to join a cluster, and probe results. Called on transport threads. One hub never makes
/// concurrent calls to <c>LinkUp</c> and <c>LinkDown</c>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IPeerSink
{
    /// <summary>
    /// Called when a disconnected peer becomes connected. The implementation must persist the peer's data directory id,
    /// which is in <c>hello</c>.
    /// </summary>
    void LinkUp(NodeId peer, PeerHello hello);

    /// <summary>Called when the last connection to a peer closes, and once more if reconnecting is refused.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="refused">Whether the connection was refused, which means that the peer's process is gone.</param>
    void LinkDown(NodeId peer, bool refused);

    /// <summary>Delivers the result of probing an address to learn which node, if any, listens there.</summary>
    void InquiryEnded(ulong token, in InquiryResult result);

    /// <summary>
    /// Called when a cluster invites this node to join, because its committed configuration includes this node.
    /// </summary>
    void Invited(Invitation invitation);

    /// <summary>A peer reports that this member was removed.</summary>
    void ToldRemoved();

    /// <summary>A peer was rejected because it has lost acknowledged state.</summary>
    void WentBack(NodeId peer);

    /// <summary>A peer reports that this member has lost acknowledged state.</summary>
    void ToldWentBack();
}

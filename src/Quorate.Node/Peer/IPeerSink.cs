using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Receives the hub's process-wide events: link changes, invitations and probe results. Called on transport threads.
/// The link notifications of one hub never overlap.
/// </summary>
public interface IPeerSink
{
    /// <summary>The first link to this peer is up. The receiver must persist the peer's directory id.</summary>
    void LinkUp(NodeId peer, PeerHello hello);

    /// <summary>The last link to this peer is down. Called once more if reconnecting is refused.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="refused">Whether the connection was refused, which means that the peer's process is gone.</param>
    void LinkDown(NodeId peer, bool refused);

    /// <summary>Delivers the result of an address probe.</summary>
    void InquiryEnded(ulong token, in InquiryResult result);

    /// <summary>Another cluster's committed configuration names this node.</summary>
    void Invited(Invitation invitation);

    /// <summary>A peer reports that this member was removed.</summary>
    void ToldRemoved();

    /// <summary>A peer was rejected because it has lost acknowledged state.</summary>
    void WentBack(NodeId peer);

    /// <summary>A peer reports that this member has lost acknowledged state.</summary>
    void ToldWentBack();
}

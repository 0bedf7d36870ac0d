using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Receives one Raft group's messages from <c>PeerHub</c>, which manages the peer connections. Called on transport
/// threads.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IGroupSink
{
    /// <summary>
    /// Delivers a complete, checksummed message body from an accepted peer. The receiver must copy it.
    /// </summary>
    /// <returns>False if the queue is full. The hub then counts the message as dropped.</returns>
    bool TryPostFrame(NodeId from, ReadOnlySpan<byte> body);

    /// <summary>A piece of a snapshot. Its bytes are valid during the call only.</summary>
    void SnapshotChunk(NodeId from, in SnapshotChunk chunk);

    /// <summary>Delivers an acknowledgement for a snapshot that this member is sending.</summary>
    void SnapshotAck(NodeId from, in SnapshotAck ack);

    /// <summary>Delivers a membership change that a peer has forwarded.</summary>
    void ChangeRequested(NodeId from, ChangeRequest request);

    /// <summary>Delivers the leader's response to a membership change that this member forwarded.</summary>
    void ChangeAnswered(NodeId from, ChangeAnswer answer);
}

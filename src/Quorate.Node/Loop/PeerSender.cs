using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Sends messages to peers without waiting for the node loop. It is used for snapshot transfers, and for Raft responses
/// that had to wait for an fsync.
/// </summary>
internal sealed class PeerSender(GroupLink link) : ISnapshotLink, IHeldSender
{
    public bool TrySend(NodeId to, in SnapshotChunk chunk) => link.SendSnapshotChunk(to, chunk);

    public void Send(NodeId to, SnapshotAck ack) => link.SendSnapshotAck(to, ack);

    public void SendHeld(IReadOnlyList<Message> messages)
    {
        foreach (var message in messages)
        {
            link.SendNow(message);
        }
    }
}

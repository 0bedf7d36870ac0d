using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Sends messages directly, without waiting for the node loop: responses that were held until an fsync, and snapshot
/// chunks.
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

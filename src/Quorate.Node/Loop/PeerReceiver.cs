using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>Routes messages and events from the peer connections to the loop that handles them.</summary>
internal sealed class PeerReceiver(
    Inbox inbox, PeerNotes notes, SnapshotCoordinator snapshots, GroupBackground background, ValueExchange values)
    : IPeerSink, IGroupSink
{
    public bool TryPostFrame(NodeId from, ReadOnlySpan<byte> body)
    {
        if (PeerFrame.KindOf(body) is PeerFrameKind.ValueRequest or PeerFrameKind.ValueResponse
            && PeerCodec.TryReadValues(body, out var message))
        {
            values.OnMessage(from, message);
            return true;
        }

        return inbox.TryPostFrame(from, body);
    }

    public void LinkUp(NodeId peer, PeerHello hello)
    {
        inbox.Post(new NodeInput.LinkUp(peer, hello.Name));
        var note = new PeerNote(peer, hello.DirectoryId);
        if (notes.TryAdd(note))
        {
            background.Note(note);
        }
    }

    public void LinkDown(NodeId peer, bool refused) => inbox.Post(new NodeInput.LinkDown(peer, refused));

    public void SnapshotChunk(NodeId from, in SnapshotChunk chunk) => snapshots.ChunkArrived(from, chunk);

    public void SnapshotAck(NodeId from, in SnapshotAck ack) => snapshots.AckArrived(from, ack);

    public void InquiryEnded(ulong token, in InquiryResult result) =>
        inbox.Post(new NodeInput.InquiryEnded(token, result));

    public void Invited(Invitation invitation) => inbox.Post(new NodeInput.Invited(invitation));

    public void ToldRemoved() => inbox.Post(new NodeInput.ReportedRemoved());

    public void WentBack(NodeId peer) => inbox.Post(new NodeInput.PeerWentBack(peer));

    public void ToldWentBack() => inbox.Post(new NodeInput.ReportedWentBack());

    public void ChangeRequested(NodeId from, ChangeRequest request) =>
        inbox.Post(new NodeInput.ChangeRequested(from, request));

    public void ChangeAnswered(NodeId from, ChangeAnswer answer) =>
        inbox.Post(new NodeInput.ChangeResponseReceived(answer));
}

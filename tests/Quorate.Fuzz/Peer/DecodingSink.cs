using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Fuzz.Peer;

/// <summary>Stands in for the node loop: decodes the frames from peers, but passes nothing to Raft.</summary>
internal sealed class DecodingSink : IPeerSink, IGroupSink
{
    /// <summary>Whether any peer connection has completed its handshake.</summary>
    public bool WasLinked { get; private set; }

    /// <summary>Whether a delivered frame was malformed.</summary>
    public bool HasDropped { get; private set; }

    public bool TryPostFrame(NodeId from, ReadOnlySpan<byte> body)
    {
        var kind = PeerFrame.KindOf(body);
        if (kind == PeerFrameKind.Vitals && PeerCodec.TryReadVitals(body, out _))
        {
            return true;
        }

        if (kind is PeerFrameKind.ValueRequest or PeerFrameKind.ValueResponse && PeerCodec.TryReadValues(body, out _))
        {
            return true;
        }

        var isDecoded = PeerCodec.TryDecode(body.ToArray(), out var decoded);
        HasDropped |= !isDecoded;
        if (kind == PeerFrameKind.ForwardedProposals)
        {
            CheckStripped(body, isDecoded);
        }

        if (isDecoded)
        {
            CheckContents(decoded);
        }

        return true;
    }

    public void SnapshotChunk(NodeId from, in SnapshotChunk chunk) => CheckConfig(chunk.Metadata?.Config);

    public void SnapshotAck(NodeId from, in SnapshotAck ack)
    {
    }

    public void ChangeRequested(NodeId from, ChangeRequest request) => request.Change.FindFault();

    public void ChangeAnswered(NodeId from, ChangeAnswer answer)
    {
    }

    public void LinkUp(NodeId peer, PeerHello hello) => WasLinked = true;

    public void LinkDown(NodeId peer, bool refused)
    {
    }

    public void InquiryEnded(ulong token, in InquiryResult result)
    {
    }

    public void Invited(Invitation invitation)
    {
    }

    public void ToldRemoved()
    {
    }

    public void WentBack(NodeId peer)
    {
    }

    public void ToldWentBack()
    {
    }

    // When a node's inbox is full, it strips the payloads from forwarded proposals and keeps only enough to reject
    // them. Stripping must accept exactly the frames that the full decoder accepts.
    private static void CheckStripped(ReadOnlySpan<byte> body, bool isDecoded)
    {
        var stripped = new PeerBuffer();
        FindingException.ThrowUnless(
            (PeerCodec.TryStripForward(body, stripped) && PeerCodec.TryDecode(stripped.Written.ToArray(), out _))
                == isDecoded,
            "The two decoders of forwarded proposals disagree.");
    }

    private static void CheckContents(PeerMessage decoded)
    {
        switch (decoded.Message)
        {
            case Message.ForwardedProposals:
                foreach (var payload in decoded.Slices)
                {
                    CommandChecks.Check(payload);
                }

                break;
            case Message.AppendRequest append:
                foreach (var entry in append.Configs)
                {
                    CheckConfig(entry.Config);
                }

                break;
            case Message.SnapshotRequest snapshot:
                CheckConfig(snapshot.Metadata.Config);
                break;
        }
    }

    private static void CheckConfig(ClusterConfig? config)
    {
        if (config is not null)
        {
            _ = Roster.Of(config).ToString();
        }
    }
}

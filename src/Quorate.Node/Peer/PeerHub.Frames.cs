using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <content>
/// Routes frames from established peer connections to their Raft groups. Rejects frames of an unknown kind or group.
/// </content>
public sealed partial class PeerHub
{
    /// <summary>
    /// Finds the receiver for a frame's Raft group. If the frame's kind or group is unknown, counts the frame as
    /// rejected, notifies the peer and returns null.
    /// </summary>
    internal IGroupSink? FindAcceptingGroup(PeerSession session, PeerFrameKind kind, ReadOnlySpan<byte> body)
    {
        var group = PeerFrame.GroupOf(body);
        if (!Enum.IsDefined(kind))
        {
            RejectFrame(session, new FrameRefusal((byte)kind, group, FrameRefused.UnknownKind));
            return null;
        }

        var sink = SinkOf(group);
        if (sink is null)
        {
            RejectFrame(session, new FrameRefusal((byte)kind, group, FrameRefused.UnknownGroup));
        }

        return sink;
    }

    /// <summary>
    /// Delivers a frame to its Raft group. Returns false if a snapshot chunk, a membership change or the response to
    /// either is malformed. Other frames are passed on undecoded, and return true even if the group drops them.
    /// </summary>
    internal bool TryDeliver(PeerSession session, IGroupSink sink, PeerFrameKind kind, ReadOnlySpan<byte> body)
    {
        var from = session.Hello!.Member;

        // Record the term and index that the peer reports as durable. If it reports less in a later handshake, it has
        // lost data.
        if (PeerCodec.PeekPromise(body) is { } durable)
        {
            session.PeerPromises!.Note(new Promise(PeerFrame.GroupOf(body), durable));
        }

        switch (kind)
        {
            case PeerFrameKind.SnapshotChunk:
                if (!PeerCodec.TryReadChunk(body, out var chunk))
                {
                    return false;
                }

                sink.SnapshotChunk(from, chunk);
                return true;
            case PeerFrameKind.SnapshotAck:
                if (!PeerCodec.TryReadAck(body, out var ack))
                {
                    return false;
                }

                sink.SnapshotAck(from, ack);
                return true;
            case PeerFrameKind.ChangeRequest:
                if (!PeerCodec.TryReadChange(body, out var request))
                {
                    return false;
                }

                sink.ChangeRequested(from, request!);
                return true;
            case PeerFrameKind.ChangeAnswer:
                if (!PeerCodec.TryReadChangeResponse(body, out var response))
                {
                    return false;
                }

                sink.ChangeAnswered(from, response!);
                return true;
            default:
                if (!sink.TryPostFrame(from, body))
                {
                    Metrics.InboundDropped();
                }

                return true;
        }
    }

    /// <summary>Handles a peer's rejection of one of our frames. Returns false if the rejection is malformed.</summary>
    internal bool TryTakeRejection(PeerSession session, ReadOnlySpan<byte> body)
    {
        if (!FrameRefusal.TryRead(body, out var rejection))
        {
            return false;
        }

        Metrics.FrameWasRejectedByPeer(rejection.Why);
        bool isNews;
        lock (_gate)
        {
            isNews = Find(session.Hello!.Member) is { } link && link.IsNewRejection(rejection);
        }

        if (isNews)
        {
            _logger.FrameRefusedByPeer(session.Hello.Name, rejection);
        }

        return true;
    }

    // Rejects one frame but keeps the link open, because a newer member may send frame kinds that we do not know.
    private void RejectFrame(PeerSession session, in FrameRefusal rejection)
    {
        Metrics.FrameWasRejected(rejection.Why);
        var buffer = new PeerBuffer();
        rejection.Write(buffer);
        session.TrySend(buffer.Written);
    }

    private IGroupSink? SinkOf(GroupId group)
    {
        foreach (var known in _groups)
        {
            if (known.Group == group)
            {
                return known.Sink;
            }
        }

        return null;
    }
}

using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// The output to one peer. The frames of one node loop iteration are buffered and sent in one write; other frames are
/// sent immediately. Thread-safe and bounded: if the link is down or full, a frame is dropped and counted, and Raft
/// resends it.
/// </summary>
internal sealed class PeerOutput(int turnBytesMax, PeerFigures metrics)
{
    private readonly Lock _gate = new();
    private readonly PeerBuffer _turn = new();
    private readonly PeerBuffer _now = new();
    private PeerSession? _session;
    private int _turnFrames;

    public PeerFigures Figures => metrics;

    /// <summary>
    /// Switches to another session, or to none. Frames buffered for the previous session are dropped.
    /// </summary>
    public void Attach(PeerSession? session)
    {
        lock (_gate)
        {
            DropTurn();
            _session = session;
        }
    }

    public bool Add(GroupId group, Message message)
    {
        lock (_gate)
        {
            return HasRoom() && Gathered(PeerCodec.TryWrite(TurnOf(group), message));
        }
    }

    public bool AddAppend(
        GroupId group, NodeId from, in AppendToSend append, IReadOnlyList<ReadOnlyMemory<byte>> records)
    {
        lock (_gate)
        {
            return HasRoom() && Gathered(PeerCodec.TryWriteAppend(TurnOf(group), from, append, records));
        }
    }

    /// <summary>
    /// Flushes the buffer, then sends forwarded proposals. Returns false if none of their bytes reached the socket, in
    /// which case the proposals cannot have taken effect.
    /// </summary>
    public bool SendForward(
        GroupId group, Message.ForwardedProposals forward, IReadOnlyList<ReadOnlyMemory<byte>> payloads)
    {
        lock (_gate)
        {
            FlushTurn();
            return SendNow(PeerCodec.TryWriteForward(NowOf(group), forward, payloads), isRequest: true);
        }
    }

    /// <summary>
    /// Sends the buffered frames and a membership change immediately. Returns false if the change was not sent.
    /// </summary>
    public bool SendChange(GroupId group, NodeId from, NodeId to, ChangeRequest request)
    {
        lock (_gate)
        {
            return HasRoom() && Gathered(PeerCodec.TryWriteChange(TurnOf(group), from, to, request)) && FlushTurn();
        }
    }

    public bool SendChangeAnswer(GroupId group, NodeId from, NodeId to, ChangeAnswer answer)
    {
        lock (_gate)
        {
            return SendNow(PeerCodec.TryWriteChangeAnswer(NowOf(group), from, to, answer));
        }
    }

    public bool AddVitals(GroupId group, NodeId to, Vitals vitals)
    {
        lock (_gate)
        {
            return _session is not null && HasRoom() && Gathered(PeerCodec.TryWriteVitals(TurnOf(group), to, vitals));
        }
    }

    public void Flush()
    {
        lock (_gate)
        {
            FlushTurn();
        }
    }

    public bool SendNow(GroupId group, Message message)
    {
        lock (_gate)
        {
            return SendNow(PeerCodec.TryWrite(NowOf(group), message));
        }
    }

    public bool SendAppendNow(
        GroupId group, NodeId from, in AppendToSend append, IReadOnlyList<ReadOnlyMemory<byte>> records)
    {
        lock (_gate)
        {
            return SendNow(PeerCodec.TryWriteAppend(NowOf(group), from, append, records));
        }
    }

    public bool SendChunk(GroupId group, NodeId from, NodeId to, in SnapshotChunk chunk)
    {
        lock (_gate)
        {
            return SendNow(PeerCodec.TryWriteChunk(NowOf(group), from, to, chunk));
        }
    }

    public bool SendAck(GroupId group, NodeId from, NodeId to, in SnapshotAck ack)
    {
        lock (_gate)
        {
            return SendNow(PeerCodec.TryWriteAck(NowOf(group), from, to, ack));
        }
    }

    public bool SendValues(GroupId group, NodeId from, NodeId to, ValueMessage message)
    {
        lock (_gate)
        {
            return SendNow(PeerCodec.TryWriteValues(NowOf(group), from, to, message));
        }
    }

    private PeerBuffer TurnOf(GroupId group)
    {
        _turn.Group = group;
        return _turn;
    }

    private PeerBuffer NowOf(GroupId group)
    {
        _now.Group = group;
        return _now;
    }

    private bool HasRoom()
    {
        if (_session is not null && _turn.Length < turnBytesMax)
        {
            return true;
        }

        metrics.OutboundDropped(1);
        return false;
    }

    private bool Gathered(bool written)
    {
        if (!written)
        {
            metrics.OutboundDropped(1);
            return false;
        }

        _turnFrames++;
        return true;
    }

    private bool FlushTurn()
    {
        if (_turnFrames == 0)
        {
            return true;
        }

        var sent = TrySend(_turn, _turnFrames);
        _turn.Clear();
        _turnFrames = 0;
        return sent;
    }

    private void DropTurn()
    {
        metrics.OutboundDropped(_turnFrames);
        _turn.Clear();
        _turnFrames = 0;
    }

    private bool SendNow(bool written, bool isRequest = false)
    {
        if (!written)
        {
            metrics.OutboundDropped(1);
            return false;
        }

        var sent = TrySend(_now, frames: 1, isRequest);
        _now.Clear();
        return sent;
    }

    private bool TrySend(PeerBuffer buffer, int frames, bool isRequest = false)
    {
        if (_session is null
            || !(isRequest ? _session.TrySendRequest(buffer.Written) : _session.TrySend(buffer.Written)))
        {
            metrics.OutboundDropped(frames);
            return false;
        }

        metrics.FramesSent(frames, buffer.Length);
        return true;
    }
}

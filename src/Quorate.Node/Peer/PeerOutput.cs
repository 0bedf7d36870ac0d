using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// The output to one peer. The frames of one node loop iteration are buffered and sent in one write; other frames are
/// sent immediately. Thread-safe and bounded: if the link is down or full, a frame is dropped and counted, and Raft
/// resends it.
/// </summary>
/// <remarks>
/// Frames that must not wait behind bulk data use the peer's second connection, if it has one; see docs/format/peer.md.
/// </remarks>
internal sealed class PeerOutput(int turnBytesMax, PeerFigures metrics)
{
    private readonly Lock _gate = new();
    private readonly Lane _data = new(turnBytesMax, metrics);
    private readonly Lane _control = new(turnBytesMax, metrics);
    private readonly PeerBuffer _immediate = new();
    private (GroupId Group, int Tick)? _orderedHeartbeat;

    public PeerFigures Figures => metrics;

    private Lane Control => _control.Session is null ? _data : _control;

    /// <summary>Sets the sessions to send on. Frames buffered for a session that is replaced are dropped.</summary>
    public void Attach(PeerSession? data, PeerSession? control)
    {
        lock (_gate)
        {
            _data.Attach(data);
            _control.Attach(control);
        }
    }

    /// <summary>Buffers a message, after a <see cref="CommitReport"/> if <c>committed</c> has changed.</summary>
    public bool Add(GroupId group, Message message, EntryId committed)
    {
        lock (_gate)
        {
            var lane = LaneOf(message);
            lane.Report(new Promise(group, committed));

            // On the control connection, this heartbeat can arrive before the appends that it names as sent.
            if (lane == _control && message is Message.HeartbeatRequest beat && beat.Sent > beat.Commit)
            {
                return AddOvertaking(group, beat);
            }

            return lane.HasSpace() && lane.CountFrame(PeerCodec.TryWrite(lane.BufferOf(group), message));
        }
    }

    /// <summary>Buffers an append, after a <see cref="CommitReport"/> if <c>committed</c> has changed.</summary>
    public bool AddAppend(
        GroupId group, NodeId from, in AppendToSend append, IReadOnlyList<ReadOnlyMemory<byte>> records,
        EntryId committed)
    {
        lock (_gate)
        {
            _data.Report(new Promise(group, committed));
            var buffer = _data.BufferOf(group);
            if (!_data.HasSpace())
            {
                return false;
            }

            var isAdded = _data.CountFrame(PeerCodec.TryWriteAppend(buffer, from, append, records));
            if (isAdded && buffer.Length > PeerBuffer.KeptBytesMax)
            {
                // Send a large buffer at once, because the next frame would make it double in size.
                return _data.Flush();
            }

            return isAdded;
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
            _data.Flush();
            return SendNow(PeerCodec.TryWriteForward(ImmediateBufferOf(group), forward, payloads), isRequest: true);
        }
    }

    /// <summary>
    /// Sends the buffered frames and a membership change immediately. Returns false if the change was not sent.
    /// </summary>
    public bool SendChange(GroupId group, NodeId from, NodeId to, ChangeRequest request)
    {
        lock (_gate)
        {
            return _data.HasSpace()
                && _data.CountFrame(PeerCodec.TryWriteChange(_data.BufferOf(group), from, to, request))
                && _data.Flush();
        }
    }

    public bool SendChangeResponse(GroupId group, NodeId from, NodeId to, ChangeAnswer response)
    {
        lock (_gate)
        {
            return SendNow(PeerCodec.TryWriteChangeResponse(ImmediateBufferOf(group), from, to, response));
        }
    }

    public bool AddVitals(GroupId group, NodeId to, Vitals vitals)
    {
        lock (_gate)
        {
            return Control.Session is not null && Control.HasSpace()
                && Control.CountFrame(PeerCodec.TryWriteVitals(Control.BufferOf(group), to, vitals));
        }
    }

    public void Flush()
    {
        lock (_gate)
        {
            _control.Flush();
            _data.Flush();
        }
    }

    public bool SendNow(GroupId group, Message message)
    {
        lock (_gate)
        {
            return SendNow(PeerCodec.TryWrite(ImmediateBufferOf(group), message), LaneOf(message));
        }
    }

    public bool SendAppendNow(
        GroupId group, NodeId from, in AppendToSend append, IReadOnlyList<ReadOnlyMemory<byte>> records)
    {
        lock (_gate)
        {
            return SendNow(PeerCodec.TryWriteAppend(ImmediateBufferOf(group), from, append, records));
        }
    }

    public bool SendChunk(GroupId group, NodeId from, NodeId to, in SnapshotChunk chunk)
    {
        lock (_gate)
        {
            return SendNow(PeerCodec.TryWriteChunk(ImmediateBufferOf(group), from, to, chunk));
        }
    }

    public bool SendAck(GroupId group, NodeId from, NodeId to, in SnapshotAck ack)
    {
        lock (_gate)
        {
            return SendNow(PeerCodec.TryWriteAck(ImmediateBufferOf(group), from, to, ack));
        }
    }

    public bool SendValues(GroupId group, NodeId from, NodeId to, ValueMessage message)
    {
        lock (_gate)
        {
            return SendNow(PeerCodec.TryWriteValues(ImmediateBufferOf(group), from, to, message));
        }
    }

    // Append responses stay with the appends, where they also carry TCP's acknowledgements.
    private Lane LaneOf(Message message) => message
        is Message.HeartbeatRequest or Message.HeartbeatResponse or Message.ReadIndexRequest
        or Message.ReadIndexResponse or Message.PreVoteRequest or Message.PreVoteResponse or Message.VoteRequest
        or Message.VoteResponse or Message.TransferRequest
        ? Control
        : _data;

    // A heartbeat that overtakes appends must not name them as sent, or the leader would conclude that they were lost.
    // To detect real losses, one unchanged copy per tick follows the appends.
    private bool AddOvertaking(GroupId group, Message.HeartbeatRequest beat)
    {
        var now = (group, _data.Session!.UpTicks);
        if (_orderedHeartbeat != now && _data.HasSpace())
        {
            _orderedHeartbeat = now;
            _data.CountFrame(PeerCodec.TryWrite(_data.BufferOf(group), beat));
        }

        return _control.HasSpace() && _control.CountFrame(PeerCodec.TryWriteOvertaking(_control.BufferOf(group), beat));
    }

    private PeerBuffer ImmediateBufferOf(GroupId group)
    {
        _immediate.Group = group;
        return _immediate;
    }

    private bool SendNow(bool written, Lane? lane = null, bool isRequest = false)
    {
        if (!written)
        {
            metrics.OutboundDropped(1);
            return false;
        }

        return (lane ?? _data).SendAndClear(_immediate, frames: 1, isRequest);
    }

    /// <summary>One connection, and the frames that this node loop iteration has buffered for it.</summary>
    private sealed class Lane(int bytesMax, PeerFigures metrics)
    {
        private readonly PeerBuffer _buffer = new();
        private int _frames;
        private Promise _reported;

        public PeerSession? Session { get; private set; }

        public void Attach(PeerSession? session)
        {
            if (session != Session)
            {
                metrics.OutboundDropped(_frames);
                _buffer.Clear();
                _frames = 0;
                _reported = default;
                Session = session;
            }
        }

        public void Report(in Promise promise)
        {
            if (promise.Durable != default && promise != _reported && Session is not null)
            {
                CommitReport.Write(_buffer, promise);
                _frames++;
                _reported = promise;
            }
        }

        public PeerBuffer BufferOf(GroupId group)
        {
            _buffer.Group = group;
            return _buffer;
        }

        public bool HasSpace() => CountDropUnless(Session is not null && _buffer.Length < bytesMax, frames: 1);

        public bool CountFrame(bool written)
        {
            _frames += written ? 1 : 0;
            return CountDropUnless(written, frames: 1);
        }

        public bool Flush()
        {
            var isSent = _frames == 0 || SendAndClear(_buffer, _frames, isRequest: false);
            _frames = 0;
            if (!isSent)
            {
                _reported = default;
            }

            return isSent;
        }

        public bool SendAndClear(PeerBuffer buffer, int frames, bool isRequest)
        {
            var isSent = Session is not null
                && (isRequest ? Session.TrySendRequest(buffer.Written) : Session.TrySend(buffer.Written));
            if (isSent)
            {
                metrics.FramesSent(frames, buffer.Length);
            }

            buffer.Clear();
            return CountDropUnless(isSent, frames);
        }

        private bool CountDropUnless(bool isAccepted, int frames)
        {
            if (!isAccepted)
            {
                metrics.OutboundDropped(frames);
            }

            return isAccepted;
        }
    }
}

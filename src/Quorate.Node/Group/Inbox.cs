using System.Buffers;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>The bounds of an <see cref="Inbox"/>.</summary>
internal readonly record struct InboxBounds(int RequestsMax, long RequestBytesMax, long PeerBytesMax);

/// <summary>
/// The input queues of a node loop. Each has its own limit, so a full queue never blocks another. Peer messages over
/// the limit are dropped, and Raft resends them. Proposals and reads over the limit fail with an error to the caller or
/// forwarding peer. Forwarded requests have their own queue, so they never delay a vote or an acknowledgement. Ticks
/// and progress reports from the WAL and the apply loop are stored as counters, so they are never rejected.
/// </summary>
internal sealed class Inbox(InboxBounds bounds, ICompletionDispatcher? dispatcher = null)
{
    private const int CountedBytesMax = 20 * 1024 * 1024;
    private const int InlineBytesMax = 2 * 1024 * 1024;

    private readonly Lock _gate = new();
    private readonly Queue<NodeInput> _inputs = new();
    private readonly Queue<ArrivedFrame> _frames = new();
    private readonly Queue<ArrivedFrame> _forwards = new();
    private readonly Queue<ProposalRequest> _proposals = new();
    private readonly Queue<ReadRequest> _reads = new();
    private readonly Dictionary<NodeId, long> _frameBytes = [];
    private readonly Dictionary<NodeId, long> _forwardBytes = [];
    private long _proposalBytes;
    private WriteId _persisted;
    private LogIndex _applied;
    private ulong _appliedBatch;
    private int _ticks;
    private int _idleTicks;
    private long _ticksPosted;
    private long _lastIdleTick;
    private bool _acknowledged;
    private bool _woken;
    private bool _isWakeDeferred;
    private bool _isClosed;
    private volatile bool _isCrowded;

    /// <summary>
    /// Wakes the node loop. It is called outside the inbox's lock, when the first input arrives since the loop last
    /// ran. The argument is true if the calling thread holds no lock and may run the loop inline.
    /// </summary>
    public Action<bool>? Signal { get; set; }

    /// <summary>
    /// Whether several client requests are pending. If so, a thread that posts a request schedules the node loop
    /// instead of running it inline. More requests can then arrive, and one iteration handles them all.
    /// </summary>
    public bool IsCrowded
    {
        get => _isCrowded;
        set => _isCrowded = value;
    }

    /// <summary>Whether new requests are rejected. Requests that are already queued must still be completed.</summary>
    public bool IsClosed
    {
        get
        {
            lock (_gate)
            {
                return _isClosed;
            }
        }
    }

    /// <summary>What the loop's clock will show once it has handled all idle ticks that were queued so far.</summary>
    public long LastIdleTick => Volatile.Read(ref _lastIdleTick);

    /// <summary>Whether any input is queued.</summary>
    public bool HasWork
    {
        get
        {
            lock (_gate)
            {
                return IsBusy();
            }
        }
    }

    /// <summary>Reports that WAL writes have become durable.</summary>
    /// <param name="upTo">The newest durable write.</param>
    /// <param name="mayRunLoop">Whether the calling thread may run the loop inline.</param>
    public void PostPersisted(WriteId upTo, bool mayRunLoop)
    {
        lock (_gate)
        {
            _persisted = upTo > _persisted ? upTo : _persisted;
            _acknowledged = true;
        }

        Wake(mayRunLoop);
    }

    /// <summary>
    /// Reports the apply loop's progress: the last log index and the last batch number that it has applied.
    /// </summary>
    public void PostApplied(LogIndex upTo, ulong batch)
    {
        lock (_gate)
        {
            _applied = LogIndex.Max(_applied, upTo);
            _appliedBatch = Math.Max(_appliedBatch, batch);
            _acknowledged = true;
        }

        Wake();
    }

    public void PostTick()
    {
        lock (_gate)
        {
            _ticks++;
            _ticksPosted++;
        }

        Wake();
    }

    /// <summary>Queues ticks during which the member was idle. Does not wake the loop.</summary>
    public void AddIdleTicks(int count)
    {
        lock (_gate)
        {
            _idleTicks += count;
            Volatile.Write(ref _lastIdleTick, _ticksPosted += count);
        }
    }

    /// <summary>Queues an infrequent event.</summary>
    public void Post(NodeInput input)
    {
        lock (_gate)
        {
            _inputs.Enqueue(input);
        }

        Wake(mayRunLoop: false);
    }

    /// <summary>Queues an infrequent request that a caller waits for. Returns false if the inbox is closed.</summary>
    public bool TryPost(NodeInput request)
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return false;
            }

            _inputs.Enqueue(request);
        }

        Wake(mayRunLoop: false);
        return true;
    }

    /// <summary>Queues a copy of a peer's message body. Returns false if that peer's limit is reached.</summary>
    public bool TryPostFrame(NodeId from, ReadOnlySpan<byte> body)
    {
        var frame = Copy(from, body);
        var kind = PeerFrame.KindOf(body);
        if (kind is not (PeerFrameKind.ForwardedProposals or PeerFrameKind.ReadIndexRequest))
        {
            return TryPost(frame, _frames, _frameBytes, bounds.PeerBytesMax);
        }

        // Once a peer reaches its byte limit, its proposals are queued without payloads, for the node loop to reject.
        // Those stripped proposals and read index requests are small, so they are accepted up to twice the limit.
        var isForward = kind == PeerFrameKind.ForwardedProposals;
        return TryPost(frame, _forwards, _forwardBytes, isForward ? bounds.PeerBytesMax : 2 * bounds.PeerBytesMax)
            || (isForward && TryPostRejected(from, body));
    }

    /// <summary>
    /// Queues a proposal. Returns false if the count or byte limit is reached, or the inbox is closed.
    /// </summary>
    public bool TryPost(in ProposalRequest proposal)
    {
        lock (_gate)
        {
            if (_isClosed || _proposals.Count >= bounds.RequestsMax)
            {
                return false;
            }

            // An empty queue accepts any size, or a proposal above the byte limit could never be made.
            if (_proposals.Count > 0 && _proposalBytes + proposal.Command.Length > bounds.RequestBytesMax)
            {
                return false;
            }

            _proposalBytes += proposal.Command.Length;
            _proposals.Enqueue(proposal);
        }

        WakeForRequest();
        return true;
    }

    /// <summary>Queues a read. Returns false if the queue is full or the inbox is closed.</summary>
    public bool TryPost(in ReadRequest read)
    {
        lock (_gate)
        {
            if (_isClosed || _reads.Count >= bounds.RequestsMax)
            {
                return false;
            }

            _reads.Enqueue(read);
        }

        WakeForRequest();
        return true;
    }

    /// <summary>Rejects further requests, so that draining the inbox completes every waiter.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
        }
    }

    /// <summary>
    /// Moves the input for one node loop iteration into <paramref name="turn"/>. Returns false if there was none.
    /// </summary>
    public bool TryTake(InboxTurn turn)
    {
        turn.Clear();
        lock (_gate)
        {
            _woken = false;
            if (!IsBusy())
            {
                return false;
            }

            turn.Persisted = _persisted;
            turn.Applied = _applied;
            turn.AppliedBatch = _appliedBatch;
            _acknowledged = false;

            turn.Ticks = Math.Min(_ticks, turn.TicksMax);
            _ticks -= turn.Ticks;
            turn.Ticks += _idleTicks;
            turn.IdleTicks = _idleTicks;
            _idleTicks = 0;

            Move(_inputs, turn.Inputs, int.MaxValue);
            TakeFrames(_frames, _frameBytes, turn.Frames);
            TakeFrames(_forwards, _forwardBytes, turn.Forwards);
            TakeProposals(turn);
            Move(_reads, turn.Reads, turn.RequestsMax);
            return true;
        }
    }

    private static ArrivedFrame Copy(NodeId from, ReadOnlySpan<byte> body)
    {
        var rented = ArrayPool<byte>.Shared.Rent(body.Length);
        body.CopyTo(rented);
        return new ArrivedFrame(from, rented, body.Length);
    }

    // Queues forwarded proposals without their payloads, for the node loop to reject. They share the queue of the other
    // forwarded proposals, because all must be processed in the order in which they were sent.
    private bool TryPostRejected(NodeId from, ReadOnlySpan<byte> body)
    {
        var stripped = new PeerBuffer();
        return PeerCodec.TryStripForward(body, stripped) && TryPost(
            Copy(from, stripped.Written) with { IsRejected = true }, _forwards, _forwardBytes, 2 * bounds.PeerBytesMax);
    }

    private bool TryPost(
        in ArrivedFrame frame, Queue<ArrivedFrame> lane, Dictionary<NodeId, long> bytes, long bytesMax)
    {
        lock (_gate)
        {
            var waiting = bytes.GetValueOrDefault(frame.From) + CountedBytes(frame);
            if (waiting > bytesMax && waiting != CountedBytes(frame))
            {
                frame.Return();
                return false;
            }

            bytes[frame.From] = waiting;
            lane.Enqueue(frame);
        }

        // The I/O thread must keep reading heartbeats while the node loop verifies and copies a large entry.
        Wake(mayRunLoop: frame.Length <= InlineBytesMax);
        return true;
    }

    // The largest entries exceed a peer's whole limit. If they counted in full, a waiting heartbeat would get such an
    // entry dropped, and a waiting entry all heartbeats.
    private static int CountedBytes(in ArrivedFrame frame) => Math.Min(frame.Length, CountedBytesMax);

    private static void Move<T>(Queue<T> source, Queue<T> target, int max)
    {
        while (target.Count < max && source.TryDequeue(out var item))
        {
            target.Enqueue(item);
        }
    }

    private bool IsBusy() =>
        _acknowledged || _ticks > 0 || _idleTicks > 0 || _inputs.Count > 0 || _frames.Count > 0
        || _forwards.Count > 0 || _proposals.Count > 0 || _reads.Count > 0;

    private static void TakeFrames(
        Queue<ArrivedFrame> lane, Dictionary<NodeId, long> bytes, List<ArrivedFrame> taken)
    {
        while (taken.Count < InboxTurn.FramesMax && lane.TryDequeue(out var frame))
        {
            bytes[frame.From] -= CountedBytes(frame);
            taken.Add(frame);
        }
    }

    private void TakeProposals(InboxTurn turn)
    {
        while (turn.Proposals.Count < turn.RequestsMax && _proposals.TryDequeue(out var proposal))
        {
            _proposalBytes -= proposal.Command.Length;
            turn.Proposals.Enqueue(proposal);
        }
    }

    // Wakes the node loop. Under load, the wake-up is deferred through the dispatcher, so that more requests can arrive
    // and share one iteration. A slow dispatcher cannot stall the loop, because ticks and peer messages wake it
    // directly.
    //
    // Burst.IsOpen means that this thread is handling a socket read or an fsync. The loop then runs only after that
    // work is done, so there is no need to defer the wake-up.
    private void WakeForRequest()
    {
        if (!_isCrowded || dispatcher is null || Burst.IsOpen)
        {
            Wake();
        }
        else if (!Interlocked.Exchange(ref _isWakeDeferred, true))
        {
            dispatcher.Defer(() =>
            {
                Interlocked.Exchange(ref _isWakeDeferred, false);
                Wake();
            });
        }
    }

    private void Wake(bool mayRunLoop = true)
    {
        if (Signal is not { } signal)
        {
            return;
        }

        if (!Interlocked.Exchange(ref _woken, true))
        {
            signal(mayRunLoop);
        }
    }
}

/// <summary>
/// The inputs of one node loop iteration. The object is reused. A request is dequeued when it is handled, so at
/// shutdown the remaining ones are exactly those that still need an outcome.
/// </summary>
/// <param name="ticksMax">
/// The most ticks that one iteration handles; at most one heartbeat interval. Otherwise, after a pause, a leader could
/// time out and step down before it reads the responses that are already in its inbox.
/// </param>
internal sealed class InboxTurn(int ticksMax)
{
    /// <summary>The most peer messages that one iteration takes from each of the two peer message queues.</summary>
    public const int FramesMax = 256;

    public int TicksMax { get; } = ticksMax;

    public int RequestsMax { get; } = 1024;

    public WriteId Persisted { get; set; }

    public LogIndex Applied { get; set; }

    public ulong AppliedBatch { get; set; }

    public int Ticks { get; set; }

    /// <summary>How many of the ticks were delayed on purpose. They do not count toward the limit.</summary>
    public int IdleTicks { get; set; }

    public Queue<NodeInput> Inputs { get; } = [];

    public List<ArrivedFrame> Frames { get; } = [];

    /// <summary>Requests from peers: forwarded proposals and read index requests.</summary>
    public List<ArrivedFrame> Forwards { get; } = [];

    public Queue<ProposalRequest> Proposals { get; } = [];

    public Queue<ReadRequest> Reads { get; } = [];

    public void Clear()
    {
        Ticks = 0;
        IdleTicks = 0;
        Inputs.Clear();
        Frames.Clear();
        Forwards.Clear();
        Proposals.Clear();
        Reads.Clear();
    }
}

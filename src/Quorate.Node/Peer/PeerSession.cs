using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// One connection to a peer. It performs the handshake, then parses frames and passes them to the <c>PeerHub</c>. The
/// session is up once both sides have accepted the handshake; see docs/format/peer.md. It has no buffers of its own, so
/// the transport's limits bound its memory use.
/// </summary>
/// <remarks>
/// Handler calls never overlap, but <c>Tick</c> and <c>TrySend</c> are called from other threads. The transport, the
/// received data or the hub may close the session; the first to do so determines the reason.
/// </remarks>
internal sealed partial class PeerSession : IPeerConnectionHandler
{
    private readonly PeerHub _hub;
    private readonly PeerHubOptions _options;
    private readonly Lock _gate = new();
    private volatile IPeerConnection? _connection;
    private volatile Phase _phase;
    private volatile bool _isReached;
    private volatile bool _hasReceived;
    private volatile bool _hasSent;
    private volatile bool _hasEchoed;
    private volatile bool _isMidFrame;
    private volatile int _slowProbes;
    private int _dialTicks;
    private int _ticksSinceReceive;
    private int _ticksSinceSend;

    // The terms and indexes that the peer had reported as durable before this handshake's Hello was sent. The peer
    // reports them again in its Accept frame. Lower values there mean that it has lost data.
    private Promise[] _earlierPromises = [];

    private PeerSession(PeerHub hub, PeerHubOptions options, NodeId dialed, string url)
    {
        _hub = hub;
        _options = options;
        Dialed = dialed;
        Url = url;
    }

    private enum Phase
    {
        Dialing,
        AwaitingHello,
        AwaitingVerdict,
        Up,

        // An HTTP client connected to the peer port and was sent a response that points it to the client port. The
        // session is waiting for that client to disconnect.
        Redirected,
        Ended,
    }

    /// <summary>The member that we dialed; <c>None</c> for an incoming connection.</summary>
    public NodeId Dialed { get; }

    /// <summary>The URL that we dialed; empty for an incoming connection.</summary>
    public string Url { get; }

    /// <summary>If this session only probes the identity of a node, the id of that probe; otherwise 0.</summary>
    public ulong Inquiry { get; private init; }

    public bool IsDialed => Dialed != NodeId.None || IsInquiry;

    /// <summary>Whether this session only probes the identity of a node.</summary>
    public bool IsInquiry => Inquiry != 0;

    /// <summary>The peer's Hello, once it is received.</summary>
    public PeerHello? Hello { get; private set; }

    /// <summary>Whether either side rejected the handshake for a reason that is not temporary.</summary>
    public bool WasRejected { get; private set; }

    /// <summary>Why the handshake must wait until it is settled which of two processes is the member.</summary>
    public string? Unsettled { get; private set; }

    /// <summary>Why the dial failed in TLS; null if it did not.</summary>
    public string? TlsError { get; private set; }

    /// <summary>Ticks since the link came up.</summary>
    public int UpTicks { get; private set; }

    public bool IsUp => _phase == Phase.Up;

    /// <summary>Ticks since data was last received.</summary>
    public int SilentTicks => _hasReceived ? 0 : _ticksSinceReceive;

    /// <summary>
    /// Whether the dialed address accepted the connection and then sent nothing, as that of a paused process does.
    /// </summary>
    public bool IsUnanswered =>
        _isReached && Hello is null && _dialTicks + _ticksSinceReceive >= _options.SuccessionTicks;

    /// <summary>
    /// Tracks the terms and log indexes that the peer reports as durable. Set once the handshake has succeeded.
    /// </summary>
    public Promises? PeerPromises { get; set; }

    /// <summary>The peer's traffic statistics. Set once the link is up.</summary>
    public PeerFigures? Figures { get; set; }

    public string Remote => _connection?.Remote ?? Url;

    /// <inheritdoc cref="IPeerConnection.RoundTrip"/>
    public TimeSpan? RoundTrip => _connection?.RoundTrip;

    /// <summary>
    /// Whether the link has high latency. Probes reveal what TCP's minimum does not: distance beyond a proxy, and a
    /// route that has become longer.
    /// </summary>
    public bool IsFar => _slowProbes >= SlowProbesMin || !(RoundTrip <= _options.NearLine);

    /// <summary>Whether a frame has partly arrived.</summary>
    public bool IsMidFrame => _isMidFrame;

    /// <summary>Whether another session to this peer carries the frames that must not wait behind data.</summary>
    public bool HasControlSession { get; set; }

    /// <summary>A connection that we are about to dial.</summary>
    public static PeerSession ForDial(PeerHub hub, PeerHubOptions options, NodeId peer, string url) =>
        new(hub, options, peer, url);

    /// <summary>Creates a session that dials a URL only to find out which node is there.</summary>
    public static PeerSession ForInquiry(PeerHub hub, PeerHubOptions options, string url, ulong token) =>
        new(hub, options, NodeId.None, url) { Inquiry = token };

    /// <summary>Creates a session for an incoming connection. It sends nothing until it receives a Hello.</summary>
    public static PeerSession ForAccepted(PeerHub hub, PeerHubOptions options, IPeerConnection connection) =>
        new(hub, options, NodeId.None, "") { _connection = connection, _phase = Phase.AwaitingHello };

    /// <inheritdoc/>
    public void Reached() => _isReached = true;

    /// <inheritdoc/>
    public void Connected(IPeerConnection connection)
    {
        Reached();
        _connection = connection;
        if (TryEnter(Phase.AwaitingHello))
        {
            SendHello();
        }
        else
        {
            // The session timed out and was closed while the dial was still in progress.
            connection.Close();
        }
    }

    /// <inheritdoc/>
    public int Received(ReadOnlySpan<byte> bytes)
    {
        _hasReceived = true;

        // This is an HTTP client that was already pointed to the client port. Discard the rest of its request.
        if (_phase == Phase.Redirected)
        {
            return bytes.Length;
        }

        var done = 0;
        while (_phase != Phase.Ended)
        {
            var bodyBytesMax = IsUp ? PeerFrame.BodyBytesMax : PeerFrame.HandshakeBytesMax;
            if (PeerFrame.Read(bytes[done..], bodyBytesMax, out var body, out var used) is { } fault)
            {
                EndUnlessRedirected(bytes[done..], fault);
                break;
            }

            // No whole frame is left. The transport keeps the unconsumed bytes until more arrive.
            if (used == 0)
            {
                _isMidFrame = done < bytes.Length;
                return done;
            }

            done += used;
            _hub.Metrics.FrameReceived(used);
            Figures?.Received(used);
            OnFrame(PeerFrame.KindOf(body), body);
        }

        return bytes.Length;
    }

    /// <inheritdoc/>
    public void Closed(bool refused, string why) => End(refused, why);

    /// <inheritdoc/>
    public void TlsFailed(string why)
    {
        TlsError = why;
        End(why);
    }

    /// <summary>Sends all of the given frames, or sends none and returns false.</summary>
    public bool TrySend(ReadOnlySpan<byte> frames)
    {
        _hasSent = true;
        return _connection is { } connection && connection.TrySend(frames);
    }

    /// <summary>Sends low-priority frames; see <see cref="IPeerConnection.TrySendRequest"/>.</summary>
    public bool TrySendRequest(ReadOnlySpan<byte> frames)
    {
        _hasSent = true;
        return _connection is { } connection && connection.TrySendRequest(frames);
    }

    /// <summary>Closes the session if the peer has timed out, and sends a keep-alive if one is due.</summary>
    public void Tick()
    {
        if (IsUp)
        {
            TickUp();
            return;
        }

        // The dial and the handshake are counted separately, so that each gets the whole timeout.
        int waitedTicks;
        if (_phase == Phase.Dialing)
        {
            waitedTicks = ++_dialTicks;
        }
        else
        {
            waitedTicks = ++_ticksSinceReceive;
        }

        if (waitedTicks > _options.HandshakeTicksMax)
        {
            End(isDialRefused: false, _phase == Phase.Dialing ? "connection timed out" : "handshake timed out");
        }
    }

    /// <summary>Closes the session at the request of the <c>PeerHub</c>.</summary>
    public void End(string why) => End(isDialRefused: false, why);

    private void TickUp()
    {
        UpTicks++;
        _ticksSinceReceive = _hasReceived ? 0 : _ticksSinceReceive + 1;
        _ticksSinceSend = _hasSent ? 0 : _ticksSinceSend + 1;
        _hasReceived = false;
        _hasSent = false;
        _hasEchoed = false;
        if (_ticksSinceReceive > _options.SilenceTicksMax)
        {
            End(isDialRefused: false, "timed out waiting for data from the peer");
        }
        else if (Hello!.FeatureLevel < _options.LevelInForce())
        {
            // Disconnect a peer that does not support the cluster's feature level. The peer learns the reason when its
            // next handshake is rejected.
            End(
                isDialRefused: false,
                $"the peer supports feature level {Hello.FeatureLevel}, but the cluster uses a higher one");
        }
        else
        {
            SendKeepAlives();
        }
    }

    private void OnFrame(PeerFrameKind kind, ReadOnlySpan<byte> body)
    {
        switch (_phase)
        {
            case Phase.AwaitingHello when kind == PeerFrameKind.Hello:
                OnHello(body);
                break;
            case Phase.AwaitingVerdict when kind == PeerFrameKind.Accept:
                OnAccept(body);
                break;

            // Refuse is valid even in Phase.Up, because each side validates the handshake separately. The peer may send
            // its own Accept frame, which completes our handshake, and then reject ours.
            case Phase.AwaitingHello when kind == PeerFrameKind.Refuse && IsDialed:
            case Phase.AwaitingVerdict or Phase.Up when kind == PeerFrameKind.Refuse:
                OnReject(body);
                break;
            case Phase.Up when kind is not (PeerFrameKind.Hello or PeerFrameKind.Accept):
                OnFrameAfterHandshake(kind, body);
                break;
            default:
                EndForGarbage($"an unexpected {kind} frame");
                break;
        }
    }

    // The first half of the handshake: validates the peer's identity, then sends Accept with our durable term and
    // index. The dialing side has already sent its Hello. An inquiry only asks which node is at an address.
    private void OnHello(ReadOnlySpan<byte> body)
    {
        if (!PeerHello.TryRead(body, out var hello))
        {
            EndForGarbage("a malformed Hello frame");
            return;
        }

        Hello = hello;
        if (IsInquiry || hello.IsInquiry)
        {
            OnInquiry(hello);
            return;
        }

        if (_hub.CheckHello(this, hello) is { } rejection)
        {
            Reject(rejection);
            return;
        }

        if (!IsDialed)
        {
            SendHello();
        }

        if (TryEnter(Phase.AwaitingVerdict))
        {
            var buffer = new PeerBuffer();
            Promises.WriteAccept(buffer, _hub.OwnPromises);
            TrySend(buffer.Written);
        }
    }

    // Reports the result of our own probe, or responds to a peer's probe with our Hello.
    private void OnInquiry(PeerHello hello)
    {
        if (IsInquiry)
        {
            _hub.OnFound(this, hello);
        }
        else if (!IsDialed)
        {
            SendHello();
        }

        End("the connection was only a probe");
    }

    // The second half of the handshake. The peer reports its durable term and index (its promises), and is rejected if
    // they are lower than it reported before, because it has then lost data.
    private void OnAccept(ReadOnlySpan<byte> body)
    {
        if (!Promises.TryReadAccept(body, out var reported))
        {
            EndForGarbage("a malformed Accept frame");
        }
        else if (_hub.CheckPromises(this, _earlierPromises, reported) is { } rejection)
        {
            Reject(rejection);
        }
        else if (TryEnter(Phase.Up))
        {
            // Report our clock's time before sending any Raft message. The peer then already knows our time when one of
            // those messages tells it who the leader is.
            SendClock();
            if (!_hub.TryRegister(this))
            {
                End("another process of that member has connected meanwhile");
            }
        }
    }

    private void OnReject(ReadOnlySpan<byte> body)
    {
        if (!HandshakeRejection.TryRead(body, out var rejection))
        {
            EndForGarbage("a malformed Refuse frame");
            return;
        }

        EndForRejection(rejection, byPeer: true);
    }

    private void OnFrameAfterHandshake(PeerFrameKind kind, ReadOnlySpan<byte> body)
    {
        switch (kind)
        {
            case PeerFrameKind.KeepAlive:
                OnKeepAlive(body);
                break;
            case PeerFrameKind.FrameRefused:
                OnFrameRejected(body);
                break;
            case PeerFrameKind.TwinSeen:
                OnTwinSeen(body);
                break;
            case PeerFrameKind.AddressHint:
                OnAddressHint(body);
                break;
            default:
                OnFrameOfGroup(kind, body);
                break;
        }
    }

    private void OnFrameOfGroup(PeerFrameKind kind, ReadOnlySpan<byte> body)
    {
        // First check that the frame's kind and Raft group are known. If they are not, only its header can be parsed,
        // so its sender and recipient cannot be read.
        if (_hub.FindAcceptingGroup(this, kind, body) is not { } group)
        {
            return;
        }

        var (from, to) = PeerCodec.PeekEnds(body);
        if (from != Hello!.Member || to != _options.Self)
        {
            EndForGarbage($"a frame from {from} to {to} on the connection between {Hello.Member} and {_options.Self}");
        }
        else if (!_hub.TryDeliver(this, group, kind, body))
        {
            EndForGarbage($"a malformed {kind} frame");
        }
    }

    private void OnFrameRejected(ReadOnlySpan<byte> body)
    {
        if (!_hub.TryTakeRejection(this, body))
        {
            EndForGarbage("a malformed FrameRefused frame");
        }
    }

    private void OnTwinSeen(ReadOnlySpan<byte> body)
    {
        if (TwinSeen.TryRead(body, out var seen))
        {
            _hub.OnTwinSeen(this, seen);
        }
        else
        {
            EndForGarbage("a malformed duplicate-process notice");
        }
    }

    private void OnAddressHint(ReadOnlySpan<byte> body)
    {
        if (AddressHint.TryRead(body, out var hint))
        {
            _hub.Hint(hint.Member, hint.Urls);
        }
        else
        {
            EndForGarbage("a malformed address hint");
        }
    }

    private void Reject(HandshakeRejection rejection)
    {
        var buffer = new PeerBuffer();
        rejection.Write(buffer);
        TrySend(buffer.Written);
        EndForRejection(rejection, byPeer: false);
    }

    private void EndForRejection(HandshakeRejection rejection, bool byPeer)
    {
        WasRejected = !rejection.IsTransient;
        Unsettled = rejection.Because == RefusedBecause.EarlierProcess ? rejection.Words : null;
        _hub.OnRejected(this, rejection, byPeer);

        // OnRejected logs a lasting rejection. The text of any other, and an inquiry's result, come from this reason.
        End(isDialRefused: false, rejection switch
        {
            { IsFromWrongNode: true } => "a different member responds at that address",
            { IsTransient: true } => rejection.Words,
            _ => IsInquiry ? rejection.Words : "the handshake was rejected",
        });
    }

    private void SendHello()
    {
        _earlierPromises = _hub.PromisesOf(IsDialed ? Dialed : Hello!.Member);
        var buffer = new PeerBuffer();
        _hub.HelloFor(this).Write(buffer);
        TrySend(buffer.Written);
    }

    // Closes the session after invalid data, unless the data is an HTTP request. An HTTP client gets a response and
    // stays connected, because closing while it is still sending could discard that response.
    private void EndUnlessRedirected(ReadOnlySpan<byte> bytes, string fault)
    {
        var mayRedirect = _phase == Phase.AwaitingHello && !IsDialed && !_options.AnswerToHttp.IsEmpty
            && PeerFrame.IsHttpRequest(bytes);
        if (mayRedirect && TryEnter(Phase.Redirected))
        {
            _hub.OnHttp(this);
            TrySend(_options.AnswerToHttp.Span);
        }
        else
        {
            EndForGarbage(fault);
        }
    }

    private void EndForGarbage(string what)
    {
        _hub.OnGarbage(this, what);
        End(isDialRefused: false, $"it sent {what}");
    }

    private void End(bool isDialRefused, string why)
    {
        bool wasUp;
        lock (_gate)
        {
            if (_phase == Phase.Ended)
            {
                return;
            }

            wasUp = _phase == Phase.Up;
            isDialRefused &= _phase == Phase.Dialing;
            _phase = Phase.Ended;
        }

        _connection?.Close();
        _hub.OnEnded(this, wasUp, isDialRefused, why);
    }

    // Moves the session to a new phase. Returns false if any thread has already ended the session.
    private bool TryEnter(Phase phase)
    {
        lock (_gate)
        {
            if (_phase == Phase.Ended)
            {
                return false;
            }

            _phase = phase;
            return true;
        }
    }
}

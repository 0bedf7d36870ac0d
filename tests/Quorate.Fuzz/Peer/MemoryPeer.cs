using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Fuzz.Peer;

/// <summary>One in-memory connection from member 2 to the peer hub of member 1.</summary>
internal sealed class MemoryPeer : IPeerTransport, IPeerConnection, IRandomSource
{
    public static readonly MemberInfo Self = new(new NodeId(1), "n1", ["http://n1:2380"]);
    public static readonly MemberInfo Other = new(new NodeId(2), "n2", ["http://n2:2380"]);

    private readonly FailingLogger _logger = new();
    private readonly DecodingSink _sink = new();
    private readonly List<byte> _unread = [];
    private readonly PeerHub _hub;
    private readonly GroupLink _link;
    private Func<IPeerConnection, IPeerConnectionHandler?>? _accept;
    private IPeerConnectionHandler? _handler;

    /// <param name="state">The membership state of member 1, whose <c>PeerHub</c> is being fuzzed.</param>
    /// <param name="isDialed">Whether member 1 opens the connection.</param>
    public MemoryPeer(NodeState state, bool isDialed)
    {
        _hub = new PeerHub(OptionsOf(Self, state), this, this, _logger, new PeerMetrics(meterFactory: null));
        _hub.Open(GroupId.First, _sink);
        _hub.Listen(_sink);
        _link = _hub.LinkOf(GroupId.First);
        _link.SetPeers([Other]);
        _link.SetStanding([Self.Id, Other.Id], removed: [new NodeId(3)]);
        _link.Tick();
        if (isDialed)
        {
            _handler!.Connected(this);
        }
        else
        {
            _handler = _accept!(this);
        }
    }

    /// <summary>Whether the <c>PeerHub</c> under test has closed the connection.</summary>
    public bool IsClosed { get; private set; }

    public string Remote => "n2:2380";

    public TimeSpan? RoundTrip => TimeSpan.Zero;

    /// <summary>The Hello and Accept frames of member 2.</summary>
    public static byte[][] Handshake()
    {
        PeerBuffer hello = new(), accept = new();
        OptionsOf(Other, NodeState.Member).HelloTo(Self.Id).Write(hello);
        Promises.WriteAccept(accept, []);
        return [hello.Written.ToArray(), accept.Written.ToArray()];
    }

    /// <summary>
    /// Delivers bytes to the <c>PeerHub</c> under test in two reads, and then advances time by one tick.
    /// </summary>
    public void Send(byte[] bytes)
    {
        foreach (var piece in bytes.Chunk((bytes.Length / 2) + 1).TakeWhile(_ => !IsClosed))
        {
            _unread.AddRange(piece);
            _unread.RemoveRange(0, _handler!.Received([.. _unread]));
        }

        _link.Tick();
    }

    /// <summary>Closes the connection. Returns whether the <c>PeerHub</c> accepted all the input.</summary>
    public bool Finish()
    {
        var isAccepted = _sink is { WasLinked: true, HasDropped: false } && !IsClosed && _unread.Count == 0;
        _handler!.Closed(refused: false, "end of input");
        _ = _hub.FindAway();
        _hub.Close();
        _logger.ThrowIfFailed();
        return isAccepted;
    }

    void IPeerTransport.Listen(Func<IPeerConnection, IPeerConnectionHandler?> accept) => _accept = accept;

    void IPeerTransport.Dial(string peerUrl, IPeerConnectionHandler handler) => _handler ??= handler;

    bool IPeerConnection.TrySend(ReadOnlySpan<byte> bytes) => CheckSent(bytes);

    bool IPeerConnection.TrySendRequest(ReadOnlySpan<byte> bytes) => CheckSent(bytes);

    void IPeerConnection.Close() => IsClosed = true;

    ulong IRandomSource.Next() => 0;

    private static PeerHubOptions OptionsOf(MemberInfo member, NodeState state) => new()
    {
        Self = member.Id,
        Name = member.Name,
        ClusterId = state == NodeState.Unconfigured ? 0u : 0xC1,
        DirectoryId = 0xD0 + member.Id.Value,
        AdvertisedPeerUrls = member.PeerUrls,
        AnswerToHttp = "HTTP"u8.ToArray(),
        State = () => state,
        Members = static () => [Self, Other],
    };

    // Checks that the PeerHub under test sent only valid frames. This includes handshake rejections, which may quote
    // text from the fuzzed Hello frame.
    private static bool CheckSent(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty && !bytes.SequenceEqual("HTTP"u8))
        {
            var fault = PeerFrame.Read(bytes, PeerFrame.HandshakeBytesMax, out var body, out var used);
            FindingException.ThrowUnless(fault is null && used > 0, $"The hub sent {fault ?? "a truncated frame"}.");
            FindingException.ThrowUnless(
                PeerFrame.KindOf(body) != PeerFrameKind.Refuse || HandshakeRejection.TryRead(body, out _),
                "The hub sent a malformed rejection.");
            bytes = bytes[used..];
        }

        return true;
    }
}

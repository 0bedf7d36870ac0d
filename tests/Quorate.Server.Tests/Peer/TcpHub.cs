using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Server.Tests.Peer;

/// <summary>
/// A <c>PeerHub</c> (one member's peer connections) over TCP with a real timer. Records its events in order.
/// </summary>
internal sealed class TcpHub : IPeerSink, IGroupSink, IRandomSource, IAsyncDisposable
{
    private readonly TcpPeerTransport _transport = TcpParts.Bind();
    private readonly Lock _ticking = new();
    private readonly ITimer _timer;
    private ulong _draws;

    public TcpHub(ulong id, UInt128 clusterId, ushort protocol = 1)
    {
        Hub = new PeerHub(
            new PeerHubOptions
            {
                Self = new NodeId(id),
                Name = $"n{id}",
                ClusterId = clusterId,
                DirectoryId = 0xD0 + id,
                ProtocolMin = protocol,
                ProtocolMax = protocol,
            },
            _transport, this, Log.CreateLogger(), Metrics);
        Link = Hub.LinkOf(GroupId.First);
        Hub.Open(GroupId.First, this);
        Hub.Listen(this);
        Info = new MemberInfo(new NodeId(id), $"n{id}", [TcpParts.UrlOf(_transport)]);
        _timer = TimeProvider.System.CreateTimer(
            static hub => ((TcpHub)hub!).Tick(), this, TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(5));
    }

    public PeerHub Hub { get; }

    public GroupLink Link { get; }

    public PeerMetrics Metrics { get; } = new(meterFactory: null);

    public MemberInfo Info { get; }

    public TcpPeerTransport Transport => _transport;

    public ConcurrentQueue<string> News { get; } = new();

    public TestLog Log { get; } = new(LogLevel.Trace);

    public ConcurrentQueue<PeerMessage> Messages { get; } = new();

    /// <summary>Stops the ticks, so that no connection times out however slow the machine is.</summary>
    public ValueTask StopClockAsync() => _timer.DisposeAsync();

    public ulong Next() => _draws++;

    public bool TryPostFrame(NodeId from, ReadOnlySpan<byte> body)
    {
        Assert.True(PeerCodec.TryDecode(body.ToArray(), out var message));
        Messages.Enqueue(message);
        return true;
    }

    public void LinkUp(NodeId peer, PeerHello hello) => News.Enqueue($"{peer} up");

    public void LinkDown(NodeId peer, bool refused) => News.Enqueue(refused ? $"{peer} refused" : $"{peer} down");

    public void SnapshotChunk(NodeId from, in SnapshotChunk chunk) => News.Enqueue($"{from} chunk");

    public void SnapshotAck(NodeId from, in SnapshotAck ack) => News.Enqueue($"{from} ack");

    public void InquiryEnded(ulong token, in InquiryResult result) =>
        News.Enqueue($"inquiry {token}: {result.Found?.Name ?? result.Why}");

    public void Invited(Invitation invitation) => News.Enqueue($"invited as {invitation}");

    public void ToldRemoved() => News.Enqueue("told removed");

    public void WentBack(NodeId peer) => News.Enqueue($"{peer} went back");

    public void ToldWentBack() => News.Enqueue("told that it went back");

    public void ChangeRequested(NodeId from, ChangeRequest request) => News.Enqueue($"{from} asks");

    public void ChangeAnswered(NodeId from, ChangeAnswer answer) => News.Enqueue($"{from} answers");

    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        Hub.Close();
        await _transport.DisposeAsync();
    }

    // Timer callbacks can overlap, so the lock ensures that only one thread at a time calls PeerHub.Tick.
    private void Tick()
    {
        lock (_ticking)
        {
            Hub.Tick();
        }
    }
}

using Microsoft.Extensions.Logging;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Peer;

/// <summary>
/// A test member with a <c>PeerHub</c>, which manages its peer connections. It records connection events, received
/// frames and log messages.
/// </summary>
internal sealed class HubMember : IPeerSink, IGroupSink
{
    private readonly TestLog _log = new(LogLevel.Trace);

    public HubMember(
        MemoryNetwork network, ulong id, Func<PeerHubOptions, PeerHubOptions>? change = null, string? url = null)
    {
        var options = new PeerHubOptions
        {
            Self = new NodeId(id),
            Name = $"n{id}",
            ClusterId = 0xC1,
            DirectoryId = 0xD0 + id,
            AdvertisedPeerUrls = [UrlOf(id)],
        };
        Url = url ?? UrlOf(id);
        Info = new MemberInfo(new NodeId(id), $"n{id}", [Url]);
        Hub = new PeerHub(
            change?.Invoke(options) ?? options, network.TransportOf(Url), new TestRandom(id), _log.CreateLogger(),
            Metrics);
        Link = Hub.LinkOf(GroupId.First);
        Hub.Open(GroupId.First, this);
        Hub.Listen(this);
    }

    public PeerHub Hub { get; }

    /// <summary>Sends this member's messages to the peers in its Raft group.</summary>
    public GroupLink Link { get; }

    public PeerMetrics Metrics { get; } = new(meterFactory: null);

    public string Url { get; }

    public MemberInfo Info { get; }

    public List<string> News { get; } = [];

    /// <summary>The log messages of every level, each after its event id.</summary>
    public IReadOnlyList<string> Lines => [.. _log.Records.Select(static record => $"{record.Id.Id} {record.Message}")];

    public List<PeerMessage> Messages { get; } = [];

    public List<string> Snapshots { get; } = [];

    public bool IsInboxFull { get; set; }

    public static string UrlOf(ulong id) => $"http://n{id}:2380";

    public bool TryPostFrame(NodeId from, ReadOnlySpan<byte> body)
    {
        if (IsInboxFull)
        {
            return false;
        }

        Assert.True(PeerCodec.TryDecode(body.ToArray(), out var message));
        Messages.Add(message);
        return true;
    }

    public void LinkUp(NodeId peer, PeerHello hello) => News.Add($"{peer} up");

    public void LinkDown(NodeId peer, bool refused) => News.Add(refused ? $"{peer} refused" : $"{peer} down");

    public void SnapshotChunk(NodeId from, in SnapshotChunk chunk) =>
        Snapshots.Add($"{from} {chunk.Transfer} {chunk.Offset}+{chunk.Data.Length}/{chunk.Total}");

    public void SnapshotAck(NodeId from, in SnapshotAck ack) => Snapshots.Add($"{from} {ack}");

    public void InquiryEnded(ulong token, in InquiryResult result) =>
        News.Add($"inquiry {token}: {result.Found?.Name ?? result.Why}");

    public void Invited(Invitation invitation) => News.Add($"invited as {invitation}");

    public void ToldRemoved() => News.Add("told removed");

    public void WentBack(NodeId peer) => News.Add($"{peer} went back");

    public void ToldWentBack() => News.Add("told that it went back");

    public void ChangeRequested(NodeId from, ChangeRequest request) => News.Add($"{from} asks for {request.Change}");

    public void ChangeAnswered(NodeId from, ChangeAnswer answer) => News.Add($"{from} answers {answer.Verdict}");
}

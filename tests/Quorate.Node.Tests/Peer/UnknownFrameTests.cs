using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Peer;

/// <summary>An older member rejects an unknown frame from a newer member without closing the connection.</summary>
public sealed class UnknownFrameTests
{
    private readonly MemoryNetwork _network = new();

    [Theory]
    [InlineData(99, 0, "kind 99, UnknownKind")]
    [InlineData(24, 7, "group 7, UnknownGroup")]
    public void Frame_of_an_unknown_kind_or_group_is_rejected_without_closing_the_connection(
        byte kind, uint group, string words)
    {
        var (one, two) = Linked();
        var connection = _network.Connections.Single(pair => pair.Dialer.Remote == two.Url);

        connection.Dialer.TrySend(Frame(kind, group));
        connection.Dialer.TrySend(Frame(kind, group));
        _network.Run();
        one.Link.SendNow(new Message.CommitNews(one.Info.Id, two.Info.Id, new Term(1), new LogIndex(5)));
        _network.Run();

        var why = kind == 99 ? FrameRefused.UnknownKind : FrameRefused.UnknownGroup;
        Assert.Equal((2, 2), (two.Metrics.FramesRefused(why), one.Metrics.FramesRefusedByPeers(why)));
        Assert.Equal((2, 2), (Refused(two), RefusedByPeers(one)));
        Assert.Single(one.Lines, line => line.Contains(words, StringComparison.Ordinal));
        Assert.Single(two.Messages);
        Assert.True(one.Hub.IsUp(two.Info.Id) && two.Hub.IsUp(one.Info.Id));
        Assert.Equal((0, 0), (one.Metrics.Garbage, two.Metrics.Garbage));
    }

    [Fact]
    public void Frame_for_an_unknown_raft_group_is_rejected_and_the_connection_stays_open()
    {
        var (one, two) = Linked();
        var connection = _network.Connections.Single(pair => pair.Dialer.Remote == two.Url);

        connection.Dialer.TrySend(Frame(24, group: 7, [1, 2, 3]));
        _network.Run();

        Assert.Equal(1, two.Metrics.FramesRefused(FrameRefused.UnknownGroup));
        Assert.True(one.Hub.IsUp(two.Info.Id) && two.Hub.IsUp(one.Info.Id));
    }

    [Fact]
    public void Rejection_frame_does_not_trigger_another_rejection()
    {
        var (one, two) = Linked();
        var connection = _network.Connections.Single(pair => pair.Dialer.Remote == two.Url);

        connection.Dialer.TrySend(Frame((byte)PeerFrameKind.FrameRefused, group: 7, [99, 1, 0, 0, 0, 0]));
        _network.Run();

        Assert.Equal((0, 1), (Refused(two), RefusedByPeers(two)));
        Assert.Equal(0, RefusedByPeers(one));
    }

    [Fact]
    public void Unknown_frame_kind_during_the_handshake_closes_the_connection()
    {
        var one = new HubMember(_network, 1);
        var dialer = new Stranger();
        _network.TransportOf("http://stranger:1").Dial(one.Url, dialer);
        _network.Run();

        dialer.Connection!.TrySend(Frame(99, group: 0));
        _network.Run();

        Assert.True(dialer.IsClosed);
        Assert.Equal(1, one.Metrics.Garbage);
    }

    [Fact]
    public void Raft_groups_that_share_a_connection_receive_only_their_own_frames()
    {
        var (one, two) = Linked();
        var (first, second) = (new HubMember(_network, 8), new HubMember(_network, 9));
        one.Hub.Open(new GroupId(7), first);
        two.Hub.Open(new GroupId(7), second);

        one.Hub.LinkOf(new GroupId(7)).SendNow(
            new Message.CommitNews(one.Info.Id, two.Info.Id, new Term(1), new LogIndex(5)));
        one.Link.Send(new Message.CommitNews(one.Info.Id, two.Info.Id, new Term(2), new LogIndex(6)));
        one.Hub.LinkOf(new GroupId(7)).Send(
            new Message.CommitNews(one.Info.Id, two.Info.Id, new Term(1), new LogIndex(7)));
        one.Link.FlushTurn();
        _network.Run();

        Assert.Equal([5UL, 7UL], Commits(second));
        Assert.Equal([6UL], Commits(two));
        Assert.Equal(0, Refused(two));
    }

    private static long Refused(HubMember member) => Enum.GetValues<FrameRefused>().Sum(member.Metrics.FramesRefused);

    private static long RefusedByPeers(HubMember member) =>
        Enum.GetValues<FrameRefused>().Sum(member.Metrics.FramesRefusedByPeers);

    private static IEnumerable<ulong> Commits(HubMember member) =>
        member.Messages.Select(message => ((Message.CommitNews)message.Message).Commit.Value);

    private static byte[] Frame(byte kind, uint group, params byte[] rest)
    {
        var buffer = new PeerBuffer { Group = new GroupId(group) };
        var start = PeerFrame.Begin(buffer, (PeerFrameKind)kind);
        if (rest.Length == 0)
        {
            buffer.U64(1);
            buffer.U64(2);
            buffer.U64(1);
            buffer.U64(5);
        }

        buffer.Bytes(rest);
        Assert.True(PeerFrame.End(buffer, start));
        return buffer.Written.ToArray();
    }

    private (HubMember One, HubMember Two) Linked()
    {
        var (one, two) = (new HubMember(_network, 1), new HubMember(_network, 2));
        one.Link.SetPeers([two.Info]);
        _network.Tick(5, one, two);
        Assert.True(one.Hub.IsUp(two.Info.Id));
        return (one, two);
    }

    private sealed class Stranger : IPeerConnectionHandler
    {
        public IPeerConnection? Connection { get; private set; }

        public bool IsClosed { get; private set; }

        public void Connected(IPeerConnection connection) => Connection = connection;

        public int Received(ReadOnlySpan<byte> bytes) => bytes.Length;

        public void Closed(bool refused, string why) => IsClosed = true;
    }
}

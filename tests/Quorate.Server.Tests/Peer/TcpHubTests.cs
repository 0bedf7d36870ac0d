using System.Net.Sockets;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Peer;

[Trait("Tier", "Extended")]
public sealed class TcpHubTests
{
    private static readonly UInt128 Cluster = 0xC1;

    [Fact]
    public async Task Two_members_connect_exchange_messages_and_detect_a_disconnect()
    {
        await using var one = new TcpHub(1, Cluster);
        var two = new TcpHub(2, Cluster);
        await MeetAsync(one, two);

        Assert.True(two.Link.SendNow(new Message.CommitNews(
            new NodeId(2), new NodeId(1), new Term(3), new LogIndex(4))));
        await Wait.UntilAsync(() => !one.Messages.IsEmpty);
        await two.DisposeAsync();
        await Wait.UntilAsync(() => one.News.Count == 3);

        Assert.Equal(["n2 up", "n2 down", "n2 refused"], one.News);
    }

    [Fact]
    public async Task Append_messages_up_to_the_maximum_request_size_are_delivered()
    {
        await using var one = new TcpHub(1, Cluster);
        await using var two = new TcpHub(2, Cluster);
        await MeetAsync(one, two);
        await one.StopClockAsync();
        await two.StopClockAsync();

        Assert.True(Append(one, payloadBytes: 1536 * 1024));
        Assert.False(Append(one, payloadBytes: 65 * 1024 * 1024));
        Assert.True(Append(one, payloadBytes: ClientLimits.RequestBytesUpperLimit));
        one.Link.FlushTurn();

        await Wait.UntilAsync(() => two.Messages.Count == 2);
        Assert.Equal(1536 * 1024, EntryPayload(two.Messages.First()));
        Assert.Equal(1, one.Metrics.DropsOut);
    }

    [Theory]
    [InlineData(0xC2, 1, RefusedBecause.ForeignCluster)]
    [InlineData(0xC1, 2, RefusedBecause.NewerProtocol)]
    public async Task Peer_with_another_cluster_id_or_protocol_version_is_rejected(
        int cluster, ushort protocol, RefusedBecause because)
    {
        await using var one = new TcpHub(1, Cluster);
        await using var two = new TcpHub(2, (UInt128)cluster, protocol);

        two.Link.SetPeers([one.Info]);
        await Wait.UntilAsync(() => one.Metrics.Refusals(because) >= 3 && two.Metrics.Refusals(because) >= 3);

        Assert.Empty(one.News);
        Assert.Empty(two.News);
        Assert.Single(one.Log.Records, static record => record.Id == 1203);
        Assert.Single(two.Log.Records, static record => record.Id == 1204);
    }

    [Fact]
    public async Task Member_that_dials_itself_is_refused()
    {
        await using var one = new TcpHub(1, Cluster);

        one.Link.SetPeers([new MemberInfo(new NodeId(2), "n2", one.Info.PeerUrls)]);
        await Wait.UntilAsync(() => one.Metrics.Refusals(RefusedBecause.SelfSent) >= 2);

        Assert.Empty(one.News);
    }

    [Fact]
    public async Task Random_bytes_on_the_port_end_their_connection_and_no_other()
    {
        await using var one = new TcpHub(1, Cluster);
        await using var two = new TcpHub(2, Cluster);
        await MeetAsync(one, two);
        var random = new Random(17);
        for (var round = 0; round < 20; round++)
        {
            using var socket = await TcpParts.ConnectAsync(one.Transport);
            var bytes = new byte[8 + random.Next(4000)];
            random.NextBytes(bytes);
            bytes[3] = 0xFF;
            await socket.SendAsync(bytes, SocketFlags.None);
            await TcpParts.WhenEndedAsync(socket);
        }

        Assert.True(one.Link.SendNow(new Message.CommitNews(
            new NodeId(1), new NodeId(2), new Term(3), new LogIndex(4))));
        await Wait.UntilAsync(() => !two.Messages.IsEmpty);

        Assert.Equal(20, one.Metrics.Garbage);
        Assert.Contains(one.Log.Records, static record => record.Id == 1205 && record.Message.Contains("127.0.0.1"));
        Assert.Equal(["n2 up"], one.News);
    }

    [Fact]
    public async Task Silent_connection_is_closed()
    {
        await using var one = new TcpHub(1, Cluster);
        using var socket = await TcpParts.ConnectAsync(one.Transport);

        await TcpParts.WhenEndedAsync(socket);

        Assert.Empty(one.News);
    }

    private static async Task MeetAsync(TcpHub one, TcpHub two)
    {
        one.Link.SetPeers([one.Info, two.Info]);
        two.Link.SetPeers([one.Info, two.Info]);
        await Wait.UntilAsync(() => one.Hub.IsUp(new NodeId(2)) && two.Hub.IsUp(new NodeId(1)));
    }

    private static bool Append(TcpHub from, int payloadBytes)
    {
        var id = new EntryId(new Term(1), new LogIndex(1));
        var header = new EntryHeader(id, EntryKind.Command, ProposalId.None, EntryRecord.SizeOf(payloadBytes));
        var record = new byte[header.Length];
        EntryRecord.Write(record, GroupId.First, header, new byte[payloadBytes]);
        return from.Link.SendAppend(
            new AppendToSend(new NodeId(2), new Term(1), EntryId.Zero, id, LogIndex.Zero), [record]);
    }

    private static int EntryPayload(PeerMessage message) =>
        Assert.IsType<Message.AppendRequest>(message.Message).Entries[0].Length - EntryRecord.Overhead;
}

using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using static Quorate.Server.Tests.Grpc.Http2Wire;

namespace Quorate.Server.Tests.Grpc;

/// <summary>The LeaseKeepAlive stream, which the I/O threads serve directly, bypassing Grpc.AspNetCore.</summary>
public sealed class KeepAliveStreamTests(GrpcNode node) : IClassFixture<GrpcNode>
{
    private const string KeepAlive = "/etcdserverpb.Lease/LeaseKeepAlive";

    [Fact]
    [Trait("Tier", "System")]
    public async Task Renewals_on_one_stream_are_batched_into_log_entries_and_get_responses_in_order()
    {
        // Together, these requests are far larger than the flow-control window of a stream.
        const int Renewals = 30_000;
        var id = (await node.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 1000 })).ID;
        var before = await RaftIndexAsync();
        using var call = node.Lease.LeaseKeepAlive();
        call.RequestStream.WriteOptions = new WriteOptions(WriteFlags.BufferHint);

        var responses = call.ResponseStream.ReadAllAsync().Select(static each => (each.ID, each.TTL)).ToListAsync();
        for (var i = 0; i < Renewals; i++)
        {
            await call.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = i % 7 == 0 ? i : id });
        }

        await call.RequestStream.CompleteAsync();

        Assert.Equal(
            Enumerable.Range(0, Renewals).Select(i => i % 7 == 0 ? (i, 0L) : (id, 1000L)), await responses);
        Assert.InRange(await RaftIndexAsync() - before, 1UL, Renewals / 2UL);
    }

    [Fact]
    public async Task Request_may_arrive_byte_by_byte()
    {
        using var wire = await ConnectAsync(node.Node.ClientUrl);
        await wire.SendAsync(Frame(Headers, EndHeaders, 1, HeadersOf(KeepAlive)));

        foreach (var next in Message(new LeaseKeepAliveRequest { ID = 4711 }.ToByteArray()))
        {
            await wire.SendAsync(Frame(Data, 0, 1, [next]));
        }

        Assert.Equal(4711, LeaseKeepAliveResponse.Parser.ParseFrom((await wire.NextAsync(Data)).Payload[5..]).ID);
        await wire.SendAsync(Frame(Data, EndStream, 1, []));
        Assert.Equal((int)StatusCode.OK, await wire.StatusOfAsync(1));
    }

    [Theory]
    [InlineData("000000000208", StatusCode.Internal)]
    [InlineData("0000000001ff", StatusCode.Internal)]
    [InlineData("0100000000", StatusCode.Internal)]
    [InlineData("00ffffffff", StatusCode.ResourceExhausted)]
    public async Task Malformed_renewal_message_ends_the_stream_with_an_error_status(string hex, StatusCode expected)
    {
        using var wire = await ConnectAsync(node.Node.ClientUrl);
        await wire.SendAsync(Frame(Headers, EndHeaders, 1, HeadersOf(KeepAlive)), Frame(Data, 0, 1, Message([])));
        await wire.NextAsync(Data);

        await wire.SendAsync(Frame(Data, EndStream, 1, Convert.FromHexString(hex)));

        Assert.Equal((int)expected, await wire.StatusOfAsync(1));
    }

    [Fact]
    public async Task Idle_stream_ends_at_its_deadline()
    {
        using var wire = await ConnectAsync(node.Node.ClientUrl);

        await wire.SendAsync(Frame(Headers, EndHeaders, 1, HeadersOf(KeepAlive, ("grpc-timeout", "50m"))));

        Assert.Equal((int)StatusCode.DeadlineExceeded, await wire.StatusOfAsync(1));
    }

    private async Task<ulong> RaftIndexAsync() =>
        (await new Maintenance.MaintenanceClient(node.Channel).StatusAsync(new StatusRequest())).RaftIndex;
}

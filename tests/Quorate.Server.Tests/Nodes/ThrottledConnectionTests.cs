using Google.Protobuf;
using Quorate.Protocol;
using Quorate.Server.Services;
using Quorate.Server.Tests.Grpc;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Nodes;

/// <summary>One connection sends more puts than its share of the memory budget, while the throttle is closed.</summary>
public sealed class ThrottledConnectionTests : IAsyncLifetime
{
    private const long LimitBytes = 128 << 20, ClosingBytes = 1L << 40;

    // Once the throttle opens, it lets this much run at a time, which is far less than the connection's share.
    private const long OpenBytes = 256 << 10;

    private readonly ShiftedClock _clock = new() { IsPaused = true };
    private readonly RunningNode _node = new()
    {
        InMemory = true,
        MemoryLimitBytes = LimitBytes,
        Limits = new() { MemoryBudgetBytes = MemoryBudget.MinBytes },
        RequestTimeout = TimeSpan.FromMinutes(2),
    };

    private MemoryBudget Budget => _node.Server.Services.Memory;

    private WriteThrottle Throttle => _node.Server.Services.Puts;

    public async Task InitializeAsync()
    {
        _node.Clock = _clock;
        await _node.StartAsync();
        await _node.Server.Ready;
        var plan = new Node.MemoryPlan(_node.MemberOptions, LimitBytes);
        Assert.True(Throttle.TryEnter(plan.InFlightBytes - OpenBytes));
        Assert.True(Throttle.TryEnter(ClosingBytes));
    }

    public async Task DisposeAsync() => await _node.DisposeAsync();

    // The first size exceeds the share for bodies, and the second that for calls.
    [Theory]
    [InlineData(16_000, 450)]
    [InlineData(500, 3000)]
    public async Task Puts_beyond_the_share_stay_unread_until_earlier_ones_finish(int valueBytes, int count)
    {
        using var wire = await Http2Wire.ConnectAsync(_node.ClientUrl);
        var sending = SendAsync(wire, valueBytes, count);
        await Wait.UntilAsync(() => Budget.Waiting > 0 || Budget.Rejections > 0);
        Assert.InRange(Budget.Used, Budget.Limit / 5, Budget.DataLimit / 2 * 11 / 10);

        Throttle.Exit(ClosingBytes);

        for (var i = 0; i < count; i++)
        {
            Assert.Equal(0, await wire.StatusOfAsync(stream: null));
        }

        await sending;
    }

    [Fact]
    public async Task A_connection_that_waited_in_vain_is_read_again_and_its_excess_puts_are_rejected()
    {
        using var wire = await Http2Wire.ConnectAsync(_node.ClientUrl);
        var sending = SendAsync(wire, valueBytes: 16_000, count: 450);
        await Wait.UntilAsync(() => Budget.Waiting > 0 || Budget.Rejections > 0);
        Assert.Equal(0, Budget.Rejections);

        _clock.AdvanceTimestamp(MemoryReservation.MaxWait);

        Assert.Equal((int)global::Grpc.Core.StatusCode.ResourceExhausted, await wire.StatusOfAsync(stream: null));
        await sending;
        Assert.NotEmpty(await wire.SettleAsync());
        Assert.True(Throttle.IsDraining);
    }

    // Both copies of all bodies would exceed the share. Only reading can finish them, so a pause would not help.
    [Fact]
    public async Task Interleaved_puts_fit_if_one_copy_of_their_bodies_does()
    {
        const int Count = 176, FrameBytes = 16 << 10;
        using var wire = await Http2Wire.ConnectAsync(_node.ClientUrl);
        var put = new PutRequest { Key = Bytes("k"), Value = ByteString.CopyFrom(new byte[64_000]) };
        var streams = Enumerable.Range(0, Count).Select(static i => (2 * i) + 1).ToArray();
        await SendToEachAsync(Http2Wire.Headers, Http2Wire.EndHeaders, Http2Wire.HeadersOf("/etcdserverpb.KV/Put"));
        foreach (var part in Http2Wire.Message(put.ToByteArray()).Chunk(FrameBytes))
        {
            await SendToEachAsync(Http2Wire.Data, 0, part);
        }

        await SendToEachAsync(Http2Wire.Data, Http2Wire.EndStream, []);
        await Wait.UntilAsync(() => Budget.Waiting > 0 || Budget.Rejections > 0);
        Assert.InRange(Budget.Used, Budget.Limit / 4, Budget.DataLimit);
        Throttle.Exit(ClosingBytes);

        for (var i = 0; i < Count; i++)
        {
            Assert.Equal(0, await wire.StatusOfAsync(stream: null));
        }

        Task SendToEachAsync(byte type, byte flags, byte[] payload) =>
            wire.SendAsync([.. streams.Select(stream => Http2Wire.Frame(type, flags, stream, payload))]);
    }

    private static Task SendAsync(Http2Wire wire, int valueBytes, int count)
    {
        var put = new PutRequest { Key = Bytes("k"), Value = ByteString.CopyFrom(new byte[valueBytes]) };
        return wire.CallAsync("/etcdserverpb.KV/Put", put.ToByteArray(), count);
    }
}

using System.Buffers.Binary;

namespace Quorate.Load.Tests;

/// <summary>
/// Tests the HTTP/2 frames that the load generator sends to renew leases over long-lived streams. No server runs.
/// </summary>
public sealed class KeepAliveStreamTests
{
    private const byte Data = 0, Headers = 1, Reset = 3, Settings = 4, WindowUpdate = 8;
    private const byte EndStream = 1, EndHeaders = 4, Acknowledged = 1;

    // Lease 1 with a TTL of 60 s.
    private static readonly byte[] Response = [0, 0, 0, 0, 4, 0x10, 1, 0x18, 60];
    private static readonly LoadOptions Options = new()
    {
        Endpoints = ["127.0.0.1:1"],
        IsGrpc = true,
        KeepsStreamsOpen = true,
        Mix = MixOf("renew=100"),
    };

    private readonly GrpcWire _wire = new(Options.Endpoints[0], Options, []);

    [Fact]
    public void A_stream_is_reused_once_its_response_is_complete()
    {
        Assert.Equal([new(Headers, EndHeaders, 1), new(Data, 0, 1)], Renew());
        Assert.Equal([new(Headers, EndHeaders, 3), new(Data, 0, 3)], Renew());

        for (var cut = 0; cut < Response.Length; cut++)
        {
            Assert.Equal(AnswerKind.None, Receive(Data, 0, 1, Response[..cut]));
            Assert.Equal(AnswerKind.Done, Receive(Data, 0, 1, Response[cut..]));
            Assert.Equal([new(Data, 0, 1)], Renew());
        }
    }

    [Fact]
    public void A_lease_renewal_waits_for_the_flow_control_window_of_its_own_stream()
    {
        // The initial window fits exactly one request.
        Receive(Settings, 0, 0, [0, 4, 0, 0, 0, 7]);
        Assert.Equal([new(Settings, Acknowledged, 0)], Sent());
        Renew();
        Renew();
        Receive(Data, 0, 1, Response);

        Assert.Empty(Renew());
        Receive(WindowUpdate, 0, 3, [0, 0, 0, 7]);
        Assert.Empty(Sent());
        Receive(WindowUpdate, 0, 1, [0, 0, 0, 7]);
        Assert.Equal([new(Data, 0, 1)], Sent());
    }

    [Theory]
    [InlineData(Headers, false)]
    [InlineData(Headers, true)]
    [InlineData(Reset, false)]
    [InlineData(Reset, true)]
    public void A_stream_that_the_server_closes_is_replaced(byte type, bool isIdle)
    {
        Renew();
        if (isIdle)
        {
            Receive(Data, 0, 1, Response);
        }

        var outcome = type == Reset
            ? Receive(Reset, 0, 1, [0, 0, 0, 8])
            : Receive(Headers, EndHeaders | EndStream, 1, [0, 11, .. "grpc-status"u8, 2, .. "14"u8]);

        Assert.Equal(isIdle ? AnswerKind.None : AnswerKind.Unknown, outcome);
        Assert.Equal(type == Headers, Sent().Contains(new(Reset, 0, 1)));
        Assert.Equal([new(Headers, EndHeaders, 3), new(Data, 0, 3)], Renew());
    }

    [Fact]
    public void Option_to_keep_streams_open_is_rejected_unless_every_operation_is_a_lease_renewal()
    {
        Assert.Empty(Options.Validate());
        Assert.Single((Options with { Mix = MixOf("renew=50,put=50") }).Validate());
    }

    private static Mix MixOf(string text) => Mix.TryParse(text, out var mix) ? mix : throw new ArgumentException(text);

    private List<Frame> Renew()
    {
        _wire.Clear();
        _wire.Write(new Operation(OperationKind.Renew, Key: 0), now: 0);
        return Sent();
    }

    private AnswerKind Receive(byte type, byte flags, byte stream, byte[] payload)
    {
        _wire.Clear();
        byte[] frame = [0, 0, (byte)payload.Length, type, flags, 0, 0, 0, stream, .. payload];
        Assert.True(_wire.TryRead(frame, out _, out var answer));
        return answer.Kind;
    }

    private List<Frame> Sent()
    {
        List<Frame> frames = [];
        var rest = _wire.Written.Span;
        while (!rest.IsEmpty)
        {
            frames.Add(new Frame(rest[3], rest[4], BinaryPrimitives.ReadInt32BigEndian(rest[5..])));
            rest = rest[(9 + (BinaryPrimitives.ReadInt32BigEndian(rest) >>> 8))..];
        }

        return frames;
    }

    private sealed record Frame(byte Type, byte Flags, int Stream);
}

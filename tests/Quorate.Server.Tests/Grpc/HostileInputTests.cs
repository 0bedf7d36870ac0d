using System.IO.Compression;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Server.Services;
using Quorate.Server.Tests.ColdReads;
using Quorate.Server.Tests.Nodes;
using static Quorate.Server.Tests.Grpc.GrpcNode;
using static Quorate.Server.Tests.Grpc.Http2Wire;

namespace Quorate.Server.Tests.Grpc;

/// <summary>
/// Malformed and abusive input gets an error status or a closed connection, and affects no other client.
/// </summary>
public sealed class HostileInputTests(GrpcNode node) : IClassFixture<GrpcNode>
{
    private const string Put = "/etcdserverpb.KV/Put";
    private const string Range = "/etcdserverpb.KV/Range";
    private const int UnreadCalls = (int)(SendBacklog.BytesMax >> 20) + 20;

    private static readonly byte[] Small = new PutRequest { Key = Bytes("hostile"), Value = Bytes("1") }.ToByteArray();

    public static TheoryData<string, byte[], string?, StatusCode> Messages => new()
    {
        { "none", [], null, StatusCode.Internal },
        { "a part of the length", [0, 0, 0], null, StatusCode.Internal },
        { "less than its length says", [0, 0, 0, 0, 100, 1, 2, 3], null, StatusCode.Internal },
        { "more than its length says", [.. Message(Small), 1], null, StatusCode.Internal },
        { "a length of 2 GiB", [0, 0x7f, 0xff, 0xff, 0xff, 1], null, StatusCode.ResourceExhausted },
        { "a length of 4 GiB", [0, 0xff, 0xff, 0xff, 0xff, 1], null, StatusCode.Unknown },
        { "a flag that does not exist", [7, 0, 0, 0, 0], null, StatusCode.Unknown },
        { "no message of this service", Message([0xff, 0xff, 0xff]), null, StatusCode.Unknown },
        { "compressed, and not how", [1, .. Message(Small)[1..]], null, StatusCode.Internal },
        { "compressed in an unknown way", [1, .. Message(Small)[1..]], "snappy", StatusCode.Unimplemented },
        { "a bomb", Bomb(), "gzip", StatusCode.ResourceExhausted },
    };

    public static TheoryData<string> Reads => ["Txn", "RangeStream", "Watch", "HTTP API", "gateway"];

    [Theory]
    [MemberData(nameof(Messages))]
    public async Task Malformed_message_is_rejected(string what, byte[] sent, string? encoding, StatusCode expected)
    {
        using var wire = await ConnectAsync(node.Node.ClientUrl);
        var headers = encoding is null ? HeadersOf(Put) : HeadersOf(Put, ("grpc-encoding", encoding));

        await wire.SendAsync(Frame(Headers, EndHeaders, 1, headers), Frame(Data, EndStream, 1, sent));

        Assert.Equal((what, (int)expected), (what, await wire.StatusOfAsync(1)));

        // The connection is still usable.
        await wire.SendAsync(
            Frame(Headers, EndHeaders, 3, HeadersOf(Put)), Frame(Data, EndStream, 3, Message(Small)));
        Assert.Equal(0, await wire.StatusOfAsync(3));
    }

    [Fact]
    public async Task Endless_header_block_closes_the_connection()
    {
        using var wire = await ConnectAsync(node.Node.ClientUrl);
        await wire.SendAsync(Frame(Headers, 0, 1, HeadersOf(Put)));
        var more = Frame(Continuation, 0, 1, [.. Enumerable.Range(0, 100)
            .SelectMany(static at => Header($"x-{at}", new string('x', 100)))]);

        var sent = 0;
        try
        {
            for (; sent < 10_000; sent++)
            {
                await wire.SendAsync(more);
            }
        }
        catch (IOException)
        {
            // The server has already closed the connection.
        }

        Assert.InRange(sent, 0, 9_999);
        await AssertOthersAreServedAsync();
    }

    [Theory]
    [InlineData("\0\0\0\0\0\0\0\0\0\0\0\0")]
    [InlineData("\u0016\u0003\u0001\u0002\0\u0001\0\u0001\u00fc\u0003\u0003")]
    [InlineData("PRI * HTTP/2.0\r\n\r\nXX\r\n\r\n and more than a frame takes")]
    public async Task Invalid_http2_preface_closes_the_connection(string sent)
    {
        var url = new Uri(node.Node.ClientUrl);
        using var socket = new TcpClient(url.Host, url.Port);
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await socket.GetStream().WriteAsync(Encoding.Latin1.GetBytes(sent + "\r\n\r\n"), patience.Token);

        await ReadToEndAsync(socket, patience.Token);

        await AssertOthersAreServedAsync();
    }

    [Fact]
    public async Task Garbage_after_the_preface_closes_the_connection_with_a_protocol_error()
    {
        using var wire = await ConnectAsync(node.Node.ClientUrl);

        await wire.SendAsync(Frame(Data, 0, 1, new byte[100]));

        // Error code 1 is PROTOCOL_ERROR, because the DATA frame is for a stream that was never opened.
        Assert.Equal(1, await wire.ReadToEndAsync());
        await AssertOthersAreServedAsync();
    }

    [Fact]
    public async Task Client_that_disconnects_mid_request_leaks_nothing()
    {
        for (var i = 0; i < 50; i++)
        {
            using var wire = await ConnectAsync(node.Node.ClientUrl);
            await wire.SendAsync(Frame(Headers, EndHeaders, 1, HeadersOf(Put)), Frame(Data, 0, 1, [0, 0, 1, 0, 0, 1]));
            wire.Finish();
            await wire.ReadToEndAsync();
        }

        await AssertOthersAreServedAsync();
    }

    [Fact]
    public async Task Rapidly_reset_streams_do_not_block_other_clients()
    {
        const int Streams = 5_000;
        using var wire = await ConnectAsync(node.Node.ClientUrl);
        var message = Message(new RangeRequest { Key = Bytes("hostile") }.ToByteArray());
        var reading = wire.StatusOfAsync((2 * Streams) + 1);
        for (var i = 0; i < Streams; i++)
        {
            var stream = (2 * i) + 1;
            await wire.SendAsync(
                Frame(Headers, EndHeaders, stream, HeadersOf(Range)), Frame(Data, EndStream, stream, message),
                Frame(Reset, 0, stream, [0, 0, 0, 8]));
        }

        await AssertOthersAreServedAsync();
        await wire.SendAsync(
            Frame(Headers, EndHeaders, (2 * Streams) + 1, HeadersOf(Put)),
            Frame(Data, EndStream, (2 * Streams) + 1, Message(Small)));
        Assert.Equal(0, await reading);
    }

    [Fact]
    public async Task Client_that_stalls_mid_frame_does_not_block_other_clients()
    {
        byte[] call = [.. Frame(Headers, EndHeaders, 1, HeadersOf(Put)), .. Frame(Data, EndStream, 1, Message(Small))];
        using var slow = await ConnectAsync(node.Node.ClientUrl);
        using var cut = await ConnectAsync(node.Node.ClientUrl);
        await slow.SendAsync(call[..^3]);
        await cut.SendAsync(call[..^3]);
        await AssertOthersAreServedAsync();

        await slow.SendAsync(call[^3..]);
        cut.Finish();

        Assert.Equal(0, await slow.StatusOfAsync(1));
        Assert.NotEqual(0, await cut.StatusOfAsync(1));
    }

    [Fact]
    [Trait("Tier", "System")]
    public async Task Range_requests_wait_while_their_client_is_not_reading_and_complete_when_it_resumes()
    {
        using var wire = await AskWithoutReadingAsync(Range, new RangeRequest { Key = Bytes("unread") });
        await AssertOthersAreServedAsync();
        await AssertSmallRangePassesAsync(wire);

        await AssertAllComeOnceReadAsync(wire);
    }

    // Without backpressure, the node would build all responses at once, exceed its limit on unsent data, and have to
    // drop the last responses.
    [Theory]
    [MemberData(nameof(Reads))]
    [Trait("Tier", "System")]
    public async Task Every_read_api_applies_backpressure_to_a_client_that_stops_reading(string way)
    {
        var (headers, body) = RequestOf(way, await node.PutAsync("unread", new string('x', 1 << 20)));
        using var wire = await ConnectAsync(node.Node.ClientUrl, window: 0);

        await wire.RepeatAsync(headers, body, UnreadCalls);

        // Wait long enough that a node without backpressure would have built all the responses.
        await Task.Delay(TimeSpan.FromSeconds(1));
        await AssertOthersAreServedAsync();
        await AssertAllComeOnceReadAsync(wire);
    }

    [Theory]
    [MemberData(nameof(Reads))]
    [Trait("Tier", "Nightly")]
    public async Task Reads_waiting_for_a_slow_disk_get_backpressure_if_their_client_stalls(string way)
    {
        var disk = new SlowDisk();
        await using var slow = await GrpcNode.StartAsync(own => (own.Files, own.SnapshotCount) = (disk, 10));
        try
        {
            var (headers, body) = RequestOf(way, await slow.PutAsync("unread", new string('x', 1 << 20)));
            await Wait.UntilAsync(async () =>
            {
                await slow.Kv.DeleteRangeAsync(new() { Key = Bytes("absent") });
                using var view = slow.Node.Server.Member.OpenView();
                return view.Stats.UnflushedBytes == 0;
            });
            using var wire = await ConnectAsync(slow.Node.ClientUrl, window: 0);
            disk.Hold();

            await wire.RepeatAsync(headers, body, UnreadCalls);

            // The two delays give a node without backpressure time to fail the test. It would start every disk read
            // during the first delay, and finish them all during the second.
            await Wait.UntilAsync(() => disk.Blocked > 0);
            await Task.Delay(TimeSpan.FromSeconds(1));
            disk.Release();
            await Task.Delay(TimeSpan.FromSeconds(4));
            await AssertAllComeOnceReadAsync(wire);
        }
        finally
        {
            disk.Release();
        }
    }

    [Fact]
    public async Task Write_gets_a_non_retryable_stream_reset_if_its_client_has_too_many_unread_responses()
    {
        var read = new RequestOp { RequestRange = new RangeRequest { Key = Bytes("unread") } };
        var txn = new TxnRequest { Success = { read, new RequestOp { RequestPut = new() { Key = Bytes("w") } } } };
        await node.PutAsync("unread", new string('x', 1 << 20));
        using var wire = await ConnectAsync(node.Node.ClientUrl, window: 0);
        await wire.SettleAsync();

        var (calls, answer) = (0, (Type: Headers, Flags: EndHeaders, Stream: 0, Payload: Array.Empty<byte>()));
        for (; answer.Type == Headers && calls < UnreadCalls; calls++)
        {
            await wire.SendAsync(
                Frame(Headers, EndHeaders, (2 * calls) + 1, HeadersOf("/etcdserverpb.KV/Txn")),
                Frame(Data, EndStream, (2 * calls) + 1, Message(txn.ToByteArray())));
            answer = (await wire.ReadAsync())!.Value;
        }

        // The reset code must be ENHANCE_YOUR_CALM (0x0B), because REFUSED_STREAM would make a client repeat the write.
        Assert.Equal((Reset, "0000000B"), (answer.Type, Convert.ToHexString(answer.Payload)));
        Assert.InRange(calls, SendBacklog.BytesMax >> 20, UnreadCalls);
        await AssertOthersAreServedAsync();
    }

    [Fact]
    [Trait("Tier", "System")]
    public async Task Unfinished_requests_over_the_buffer_limit_are_reset_while_a_small_request_succeeds()
    {
        var piece = new byte[16 << 10];
        using var wire = await ConnectAsync(node.Node.ClientUrl);
        var stream = 1;
        var limit = Server.Transport.Http2.Http2Sender.HeldBytesMax;
        for (var sent = 0L; sent <= limit; sent += 4 * piece.Length, stream += 2)
        {
            var data = Frame(Data, 0, stream, piece);
            await wire.SendAsync(Frame(Headers, EndHeaders, stream, HeadersOf(Put)), data, data, data, data);
        }

        await AskAndReadAsync(wire, stream, new RangeRequest { Key = Bytes("small") });

        // HTTP/2 error code 11 is ENHANCE_YOUR_CALM.
        Assert.Equal([0, 0, 0, 11], (await wire.NextAsync(Reset)).Payload);
        Assert.Equal(0, await wire.StatusOfAsync(stream));
    }

    [Fact]
    public async Task Resetting_unread_responses_frees_their_memory()
    {
        var range = new RangeRequest { Key = Bytes("unread") };
        using var wire = await AskWithoutReadingAsync(Range, range);
        await AssertSmallRangePassesAsync(wire);

        await wire.SendAsync(
            [.. Enumerable.Range(0, UnreadCalls).Select(i => Frame(Reset, 0, (2 * i) + 1, [0, 0, 0, 8]))]);

        await AskAndReadAsync(wire, stream: 10_003, range);
        Assert.Equal(0, await wire.StatusOfAsync(10_003));
    }

    private static (byte[] Headers, byte[] Body) RequestOf(string way, long revision)
    {
        var range = new RangeRequest { Key = Bytes("unread") };
        var txn = new TxnRequest { Success = { new RequestOp { RequestRange = range } } };
        var watch = new WatchRequest { CreateRequest = new() { Key = range.Key, StartRevision = revision } };
        return way switch
        {
            "Txn" => (HeadersOf("/etcdserverpb.KV/Txn"), Message(txn.ToByteArray())),
            "RangeStream" => (HeadersOf("/etcdserverpb.KV/RangeStream"), Message(range.ToByteArray())),
            "Watch" => (HeadersOf("/etcdserverpb.Watch/Watch"), Message(watch.ToByteArray())),
            "HTTP API" => (PlainHeadersOf("GET", "/key/unread"), []),
            _ => (PlainHeadersOf("POST", "/v3/kv/range"), Encoding.UTF8.GetBytes(range.ToString())),
        };
    }

    private static async Task AssertAllComeOnceReadAsync(Http2Wire wire)
    {
        // SETTINGS_INITIAL_WINDOW_SIZE: 16 MiB.
        await wire.SendAsync(Frame(Settings, 0, 0, [0, 4, 1, 0, 0, 0]));
        var missing = Enumerable.Range(0, UnreadCalls).ToDictionary(static at => (2 * at) + 1, static _ => 1 << 20);
        while (missing.Count > 0 && await wire.ReadAsync() is { Type: not Reset } frame)
        {
            if (missing.Remove(frame.Stream, out var bytes) && bytes > frame.Payload.Length)
            {
                missing[frame.Stream] = bytes - frame.Payload.Length;
            }
        }

        Assert.Empty(missing);
    }

    // Asserts that a small range request completes while large responses are stalled. Flow control does not block
    // HEADERS frames, so counting them shows how many responses the server has built.
    private static async Task AssertSmallRangePassesAsync(Http2Wire wire)
    {
        const int Stream = 10_001, Crowd = (int)(SendBacklog.CrowdedBytes >> 20);
        var made = 0;
        while (await wire.ReadAsync() is { } frame
            && frame is not { Stream: Stream, Type: Headers, Flags: EndHeaders | EndStream })
        {
            if (frame.Type == Headers && ++made == Crowd)
            {
                await AskAndReadAsync(wire, Stream, new RangeRequest { Key = Bytes("small") });
            }
        }

        Assert.InRange(made, Crowd, UnreadCalls / 2);
    }

    private static Task AskAndReadAsync(Http2Wire wire, int stream, RangeRequest range) => wire.SendAsync(
        Frame(Headers, EndHeaders, stream, HeadersOf(Range)), Frame(WindowUpdate, 0, stream, [1, 0, 0, 0]),
        Frame(Data, EndStream, stream, Message(range.ToByteArray())));

    private async Task<Http2Wire> AskWithoutReadingAsync(string method, IMessage request)
    {
        await node.PutAsync("unread", new string('x', 1 << 20));
        var wire = await ConnectAsync(node.Node.ClientUrl, window: 0);
        await wire.CallAsync(method, request.ToByteArray(), UnreadCalls);
        return wire;
    }

    private static async Task ReadToEndAsync(TcpClient socket, CancellationToken cancellationToken)
    {
        var buffer = new byte[4096];
        try
        {
            while (await socket.GetStream().ReadAsync(buffer, cancellationToken) > 0)
            {
            }
        }
        catch (IOException)
        {
            // The connection was reset.
        }
    }

    // A decompression bomb.
    private static byte[] Bomb()
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.SmallestSize))
        {
            gzip.Write(new byte[3 << 20]);
        }

        return [1, .. Message(packed.ToArray())[1..]];
    }

    private async Task AssertOthersAreServedAsync() => Assert.True(await node.PutAsync("others", "1") > 1);
}

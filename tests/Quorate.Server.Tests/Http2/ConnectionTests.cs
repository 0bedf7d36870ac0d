using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Server.Api.Http;
using Quorate.Server.Services;
using Quorate.Server.Tests.Grpc;
using Quorate.Server.Transport.Http2;
using static Quorate.Server.Tests.Grpc.Http2Wire;

namespace Quorate.Server.Tests.Http2;

/// <summary>One connection on a socket, with test handlers and a manual clock.</summary>
public sealed class ConnectionTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Channel<HttpContext> _held = Channel.CreateUnbounded<HttpContext>();
    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ClientLimits _limits = new();
    private Http2Connection _connection = null!;
    private Task _serving = Task.CompletedTask;

    public ConnectionTests() => _listener.Start();

    public static TheoryData<string, byte[], int> Breaches => new()
    {
        { "a frame of 16 MiB", [0xff, 0xff, 0xff, Data, 0, 0, 0, 0, 1], 6 },
        { "a short ping", Frame(Ping, 0, 0, [1]), 6 },
        { "a stream of the server", Get(2, "/hold"), 1 },
        { "an older stream", [.. Get(3, "/hold"), .. Get(1, "/hold")], 5 },
        { "data behind the end", [.. Get(1, "/hold"), .. Frame(Data, 0, 1, [1])], 5 },
        { "more padding than frame", [.. Post(1, "/hold"), .. Frame(Data, 8, 1, [9, 0])], 1 },
        { "a continuation of nothing", Frame(Continuation, EndHeaders, 1, []), 1 },
        { "a ping within headers", [.. Frame(Headers, 0, 1, []), .. Frame(Ping, 0, 0, new byte[8])], 1 },
        { "headers that are none", Frame(Headers, EndHeaders, 1, [0x80]), 9 },
        { "a window that overflows", Frame(WindowUpdate, 0, 0, [0x7f, 0xff, 0xff, 0xff]), 3 },
        { "frames of one byte", Frame(Settings, 0, 0, [0, 5, 0, 0, 0, 1]), 1 },
    };

    private string Url => $"http://{_listener.LocalEndpoint}";

    [Theory]
    [MemberData(nameof(Breaches))]
    public async Task Protocol_violation_closes_the_connection_with_the_right_code(string what, byte[] sent, int code)
    {
        using var wire = await OpenAsync();

        await wire.SendAsync(sent);

        Assert.Equal((what, (int?)code), (what, await wire.ReadToEndAsync()));
    }

    [Theory]
    [InlineData("Upper", "a")]
    [InlineData("line", "a\r\nb")]
    [InlineData("connection", "close")]
    [InlineData(":path", "/again")]
    [InlineData("content-length", "1")]
    public async Task Malformed_request_ends_only_its_stream(string name, string value)
    {
        using var wire = await OpenAsync();

        await wire.SendAsync(Get(1, "/echo", Header(name, value)), Get(3, "/echo"));

        Assert.Equal((1, Http2Error.Protocol), await NextResetAsync(wire));
        Assert.Equal(3, (await wire.NextAsync(Headers)).Stream);
    }

    [Fact]
    public async Task Cancelled_write_of_the_grpc_library_leaves_the_stream_open_for_its_status()
    {
        using var wire = await OpenAsync();
        await wire.SendAsync(Get(1, "/hold"));
        var http = await NextHeldAsync();
        await http.Response.Body.WriteAsync(new byte[1]);
        await wire.NextAsync(Data);

        http.Features.GetRequiredFeature<IHttpResetFeature>().Reset((int)Http2Error.Cancel);

        Assert.DoesNotContain(Reset, await wire.SettleAsync());
        http.Response.AppendTrailer("grpc-status", "14");
        _release.SetResult();
        Assert.Equal(1, (await wire.NextAsync(Headers)).Stream);
    }

    [Fact]
    public async Task Grpc_library_can_reset_a_completed_response_that_the_client_does_not_read()
    {
        using var wire = await OpenAsync(window: 0);
        await wire.SendAsync(Get(1, "/hold"));
        var http = await NextHeldAsync();
        await http.Response.Body.WriteAsync(new byte[1]);
        await http.Response.CompleteAsync();

        http.Features.GetRequiredFeature<IHttpResetFeature>().Reset((int)Http2Error.Cancel);

        Assert.Equal((1, Http2Error.Cancel), await NextResetAsync(wire));
    }

    [Fact]
    public async Task Body_that_ends_with_its_stream_has_no_error_and_no_partial_message_after_a_reset()
    {
        using var wire = await OpenAsync();
        await wire.SendAsync(Post(1, "/hold"));
        var body = Assert.IsType<RequestPipe>((await NextHeldAsync()).Request.BodyReader);
        body.EndsWithStream = true;

        await wire.SendAsync(Frame(Data, 0, 1, Message([1, 2, 3]).AsSpan(..^1)), Frame(Reset, 0, 1, [0, 0, 0, 8]));
        await wire.SettleAsync();
        var read = await body.ReadAsync();

        Assert.Equal((true, 0), (read.IsCompleted, read.Buffer.Length));
    }

    [Fact]
    public async Task Identical_header_blocks_each_add_their_own_entry_to_the_hpack_table()
    {
        byte[] remembered = [0x40, .. Header("a", "1")[1..]];
        using var wire = await OpenAsync();

        await wire.SendAsync(Get(1, "/echo", remembered), Get(3, "/echo", remembered), Get(5, "/hold", 0xbe, 0xbf));

        Assert.Equal("1,1", (await NextHeldAsync()).Request.Headers["a"].ToString());
    }

    // Clients of etcd 3.4 send a full URL in the :authority header.
    [Fact]
    public async Task Authority_header_may_contain_a_full_url()
    {
        using var wire = await OpenAsync();

        await wire.SendAsync(Get(1, "/echo", Header(":authority", "http://127.0.0.1:2379")));

        Assert.Equal([0x20, 0x88], (await wire.NextAsync(Headers)).Payload);
    }

    [Fact]
    public async Task Padded_request_is_parsed_when_it_arrives_byte_by_byte()
    {
        using var wire = await OpenAsync();

        foreach (var one in Elaborate())
        {
            await wire.SendAsync([one]);
        }

        Assert.Equal([7, 8, 9], (await wire.NextAsync(Data)).Payload);
    }

    [Fact]
    public async Task Sending_respects_the_stream_window()
    {
        using var wire = await OpenAsync(window: 10);
        await wire.SendAsync(Get(1, "/bytes?100"));
        Assert.Equal(10, (await wire.NextAsync(Data)).Payload.Length);

        // SETTINGS shrinks the exhausted window from 0 to -6 bytes, so an update of 9 allows only 3 more.
        await wire.SendAsync(Frame(Settings, 0, 0, [0, 4, 0, 0, 0, 4]), Frame(WindowUpdate, 0, 1, [0, 0, 0, 9]));

        Assert.Equal(3, (await wire.NextAsync(Data)).Payload.Length);
    }

    [Fact]
    public async Task Sending_respects_the_connection_window()
    {
        using var wire = await OpenAsync(window: 1 << 20, takesAll: false);
        await wire.SendAsync(Get(1, "/bytes?100000"));
        var bytes = 0;
        while (bytes < 65_535)
        {
            bytes += (await wire.NextAsync(Data)).Payload.Length;
        }

        await wire.SendAsync(Frame(WindowUpdate, 0, 0, [0, 0, 0, 5]));

        Assert.Equal((65_535, 5), (bytes, (await wire.NextAsync(Data)).Payload.Length));
    }

    [Fact]
    public async Task Stream_that_exceeds_its_window_is_reset()
    {
        using var wire = await OpenAsync();

        await wire.SendAsync([Post(1, "/hold"), .. Enumerable.Repeat(Frame(Data, 0, 1, new byte[16 << 10]), 20)]);

        Assert.Equal((1, Http2Error.FlowControl), await NextResetAsync(wire));
        Assert.DoesNotContain(GoAway, await wire.SettleAsync());
    }

    [Fact]
    public async Task Many_interleaved_large_bodies_arrive_intact()
    {
        _serving = ServeAsync();
        using var http = new HttpClient
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };

        await Task.WhenAll(Enumerable.Range(0, 80).Select(async seed =>
        {
            var body = new byte[seed == 0 ? 5 << 20 : seed * 8192];
            new Random(seed).NextBytes(body);
            using var answer = await http.PostAsync($"{Url}/echo", new ByteArrayContent(body));
            Assert.Equal(body, await answer.Content.ReadAsByteArrayAsync());
        }));
    }

    [Fact]
    public async Task Reset_streams_count_toward_the_stream_limit_until_their_handlers_return()
    {
        _limits = new ClientLimits { ConcurrentStreams = 100 };
        using var wire = await OpenAsync();
        for (var stream = 1; stream < 200; stream += 2)
        {
            await wire.SendAsync(Get(stream, "/hold"));
            var gone = (await NextHeldAsync()).RequestAborted;
            await wire.SendAsync(Frame(Reset, 0, stream, [0, 0, 0, 8]));
            await Assert.ThrowsAsync<TaskCanceledException>(() => Task.Delay(Patience, gone));
        }

        await wire.SendAsync(Get(201, "/echo"));

        Assert.Equal((201, Http2Error.RefusedStream), await NextResetAsync(wire));
    }

    // A client retries every stream whose id is above the last stream id in GOAWAY, so the server must not handle those
    // streams.
    [Fact]
    public async Task Draining_connection_finishes_accepted_streams_and_rejects_new_ones()
    {
        using var wire = await OpenAsync();
        await wire.SendAsync(Get(5, "/hold"));
        await NextHeldAsync();

        var draining = _connection.DrainAsync();
        Assert.Equal([0x7f, 0xff, 0xff, 0xff, 0, 0, 0, 0], (await wire.NextAsync(GoAway)).Payload);
        await draining;
        await wire.SendAsync(Get(7, "/hold"));

        Assert.Equal([0, 0, 0, 5, 0, 0, 0, 0], (await wire.NextAsync(GoAway)).Payload);
        Assert.Equal((7, Http2Error.RefusedStream), await NextResetAsync(wire));
        _release.SetResult();
        Assert.Equal(5, (await wire.NextAsync(Headers)).Stream);
        await _serving.WaitAsync(Patience);
        Assert.Equal(0, _held.Reader.Count);
    }

    [Fact]
    public async Task Silent_client_is_pinged_and_then_disconnected()
    {
        _limits = new ClientLimits { KeepAliveInterval = TimeSpan.FromSeconds(5) };
        using var wire = await OpenAsync();

        Tick(25);
        Assert.Equal([Ping], await wire.SettleAsync());

        Tick(26);
        Assert.Equal((int)Http2Error.Internal, await wire.ReadToEndAsync());
    }

    [Fact]
    public async Task Idle_timeout_closes_a_connection_only_if_it_has_no_open_stream()
    {
        using var wire = await OpenAsync();
        await wire.SendAsync(Get(1, "/hold"));
        await NextHeldAsync();
        Tick(2 * Http2Connection.IdleSeconds);
        Assert.Empty(await wire.SettleAsync());
        _release.SetResult();
        await wire.NextAsync(Headers);

        Tick(Http2Connection.IdleSeconds);

        Assert.Equal((int)Http2Error.None, await wire.ReadToEndAsync());
    }

    [Fact]
    public async Task Stream_with_an_unread_response_is_reset_only_if_it_blocks_another_response()
    {
        using var wire = await OpenAsync(window: 0);
        await wire.SendAsync(Get(1, $"/bytes?{SendBacklog.CrowdedBytes}"), Get(3, "/hold"));
        await wire.NextAsync(Headers);
        var unsent = (await NextHeldAsync()).Features.Get<SendBacklog>()!;
        await Assert.ThrowsAsync<OperationCanceledException>(() => unsent.TurnAsync(new CancellationToken(true)));
        Tick(2 * Http2Connection.StuckSeconds);
        Assert.Empty(await wire.SettleAsync());

        var turn = unsent.TurnAsync(CancellationToken.None);
        Tick(Http2Connection.StuckSeconds);

        Assert.Equal((1, Http2Error.EnhanceYourCalm), await NextResetAsync(wire));
        await turn.WaitAsync(Patience);
        Assert.Equal(0, unsent.Bytes);
    }

    [Fact]
    public async Task Handler_that_fails_ends_only_its_stream()
    {
        using var wire = await OpenAsync();

        await wire.SendAsync(Get(1, "/bytes?many"));

        Assert.Equal((1, Http2Error.Internal), await NextResetAsync(wire));
        Assert.Empty(await wire.SettleAsync());
    }

    [Fact]
    public async Task Connection_and_its_handlers_finish_without_an_exception_on_corrupted_input()
    {
        byte[] good =
        [
            .. Http2Connection.Preface, .. Frame(Settings, 0, 0, [0, 4, 0, 0, 0, 2]), .. Elaborate(),
            .. Post(3, "/echo"), .. Frame(WindowUpdate, 0, 1, [0, 0, 0, 9]), .. Frame(Reset, 0, 3, [0, 0, 0, 8]),
            .. Frame(Headers, EndHeaders, 5, Convert.FromHexString("828684418cf1e3c2e5f23a6ba0ab90f4ff")),
        ];
        for (var seed = 0; seed < 2000; seed++)
        {
            var (random, sent) = (new Random(seed), good.ToArray());
            for (var flips = random.Next(1, 4); flips > 0; flips--)
            {
                sent[random.Next(Http2Connection.Preface.Length, sent.Length)] ^= (byte)(1 << random.Next(8));
            }

            var connection = NewConnection(new Recording(sent));

            var fault = await Record.ExceptionAsync(
                () => Task.WhenAll(connection.RunAsync(), connection.Over).WaitAsync(Patience));
            Assert.True(fault is null, $"seed {seed}: {fault}");
        }
    }

    public void Dispose()
    {
        _release.TrySetResult();
        _listener.Dispose();
    }

    private static byte[] Get(int stream, string path, params byte[] more) =>
        Frame(Headers, EndHeaders | EndStream, stream, [.. PlainHeadersOf("GET", path), .. more]);

    private static byte[] Post(int stream, string path) =>
        Frame(Headers, EndHeaders, stream, PlainHeadersOf("POST", path));

    // Builds a request that uses padding, a priority, a continuation, a frame of an unknown type and trailers.
    private static byte[] Elaborate() =>
    [
        .. Frame(Headers, 0x28, 1, [1, 0, 0, 0, 0, 16, .. PlainHeadersOf("POST", "/echo")[..5], 0]),
        .. Frame(Continuation, EndHeaders, 1, PlainHeadersOf("POST", "/echo").AsSpan(5)), .. Frame(0x77, 0, 1, [1]),
        .. Frame(Data, 8, 1, [2, 7, 8, 0, 0]), .. Frame(Data, 0, 1, [9]),
        .. Frame(Headers, EndHeaders | EndStream, 1, Header("a", "b")),
    ];

    private static async Task<(int Stream, Http2Error Error)> NextResetAsync(Http2Wire wire)
    {
        var reset = await wire.NextAsync(Reset);
        return (reset.Stream, (Http2Error)reset.Payload[3]);
    }

    private Task<HttpContext> NextHeldAsync() => _held.Reader.ReadAsync().AsTask().WaitAsync(Patience);

    private void Tick(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            _connection.Tick();
        }
    }

    private async Task<Http2Wire> OpenAsync(int window = 65_535, bool takesAll = true)
    {
        _serving = ServeAsync();
        var wire = await ConnectAsync(Url, window, takesAll);
        await wire.SettleAsync();
        return wire;
    }

    private Http2Connection NewConnection(Stream socket) => new(
        socket, new IPEndPoint(IPAddress.Loopback, 1), new Http2Handlers(AnswerAsync, _ => null, NullLogger.Instance),
        _limits, new ConnectionLimit(new MemoryBudget(4L << 30), max: 1).Admit());

    private async Task ServeAsync()
    {
        await using var client = new ClientSocket(await _listener.AcceptSocketAsync().ConfigureAwait(false));
        _connection = NewConnection(new NetworkStream(client.Socket));
        await _connection.RunAsync();
        await client.CloseAsync();
        await _connection.Over;
    }

    private async Task AnswerAsync(HttpContext http)
    {
        if (http.Request.Path == "/hold")
        {
            _held.Writer.TryWrite(http);
            await _release.Task;
        }
        else if (http.Request.Path == "/bytes")
        {
            http.Response.BodyWriter.Write(new byte[int.Parse(http.Request.QueryString.Value![1..])]);
        }
        else
        {
            using var body = await RequestBody.RequireAsync(http.Request, int.MaxValue, http.RequestAborted);
            await http.Response.Body.WriteAsync(body.Bytes);
        }
    }

    // A client that sends data and never reads.
    private sealed class Recording(byte[] said) : MemoryStream(said)
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken) =>
            ValueTask.CompletedTask;
    }
}

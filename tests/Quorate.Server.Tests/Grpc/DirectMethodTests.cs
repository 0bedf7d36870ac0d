using System.Globalization;
using System.Net;
using Google.Protobuf;
using Quorate.Protocol;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

/// <summary>Methods that bypass the gRPC library behave the same as those that use it.</summary>
public sealed class DirectMethodTests(GrpcNode node) : IClassFixture<GrpcNode>
{
    [Fact]
    public async Task Responses_and_errors_match_the_grpc_library()
    {
        await node.PutAsync("a", "1");
        var range = new RangeRequest { Key = Bytes("a") };
        (string Method, IMessage Request, int Status)[] calls =
        [
            ("Range", range, 0), ("Range", new RangeRequest(range) { RangeEnd = Bytes("z") }, 0),
            ("Range", new RangeRequest(range) { Revision = 1000 }, 11), ("Put", new PutRequest(), 3),
            ("Put", new PutRequest { Key = range.Key, Lease = 7 }, 5),
            ("Txn", new TxnRequest { Success = { new RequestOp { RequestRange = range } } }, 0),
        ];
        foreach (var (method, request, status) in calls)
        {
            var direct = await AskAsync(method, request, "application/grpc");

            Assert.Contains($"grpc-status: {status}", direct, StringComparison.Ordinal);
            Assert.Equal(await AskAsync(method, request, "application/grpc+unusual"), direct);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(450)]
    [InlineData(8_100)]
    [InlineData(8_150)]
    [InlineData(100_000)]
    public async Task Get_returns_the_same_bytes_as_the_grpc_library(int valueBytes)
    {
        await node.PutAsync("get", new string('v', valueBytes));
        var get = new RangeRequest { Key = Bytes("get") };
        RangeRequest[] requests =
        [
            get, new(get) { Key = Bytes("missing") }, new(get) { Key = ByteString.Empty },
            new(get) { Key = Bytes(new string('k', 127)) }, new(get) { Key = Bytes(new string('k', 128)) },
            new(get) { Serializable = true }, new(get) { Limit = 1 }, new(get) { KeysOnly = true },
            new(get) { CountOnly = true }, new(get) { MinModRevision = 1_000_000 },
            new(get) { SortOrder = RangeRequest.Types.SortOrder.Descend },
            new(get) { SortTarget = (RangeRequest.Types.SortTarget)9 },
        ];

        foreach (var request in requests)
        {
            Assert.Equal(
                await AskAsync("Range", request, "application/grpc+unusual"),
                await AskAsync("Range", request, "application/grpc"));
        }

        Assert.Equal(valueBytes, Assert.Single((await node.Kv.RangeAsync(get)).Kvs).Value.Length);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(100_000)]
    public async Task Get_is_counted_once_in_the_metrics_regardless_of_its_value_size(int valueBytes)
    {
        await node.PutAsync("counted", new string('v', valueBytes));
        var before = await ReadCountersAsync();

        await node.Kv.RangeAsync(new RangeRequest { Key = Bytes("counted") });

        Assert.Equal(before.Select(static count => count + 1), await ReadCountersAsync());
    }

    [Theory]
    [InlineData(100, 7)]
    [InlineData(65_536, 16_384)]
    [InlineData(131_050, 5_000)]
    [InlineData(131_055, 16_384)]
    public async Task Put_that_arrives_in_several_frames_stores_the_same_bytes(int valueBytes, int frameBytes)
    {
        var value = new byte[valueBytes];
        new Random(valueBytes).NextBytes(value);
        var put = new PutRequest { Key = Bytes("joined"), Value = ByteString.CopyFrom(value) };
        var pieces = Http2Wire.Message(put.ToByteArray()).Chunk(frameBytes);
        using var wire = await Http2Wire.ConnectAsync(node.Node.ClientUrl);
        await wire.SettleAsync();

        await wire.SendAsync(
        [
            Http2Wire.Frame(Http2Wire.Headers, Http2Wire.EndHeaders, 1, Http2Wire.HeadersOf("/etcdserverpb.KV/Put")),
            .. pieces.Select(static piece => Http2Wire.Frame(Http2Wire.Data, 0, 1, piece)),
            Http2Wire.Frame(Http2Wire.Data, Http2Wire.EndStream, 1, []),
        ]);

        Assert.Equal(0, await wire.StatusOfAsync(1));
        Assert.Equal(put.Value, Assert.Single((await node.Kv.RangeAsync(new() { Key = put.Key })).Kvs).Value);
    }

    [Theory]
    [InlineData(10, 1, 10)]
    [InlineData(65_535, 20, 65_535)]
    public async Task Small_responses_respect_the_stream_window_and_the_connection_window(
        int streamWindow, int gets, int allowedBytes)
    {
        await node.PutAsync("windowed", new string('v', 5000));
        var get = new RangeRequest { Key = Bytes("windowed") };
        var responseBytes = 5 + (await node.Kv.RangeAsync(get)).CalculateSize();
        using var wire = await Http2Wire.ConnectAsync(node.Node.ClientUrl, streamWindow, takesAll: false);

        await wire.CallAsync("/etcdserverpb.KV/Range", get.ToByteArray(), gets);

        await ReceiveAsync(allowedBytes);
        Assert.DoesNotContain(Http2Wire.Data, await wire.SettleAsync());
        await wire.SendAsync(Http2Wire.Frame(Http2Wire.WindowUpdate, 0, gets == 1 ? 1 : 0, [0, 1, 0, 0]));
        await ReceiveAsync((gets * responseBytes) - allowedBytes);

        async Task ReceiveAsync(int bytes)
        {
            while (bytes > 0)
            {
                bytes -= (await wire.NextAsync(Http2Wire.Data)).Payload.Length;
            }

            Assert.Equal(0, bytes);
        }
    }

    private async Task<long[]> ReadCountersAsync()
    {
        using var http = new HttpClient();
        var lines = (await http.GetStringAsync($"{node.Node.ClientUrl}/metrics")).Split('\n');
        string[] counters =
        [
            "grpc_server_started_total{grpc_method=\"Range\"", "grpc_server_msg_sent_total{grpc_method=\"Range\"",
            "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Range\"", "etcd_mvcc_range_total ",
        ];
        return [.. counters.Select(counter => lines
            .Where(line => line.StartsWith(counter, StringComparison.Ordinal))
            .Sum(static line => long.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture)))];
    }

    private async Task<string> AskAsync(string method, IMessage request, string type)
    {
        using var http = new HttpClient
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using var body = new ByteArrayContent(Http2Wire.Message(request.ToByteArray()));
        body.Headers.ContentType = new(type);
        using var answer = await http.PostAsync($"{node.Node.ClientUrl}/etcdserverpb.KV/{method}", body);
        var bytes = await answer.Content.ReadAsByteArrayAsync();
        var headers = string.Join('\n', $"{answer.Headers}".Split('\n').Order(StringComparer.Ordinal));
        return $"{headers} {answer.Content.Headers.ContentType} {Convert.ToHexString(bytes)} {answer.TrailingHeaders}";
    }
}

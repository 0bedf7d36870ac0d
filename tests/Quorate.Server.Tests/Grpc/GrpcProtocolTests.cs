using System.IO.Compression;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Services;
using Quorate.Server.Tests.Nodes;
using Shared;
using static Quorate.Server.Tests.Grpc.GrpcNode;
using static Quorate.Server.Tests.Grpc.Http2Wire;

namespace Quorate.Server.Tests.Grpc;

/// <summary>The parts of gRPC over HTTP/2 that only some clients use: compression, deadlines, graceful stops.</summary>
public sealed class GrpcProtocolTests(GrpcNode node) : IClassFixture<GrpcNode>
{
    private const string Put = "/etcdserverpb.KV/Put";

    private static readonly Metadata Gzip = [new("grpc-internal-encoding-request", "gzip")];

    [Fact]
    public async Task Gzip_requests_work_for_unary_and_streaming_calls()
    {
        var put = new PutRequest { Key = Bytes("gzip"), Value = Bytes(new string('z', 1 << 20)) };
        using var watch = node.Watch.Watch(Gzip);
        await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = new() { Key = put.Key } });
        Assert.True(await watch.ResponseStream.MoveNext());

        await node.Kv.PutAsync(put, Gzip);
        var range = await node.Kv.RangeAsync(new RangeRequest { Key = put.Key }, Gzip);
        var leases = await node.Lease.LeaseLeasesAsync(new LeaseLeasesRequest(), Gzip);

        Assert.Equal(put.Value, Assert.Single(range.Kvs).Value);
        Assert.Empty(leases.Leases);
        Assert.True(await watch.ResponseStream.MoveNext());
        Assert.Equal(put.Value, Assert.Single(watch.ResponseStream.Current.Events).Kv.Value);
    }

    [Theory]
    [InlineData("truncated")]
    [InlineData("declared too short")]
    [InlineData("bad checksum")]
    public async Task Damaged_gzip_request_is_not_applied(string damage)
    {
        var put = new PutRequest { Key = Bytes(damage), Value = Bytes(new string('z', 200)) };
        var packed = Pack(put.ToByteArray());
        packed = damage == "truncated" ? [.. packed[..^12], .. packed[^4..]] : packed;
        packed[^4] = damage == "declared too short" ? (byte)(2 + put.Key.Length) : packed[^4];
        packed[^8] ^= damage == "bad checksum" ? (byte)1 : (byte)0;
        using var wire = await ConnectAsync(node.Node.ClientUrl);

        await wire.RepeatAsync(HeadersOf(Put, ("grpc-encoding", "gzip")), [1, .. Message(packed)[1..]], times: 1);

        Assert.Equal((int)StatusCode.Internal, await wire.StatusOfAsync(1));
        Assert.Empty((await node.Kv.RangeAsync(new RangeRequest { Key = put.Key })).Kvs);
    }

    [Fact]
    public async Task Watch_stream_ends_with_the_error_of_a_request_that_cannot_be_read()
    {
        using var wire = await ConnectAsync(node.Node.ClientUrl);

        await wire.SendAsync(
            Frame(Headers, EndHeaders, 1, HeadersOf("/etcdserverpb.Watch/Watch", ("grpc-encoding", "snappy"))),
            Frame(Data, 0, 1, [1, 0, 0, 0, 1, 0]));

        Assert.Equal((int)StatusCode.Unimplemented, await wire.StatusOfAsync(1).WaitAsync(TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public async Task Put_fails_with_deadline_exceeded_if_it_arrives_expired_or_its_body_never_arrives()
    {
        using var wire = await ConnectAsync(node.Node.ClientUrl);

        // This call has expired when it arrives. Its stream is also reset if the response precedes the body.
        await wire.SendAsync(
            Frame(Headers, EndHeaders, 1, HeadersOf(Put, ("grpc-timeout", "1n"))),
            Frame(Data, EndStream, 1, Message(new PutRequest { Key = Bytes("late") }.ToByteArray())));
        Assert.Equal((int)StatusCode.DeadlineExceeded, await wire.StatusOfAsync(1));
        await wire.SettleAsync();

        // These two never send a body.
        await wire.SendAsync(
            Frame(Headers, EndHeaders, 3, HeadersOf(Put, ("grpc-timeout", "200m"))),
            Frame(Headers, EndHeaders, 5, HeadersOf(Put, ("grpc-timeout", "50m"))));

        Assert.Equal((int)StatusCode.DeadlineExceeded, await wire.StatusOfAsync(null));
        Assert.Equal(5 + 3, (await wire.NextAsync(Reset)).Stream + (await wire.NextAsync(Headers)).Stream);
        Assert.Empty((await node.Kv.RangeAsync(new RangeRequest { Key = Bytes("late") })).Kvs);
    }

    [Fact]
    public Task Shutdown_sends_two_goaway_frames_and_serves_requests_that_arrive_between_them() =>
        Wait.UntilAsync(TryRequestDuringShutdownAsync);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Error_messages_fit_in_the_trailers_that_clients_accept(bool hasEtcdText)
    {
        var code = hasEtcdText ? FailureCode.TooLarge : FailureCode.InvalidArgument;

        var error = GrpcErrors.Of(new Failure(code, "x" + string.Concat(Enumerable.Repeat("😀", 5000))));

        var bytes = error.Trailers.GetValueBytes("quorate-message-bin") ?? Encoding.UTF8.GetBytes(error.Status.Detail);
        Assert.InRange(bytes.Length, 1000, 1024);
        Assert.EndsWith("😀...", Encoding.UTF8.GetString(bytes), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Error_message_that_quotes_a_long_request_header_is_truncated()
    {
        // The bytes 0x7f, 0x80, 64 encode the length of the header's value: 127 + 64 * 128 = 8319.
        byte[] encoding = [.. Header("grpc-encoding", "")[..^1], 0x7f, 0x80, 64, .. Enumerable.Repeat((byte)'e', 8319)];
        using var wire = await ConnectAsync(node.Node.ClientUrl);

        await wire.RepeatAsync([.. HeadersOf(Put), .. encoding], [1, 0, 0, 0, 1, 0], times: 1);

        Assert.InRange((await wire.NextAsync(Headers)).Payload.Length, 1024, 4096);
    }

    [Fact]
    public async Task Method_that_was_never_called_has_a_zero_counter_for_every_status_code()
    {
        var page = (await node.Node.GetAsync("/metrics")).Text.Split('\n');

        var series = page.Where(static line => line.StartsWith("grpc_server_handled_total{", StringComparison.Ordinal)
            && line.Contains("grpc_method=\"Defragment\"", StringComparison.Ordinal)).ToArray();
        Assert.Equal(17, series.Length);
        Assert.All(series, static line => Assert.EndsWith("} 0", line, StringComparison.Ordinal));
    }

    private static byte[] Pack(byte[] message)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.SmallestSize))
        {
            gzip.Write(message);
        }

        return packed.ToArray();
    }

    // Returns false if this client was too slow: the server waits only a second between the two frames.
    private static async Task<bool> TryRequestDuringShutdownAsync()
    {
        using var fatalErrors = new FatalErrorCheck();
        await using var cluster = await Testing.TestCluster.StartAsync(1, fatalErrors.Options);
        var stopped = cluster.Nodes[0];
        var put = Message(new PutRequest { Key = Bytes("a") }.ToByteArray());
        using var wire = await ConnectAsync($"http://{stopped.Endpoint}");
        await wire.RepeatAsync(HeadersOf(Put), put, times: 1);
        Assert.Equal(0, await wire.StatusOfAsync(1));

        var sinceStop = System.Diagnostics.Stopwatch.StartNew();
        var stopping = stopped.StopAsync();
        TimeSpan? sentAfter = null;
        try
        {
            Assert.Equal("7FFFFFFF00000000", Convert.ToHexString((await wire.NextAsync(GoAway)).Payload));
            var ping = await wire.NextAsync(Ping);
            await wire.SendAsync(
                Frame(Headers, EndHeaders, 3, HeadersOf(Put)), Frame(Data, EndStream, 3, put),
                Frame(Ping, 1, 0, ping.Payload));
            sentAfter = sinceStop.Elapsed;

            var (lastStream, trailers) = ("", "");
            while (await wire.ReadAsync() is { } frame)
            {
                lastStream = frame.Type == GoAway ? Convert.ToHexString(frame.Payload) : lastStream;
                trailers = frame.Type == Headers ? Encoding.Latin1.GetString(frame.Payload) : trailers;
            }

            Assert.Equal(("0000000300000000", "\0\vgrpc-status\u00010"), (lastStream, trailers));
        }
        catch (Exception) when ((sentAfter ?? sinceStop.Elapsed) >= TimeSpan.FromSeconds(0.9))
        {
            return false;
        }

        await stopping;
        return true;
    }
}

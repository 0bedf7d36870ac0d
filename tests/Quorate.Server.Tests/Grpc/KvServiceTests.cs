using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Health.V1;
using Quorate.Protocol;
using Quorate.Server.Tests.Nodes;
using Quorate.Storage;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

/// <summary>etcd's KV service on a real node. Error texts and codes are part of the contract.</summary>
public sealed class KvServiceTests(GrpcNode node) : IClassFixture<GrpcNode>
{
    private const string Compacted = "etcdserver: mvcc: required revision has been compacted";

    private static readonly ByteString All = ByteString.CopyFrom(0);

    [Fact]
    public async Task Put_returns_its_revision_and_the_previous_value()
    {
        var first = await node.PutAsync("put/a", "1");

        var second = await node.Kv.PutAsync(new PutRequest { Key = Bytes("put/a"), Value = Bytes("2"), PrevKv = true });

        Assert.Equal(first + 1, second.Header.Revision);
        Assert.Equal((Bytes("1"), first, 1L), (second.PrevKv.Value, second.PrevKv.ModRevision, second.PrevKv.Version));
        Assert.NotEqual(0UL, second.Header.ClusterId);
        Assert.Equal(node.Node.Server.Member.Raft.Self.Value, second.Header.MemberId);
        Assert.NotEqual(0UL, second.Header.RaftTerm);
    }

    [Fact]
    public async Task Range_supports_paging_counting_and_sorting()
    {
        foreach (var key in (string[])["a", "b", "c"])
        {
            await node.PutAsync($"range/{key}", key);
        }

        var page = await node.Kv.RangeAsync(new RangeRequest
        {
            Key = Bytes("range/"),
            RangeEnd = Bytes("range0"),
            Limit = 2,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
        });

        Assert.Equal(["range/c", "range/b"], page.Kvs.Select(kv => kv.Key.ToStringUtf8()));
        Assert.Equal((true, 3L), (page.More, page.Count));
    }

    [Fact]
    public async Task Range_at_an_old_revision_shows_what_was_there()
    {
        var old = await node.PutAsync("old/a", "1");
        await node.PutAsync("old/a", "2");

        var found = await node.Kv.RangeAsync(new RangeRequest { Key = Bytes("old/a"), Revision = old });

        Assert.Equal(Bytes("1"), found.Kvs.Single().Value);
        Assert.True(found.Header.Revision > old);
    }

    [Fact]
    public async Task Range_stream_sends_several_responses_and_only_the_last_has_a_header()
    {
        var value = ByteString.CopyFrom(new byte[700_000]);
        for (var i = 0; i < 4; i++)
        {
            await node.Kv.PutAsync(new PutRequest { Key = Bytes($"stream/{i}"), Value = value });
        }

        var request = new RangeRequest { Key = Bytes("stream/"), RangeEnd = Bytes("stream0") };
        using var call = node.Kv.RangeStream(request);
        var pieces = new List<RangeResponse>();
        while (await call.ResponseStream.MoveNext(CancellationToken.None))
        {
            pieces.Add(call.ResponseStream.Current.RangeResponse);
        }

        Assert.True(pieces.Count > 1);
        Assert.All(pieces[..^1], piece => Assert.Null(piece.Header));
        var merged = new RangeResponse();
        pieces.ForEach(merged.MergeFrom);
        var whole = await node.Kv.RangeAsync(request);
        Assert.Equal(whole.Kvs, merged.Kvs);
        Assert.Equal((whole.Count, whole.More), (merged.Count, merged.More));
    }

    [Fact]
    public async Task Transaction_returns_the_revision_after_each_operation()
    {
        var before = await node.PutAsync("txn/a", "1");
        var request = new TxnRequest();
        request.Compare.Add(new Compare
        {
            Key = Bytes("txn/a"),
            Target = Compare.Types.CompareTarget.Mod,
            ModRevision = before,
        });
        var read = new RequestOp { RequestRange = new RangeRequest { Key = Bytes("txn/a") } };
        request.Success.Add(read);
        request.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = Bytes("txn/a"), Value = Bytes("2") } });
        request.Success.Add(new RequestOp { RequestTxn = new TxnRequest { Success = { read } } });

        var done = await node.Kv.TxnAsync(request);

        Assert.True(done.Succeeded);
        Assert.Equal(before + 1, done.Header.Revision);
        Assert.Equal(before, done.Responses[0].ResponseRange.Header.Revision);
        Assert.Equal(Bytes("1"), done.Responses[0].ResponseRange.Kvs.Single().Value);
        Assert.Equal(before + 1, done.Responses[1].ResponsePut.Header.Revision);
        var nested = done.Responses[2].ResponseTxn;
        Assert.Equal(0, nested.Header.Revision);
        Assert.Equal(Bytes("2"), nested.Responses[0].ResponseRange.Kvs.Single().Value);
    }

    [Fact]
    public async Task Empty_transaction_succeeds_and_changes_nothing()
    {
        var before = await node.PutAsync("none", "1");

        var done = await node.Kv.TxnAsync(new TxnRequest());

        Assert.Equal((true, before), (done.Succeeded, done.Header.Revision));
    }

    [Fact]
    public async Task Delete_returns_the_count_and_the_deleted_keys()
    {
        await node.PutAsync("del/a", "1");
        await node.PutAsync("del/b", "2");

        var done = await node.Kv.DeleteRangeAsync(
            new DeleteRangeRequest { Key = Bytes("del/"), RangeEnd = Bytes("del0"), PrevKv = true });

        Assert.Equal(2, done.Deleted);
        Assert.Equal(["1", "2"], done.PrevKvs.Select(kv => kv.Value.ToStringUtf8()));
    }

    [Fact]
    public async Task Invalid_requests_get_etcd_errors()
    {
        Assert.Equal(
            (StatusCode.InvalidArgument, "etcdserver: key is not provided"),
            await RefusalOfAsync(node.Kv.PutAsync(new PutRequest())));
        Assert.Equal(
            (StatusCode.InvalidArgument, "etcdserver: key is not provided"),
            await RefusalOfAsync(node.Kv.RangeAsync(new RangeRequest())));
        Assert.Equal(
            (StatusCode.InvalidArgument, "etcdserver: key not found"),
            await RefusalOfAsync(node.Kv.TxnAsync(new TxnRequest { Success = { new RequestOp() } })));
        Assert.Equal(
            (StatusCode.InvalidArgument, "etcdserver: key not found"),
            await RefusalOfAsync(node.Kv.PutAsync(new PutRequest { Key = Bytes("nobody"), IgnoreValue = true })));
        Assert.Equal(
            (StatusCode.InvalidArgument, "etcdserver: invalid sort option"),
            await RefusalOfAsync(node.Kv.RangeAsync(new RangeRequest
            {
                Key = Bytes("a"),
                SortOrder = (RangeRequest.Types.SortOrder)9,
            })));
        using var stream = node.Kv.RangeStream(new RangeRequest { SortOrder = RangeRequest.Types.SortOrder.Descend });
        var unstreamable = await Assert.ThrowsAsync<RpcException>(() => stream.ResponseStream.MoveNext(default));
        Assert.Equal("etcdserver: key is not provided", unstreamable.Status.Detail);
        Assert.Equal(
            (StatusCode.NotFound, "etcdserver: requested lease not found"),
            await RefusalOfAsync(node.Kv.PutAsync(new PutRequest { Key = Bytes("a"), Lease = 77 })));
        Assert.Equal(
            (StatusCode.OutOfRange, "etcdserver: mvcc: required revision is a future revision"),
            await RefusalOfAsync(node.Kv.RangeAsync(new RangeRequest { Key = Bytes("a"), Revision = 1_000_000 })));
    }

    [Fact]
    public async Task Oversized_request_gets_the_etcd_error_or_the_grpc_error_depending_on_its_size()
    {
        var large = new PutRequest { Key = Bytes("a"), Value = ByteString.CopyFrom(new byte[1_600_000]) };
        var larger = new PutRequest { Key = Bytes("a"), Value = ByteString.CopyFrom(new byte[2_200_000]) };

        Assert.Equal(
            (StatusCode.InvalidArgument, "etcdserver: request is too large"),
            await RefusalOfAsync(node.Kv.PutAsync(large)));
        Assert.Equal(StatusCode.ResourceExhausted, (await RefusalOfAsync(node.Kv.PutAsync(larger))).Code);
    }

    [Fact]
    public async Task Compaction_removes_older_revisions_but_keeps_the_compact_revision()
    {
        // Use a separate node, because other tests read old revisions.
        await using var own = await GrpcNode.StartAsync();
        await own.PutAsync("a", "1");
        var kept = await own.PutAsync("a", "2");
        await own.PutAsync("a", "3");

        await own.Kv.CompactAsync(new CompactionRequest { Revision = kept });

        var found = await own.Kv.RangeAsync(new RangeRequest { Key = Bytes("a"), Revision = kept });
        Assert.Equal(Bytes("2"), found.Kvs.Single().Value);
        Assert.Equal(
            (StatusCode.OutOfRange, Compacted),
            await RefusalOfAsync(own.Kv.RangeAsync(new RangeRequest { Key = Bytes("a"), Revision = kept - 1 })));
        Assert.Equal(
            (StatusCode.OutOfRange, Compacted),
            await RefusalOfAsync(own.Kv.CompactAsync(new CompactionRequest { Revision = kept })));
    }

    [Fact]
    public async Task Physical_compaction_responds_after_the_space_is_reclaimed()
    {
        await using var own = await GrpcNode.StartAsync();
        var value = ByteString.CopyFrom(new byte[1_000_000]);
        for (var i = 0; i < 60; i++)
        {
            await own.Kv.PutAsync(new PutRequest { Key = Bytes($"{i % 2}"), Value = value });
        }

        var newest = await own.PutAsync("0", "1");
        await own.Kv.CompactAsync(new CompactionRequest { Revision = newest, Physical = true });

        Assert.False(own.Node.Server.Member.Status().IsReclaiming);
    }

    [Fact]
    public async Task Physical_compaction_is_not_held_to_the_rate_of_background_work()
    {
        await using var own = new RunningNode { SnapshotBytesPerSecond = 1 };
        await own.StartAsync();
        var kv = new KV.KVClient(own.Server.CallInvoker);
        var (value, newest) = (ByteString.CopyFrom(new byte[10_000]), 0L);
        for (var i = 0; i < 100; i++)
        {
            newest = (await kv.PutAsync(new PutRequest { Key = Bytes($"{i % 50}"), Value = value })).Header.Revision;
        }

        await kv.CompactAsync(new() { Revision = newest, Physical = true }, deadline: DateTime.UtcNow.AddMinutes(1));

        Assert.False(own.Server.Member.Status().IsReclaiming);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Replaced_files_are_truncated_step_by_step_unless_a_client_waits_for_their_space(bool isAwaited)
    {
        var (truncated, deleted) = (0, 0);
        var disk = new FaultyDisk(new RealFileSystem(), call =>
        {
            if (call.Path.EndsWith(".seg", StringComparison.Ordinal))
            {
                truncated += call.Operation == DiskOperation.SetLength && call.End < call.File!.Length ? 1 : 0;
                deleted += call.Operation == DiskOperation.Delete ? 1 : 0;
            }
        });
        await using var own = await GrpcNode.StartAsync(node => node.Files = disk);
        var (member, value) = (own.Node.Server.Member, new string('v', 1_000_000));
        for (var i = 0; i < 8; i++)
        {
            await own.PutAsync($"{i}", value);
        }

        await Wait.UntilAsync(() =>
        {
            using var view = member.OpenView();
            return view.Stats.UnflushedBytes == 0;
        });
        await own.Kv.DeleteRangeAsync(new() { Key = Bytes("0"), RangeEnd = Bytes("9") });
        var reclaimed = new TaskCompletionSource();
        var waiting = isAwaited ? member.AwaitReclaimAsync(reclaimed.Task) : reclaimed.Task;

        await own.Kv.CompactAsync(new() { Revision = await own.PutAsync("later", "") });
        await Wait.UntilAsync(() => Volatile.Read(ref deleted) > 0 && !member.Status().IsReclaiming);
        reclaimed.SetResult();
        await waiting;

        Assert.Equal(isAwaited, truncated == 0);
    }

    [Fact]
    public async Task Unknown_method_returns_Unimplemented_and_leaves_the_node_healthy()
    {
        var method = new Method<PutRequest, PutResponse>(
            MethodType.Unary, "etcdserverpb.Nothing", "Nothing",
            Marshallers.Create(MessageExtensions.ToByteArray, PutRequest.Parser.ParseFrom),
            Marshallers.Create(MessageExtensions.ToByteArray, PutResponse.Parser.ParseFrom));
        var call = node.Channel.CreateCallInvoker().AsyncUnaryCall(method, null, default, new PutRequest());

        Assert.Equal(StatusCode.Unimplemented, (await RefusalOfAsync(call)).Code);
        var health = await new Health.HealthClient(node.Channel).CheckAsync(new HealthCheckRequest());
        Assert.Equal(HealthCheckResponse.Types.ServingStatus.Serving, health.Status);
    }

    [Fact]
    public async Task One_port_speaks_http_1_and_2()
    {
        await node.PutAsync("both", "1");
        using var client = new HttpClient { BaseAddress = new Uri(node.Node.ClientUrl) };
        foreach (var version in (Version[])[HttpVersion.Version11, HttpVersion.Version20])
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/key/both")
            {
                Version = version,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };
            using var response = await client.SendAsync(request);

            Assert.Equal((version, "{\"both\":\"1\"}"), (response.Version, await response.Content.ReadAsStringAsync()));
        }
    }

    // The first byte does not identify the protocol: an HTTP/1 "PUT" and the HTTP/2 preface both start with "P".
    [Theory]
    [InlineData("PUT /key/slow HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\nConnection: close\r\n\r\nx", "HTTP/1.1 200")]
    [InlineData("PRI * HTTP/1", "invalid HTTP/2 connection preface")]
    public async Task Protocol_is_detected_even_if_the_first_bytes_arrive_one_by_one(string sent, string answer)
    {
        await node.Node.Server.Ready;
        var url = new Uri(node.Node.ClientUrl);
        using var socket = new TcpClient(url.Host, url.Port) { NoDelay = true };
        var stream = socket.GetStream();
        foreach (var letter in Encoding.ASCII.GetBytes(sent))
        {
            await stream.WriteAsync(new[] { letter });
        }

        // With either protocol, the server closes this connection after responding, so ReadToEndAsync does not hang.
        using var reader = new StreamReader(stream, Encoding.Latin1);
        Assert.Contains(answer, await reader.ReadToEndAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Range_from_the_zero_byte_covers_all_keys()
    {
        await node.PutAsync("everything", "1");

        var all = await node.Kv.RangeAsync(new RangeRequest { Key = All, RangeEnd = All, CountOnly = true });

        Assert.Empty(all.Kvs);
        Assert.True(all.Count > 0);
    }

    [Theory]
    [InlineData(RangeRequest.Types.SortOrder.Descend, 0, "custom sort orders")]
    [InlineData(RangeRequest.Types.SortOrder.None, 2, "revision filters")]
    public async Task Range_stream_rejects_sorting_and_filters(
        RangeRequest.Types.SortOrder order, long from, string what)
    {
        var request = new RangeRequest { Key = Bytes("a"), SortOrder = order, MinModRevision = from };
        using var call = node.Kv.RangeStream(request);

        var refused = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(default));

        Assert.Equal(new Status(StatusCode.Unimplemented, $"RangeStream does not support {what}"), refused.Status);
    }

    [Fact]
    public async Task Range_stream_fails_when_its_revision_is_compacted()
    {
        await node.PutAsync("passed/1", new string('x', 1 << 20));
        await node.PutAsync("passed/2", new string('x', 1 << 20));
        var request = new RangeRequest { Key = Bytes("passed/"), RangeEnd = Bytes("passed0") };
        using var wire = await Http2Wire.ConnectAsync(node.Node.ClientUrl, window: 100);
        await wire.CallAsync("/etcdserverpb.KV/RangeStream", request.ToByteArray(), times: 1);
        while (await wire.ReadAsync() is { Type: not Http2Wire.Data })
        {
        }

        await node.Kv.CompactAsync(new CompactionRequest { Revision = await node.PutAsync("passed/3", "") });
        await wire.SendAsync(Http2Wire.Frame(Http2Wire.WindowUpdate, 0, 1, [1, 0, 0, 0]));

        Assert.Equal((int)StatusCode.OutOfRange, await wire.StatusOfAsync(1));
    }
}

using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;
using Quorate.Server.Services;
using Quorate.Server.Tests.Grpc;
using static Quorate.Server.Tests.Grpc.GrpcNode;
using static Quorate.Server.Tests.Grpc.Http2Wire;

namespace Quorate.Server.Tests.Nodes;

/// <summary>A real node with the smallest memory budget, and clients that ask for much more.</summary>
public sealed class MemoryLimitTests(MemoryLimitTests.SmallNode node) : IClassFixture<MemoryLimitTests.SmallNode>
{
    private const int Connections = 8;
    private const int Values = 30;
    private const string Exceeded = "quorate: memory budget exceeded";

    private static readonly RangeRequest One = new() { Key = Bytes("large/00") };
    private static readonly RangeRequest All = new() { Key = Bytes("large/"), RangeEnd = Bytes("large0") };

    private MemoryBudget Budget => node.Node.Server.Services.Memory;

    [Theory]
    [InlineData("Range", 100)]
    [InlineData("large Range", 100)]
    [InlineData("RangeStream", 100)]
    [InlineData("watch events", 100)]
    [InlineData("HTTP API", 100)]
    [InlineData("HTTP range", 100)]
    [InlineData("gateway", 100)]
    [InlineData("unfinished puts", 100)]
    [InlineData("empty watch streams", 600)]
    [InlineData("empty keep-alive streams", 700)]
    [Trait("Tier", "System")]
    public async Task Stalled_connections_stay_within_the_memory_budget_while_other_clients_are_served(
        string kind, int streams)
    {
        var watch = new WatchRequest { CreateRequest = new() { Key = One.Key, StartRevision = 1 } };
        var (headers, body, ends) = kind switch
        {
            "Range" or "RangeStream" => (HeadersOf($"/etcdserverpb.KV/{kind}"), Message(One.ToByteArray()), true),
            "large Range" => (HeadersOf("/etcdserverpb.KV/Range"), Message(All.ToByteArray()), true),
            "watch events" => (HeadersOf("/etcdserverpb.Watch/Watch"), Message(watch.ToByteArray()), false),
            "HTTP API" => (PlainHeadersOf("GET", "/key/large/00"), [], true),
            "HTTP range" => (PlainHeadersOf("GET", "/range?prefix=large/"), [], true),
            "gateway" => (PlainHeadersOf("POST", "/v3/kv/range"), Encoding.UTF8.GetBytes($"{One}"), true),
            "unfinished puts" => (HeadersOf("/etcdserverpb.KV/Put"), new byte[16 << 10], false),
            "empty watch streams" => (HeadersOf("/etcdserverpb.Watch/Watch"), [], false),
            _ => (HeadersOf("/etcdserverpb.Lease/LeaseKeepAlive"), Array.Empty<byte>(), false),
        };
        await node.WaitUntilIdleAsync();
        var rejections = Budget.Rejections;
        var wires = await Task.WhenAll(
            Enumerable.Range(0, Connections).Select(_ => ConnectAsync(node.Node.ClientUrl, window: 0)));
        List<Http2Wire> unanswered = [];
        foreach (var wire in wires)
        {
            for (var stream = 1; stream < 2 * streams; stream += 2)
            {
                var data = Frame(Data, ends ? EndStream : default, stream, body);
                var frames = Enumerable.Repeat(data, kind == "unfinished puts" ? 3 : 1);
                await wire.SendAsync([Frame(Headers, EndHeaders, stream, headers), .. frames]);
            }

            if (!(await wire.SettleAsync()).Contains(Headers))
            {
                unanswered.Add(wire);
            }
        }

        // A large range releases its first reservation when it switches to pieces, so usage can fall until each
        // connection has started a response.
        if (kind == "large Range")
        {
            await Task.WhenAll(unanswered.Select(static wire => wire.NextAsync(Headers)));
        }

        await Wait.UntilAsync(() => Budget.Used >= Budget.Limit / 4);
        await AssertOthersAreServedAsync();
        Assert.InRange(Budget.Used, Budget.Limit / 4, Budget.Limit);
        Assert.True(streams < 600 || Budget.Rejections > rejections);

        Array.ForEach(wires, static wire => wire.Dispose());
        await node.WaitUntilIdleAsync();
    }

    [Fact]
    public async Task Unread_responses_over_http1_stay_within_the_budget()
    {
        await node.WaitUntilIdleAsync();
        var url = new Uri(node.Node.ClientUrl);
        var sockets = Enumerable.Range(0, 20).Select(_ => new TcpClient { ReceiveBufferSize = 4096 }).ToArray();
        foreach (var socket in sockets)
        {
            await socket.ConnectAsync(url.Host, url.Port);
            await socket.GetStream().WriteAsync("GET /range?prefix=large/ HTTP/1.1\r\nHost: h\r\n\r\n"u8.ToArray());
        }

        await Wait.UntilAsync(() => Budget.Waiting > 0);
        await AssertOthersAreServedAsync();
        Assert.InRange(Budget.Used, Budget.Limit / 2, Budget.Limit);

        Array.ForEach(sockets, static socket => socket.Dispose());
        await node.WaitUntilIdleAsync();
    }

    [Fact]
    [Trait("Tier", "System")]
    public async Task Range_too_large_for_the_memory_budget_fails_as_json_but_succeeds_over_grpc()
    {
        await node.WaitUntilIdleAsync();

        var json = await node.Node.PostAsync("/v3/kv/range", $"{new RangeRequest(All) { Limit = 10 }}");
        Assert.Equal((HttpStatusCode.TooManyRequests, Exceeded), (json.Status, $"{json.Json.GetProperty("message")}"));

        Assert.Equal(Values, (await node.Kv.RangeAsync(All)).Kvs.Count);
        using var stream = node.Kv.RangeStream(All);
        Assert.Equal(
            Values, await stream.ResponseStream.ReadAllAsync().SelectMany(p => p.RangeResponse.Kvs).CountAsync());
    }

    [Fact]
    public async Task Reads_and_watches_wait_while_memory_is_exhausted_and_then_return_all_their_data()
    {
        await node.WaitUntilIdleAsync();
        using var other = new MemoryAccount(Budget);
        other.Add(MemoryUse.Data, Budget.DataLimit);
        using var watch = new Watch.WatchClient(node.Channel).Watch();
        await watch.RequestStream.WriteAsync(
            new WatchRequest { CreateRequest = new() { Key = One.Key, StartRevision = 1 } });
        using var pieces = node.Kv.RangeStream(One);
        var range = node.Kv.RangeAsync(One).ResponseAsync;
        var (key, list) = (node.Node.GetAsync("/key/large/00"), node.Node.GetAsync("/range?prefix=large/00"));

        await Wait.UntilAsync(() => Budget.Waiting == 5 || range.IsCompleted);
        other.Dispose();

        Assert.Equal(1 << 20, Assert.Single((await range).Kvs).Value.Length);
        Assert.True(await pieces.ResponseStream.MoveNext());
        Assert.Single(pieces.ResponseStream.Current.RangeResponse.Kvs);
        Assert.Equal(1 << 20, (await key).Json.GetProperty("large/00").GetString()!.Length);
        Assert.Equal(1, (await list).Json.GetProperty("kvs").GetArrayLength());
        Assert.True(await watch.ResponseStream.MoveNext() && await watch.ResponseStream.MoveNext());
        Assert.Equal(One.Key, Assert.Single(watch.ResponseStream.Current.Events).Kv.Key);
    }

    [Fact]
    public async Task Get_copies_no_value_while_memory_is_exhausted()
    {
        using var other = new MemoryAccount(Budget);
        other.Add(MemoryUse.Data, Budget.DataLimit);
        using var account = new MemoryAccount(Budget);
        var deadline = Deadline.After(TimeProvider.System, TimeSpan.FromMinutes(1));
        var options = new Services.CallOptions(deadline, Caller.Node) { Memory = new MemoryReservation(account) };

        var found = (await node.Node.Server.Services.Kv.GetAsync(One.Key.ToByteArray(), options, copies: 3)).Value;

        Assert.Equal((0, 3L << 20), (found.Kv.Value.Length, found.NeededBytes));
    }

    // Otherwise such reads could fill the budget, and wait for each other until they time out.
    [Fact]
    public async Task Get_holds_no_memory_while_it_waits_again_for_a_value_that_has_grown()
    {
        const int mib = 1 << 20;
        await PutAsync("growing", mib / 2);
        await node.WaitUntilIdleAsync();
        using var other = new MemoryAccount(Budget);
        other.Add(MemoryUse.Data, Budget.DataLimit);
        var get = node.Node.GetAsync("/key/growing");
        await Wait.UntilAsync(() => Budget.Waiting == 1);
        await PutAsync("growing", mib);

        // Three copies of the old value fit, but not of the new one.
        other.Add(MemoryUse.Data, Budget.DataLimit - Budget.Used - (2 * mib));
        await Budget.WaitForNextPollAsync(CancellationToken.None);
        await Wait.UntilAsync(() => Budget.Used < Budget.DataLimit - mib);
        other.Dispose();

        Assert.Equal(HttpStatusCode.OK, (await get).Status);
        Assert.Equal(mib, (await get).Json.GetProperty("growing").GetString()!.Length);
    }

    [Fact]
    public async Task Requests_over_the_memory_budget_are_rejected_and_not_applied()
    {
        await node.WaitUntilIdleAsync();
        var put = new PutRequest { Key = Bytes("rejected"), Value = Bytes(new string('x', 100 << 10)) };
        using var http2 = new HttpClient
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using var other = new MemoryAccount(Budget);
        other.Add(MemoryUse.Data, Budget.Limit - Budget.Used - (256 << 10));

        Assert.Equal((StatusCode.ResourceExhausted, Exceeded), await RefusalOfAsync(node.Kv.PutAsync(put)));
        Assert.Equal(
            (StatusCode.ResourceExhausted, Exceeded),
            await RefusalOfAsync(node.Kv.PutAsync(put, [new("grpc-internal-encoding-request", "gzip")])));
        Assert.Equal(HttpStatusCode.TooManyRequests, (await node.Node.PostAsync("/v3/kv/put", $"{put}")).Status);
        using var body = await http2.PutAsync(
            $"{node.Node.ClientUrl}/key/rejected", new ByteArrayContent(put.Value.ToByteArray()));
        using var stream = await http2.GetAsync($"{node.Node.ClientUrl}/watch?prefix=a");
        foreach (var response in new[] { body, stream })
        {
            Assert.Equal(HttpStatusCode.TooManyRequests, response.StatusCode);
            Assert.EndsWith(
                "\"retryable\":true,\"outcome\":\"not_done\",\"refusal\":\"memory_budget\"}",
                await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }

        using var watch = new Watch.WatchClient(node.Channel).Watch();
        var rejected = await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext());
        Assert.Equal(StatusCode.ResourceExhausted, rejected.StatusCode);
        Assert.Empty((await node.Kv.RangeAsync(new RangeRequest { Key = put.Key })).Kvs);
    }

    [Fact]
    public async Task If_only_the_response_exceeds_the_memory_budget_the_error_says_that_the_put_was_applied()
    {
        var key = Bytes("replaced");
        await node.Kv.PutAsync(new PutRequest { Key = key, Value = Bytes(new string('x', 1 << 20)) });
        await node.WaitUntilIdleAsync();
        using var other = new MemoryAccount(Budget);
        other.Add(MemoryUse.Data, Budget.DataLimit);

        var error = await RefusalOfAsync(node.Kv.PutAsync(new PutRequest { Key = key, PrevKv = true }));

        Assert.Equal(StatusCode.ResourceExhausted, error.Code);
        Assert.Equal("quorate: write applied, but its response exceeds the memory budget", error.Text);
        Assert.Equal(2, (await node.Kv.RangeAsync(new RangeRequest { Key = key })).Kvs[0].Version);
    }

    [Fact]
    public async Task New_watcher_that_would_exceed_the_memory_budget_is_cancelled_with_a_reason()
    {
        await node.WaitUntilIdleAsync();
        using var watch = new Watch.WatchClient(node.Channel).Watch();
        var create = new WatchRequest { CreateRequest = new() { Key = Bytes(new string('k', 100 << 10)) } };
        var created = 0;
        do
        {
            await watch.RequestStream.WriteAsync(create);
            Assert.True(await watch.ResponseStream.MoveNext());
        }
        while (!watch.ResponseStream.Current.Canceled && ++created < 100);

        Assert.InRange(created, 30, 50);
        Assert.EndsWith(Exceeded, watch.ResponseStream.Current.CancelReason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Watcher_is_cancelled_only_if_its_events_for_one_revision_exceed_the_memory_budget()
    {
        var delete = new DeleteRangeRequest { Key = Bytes("gone/"), RangeEnd = Bytes("gone0") };
        await node.FillAsync("gone/", 14);
        using var watch = new Watch.WatchClient(node.Channel).Watch();
        foreach (var wantsValues in (bool[])[true, false])
        {
            await watch.RequestStream.WriteAsync(new WatchRequest
            {
                CreateRequest = new() { Key = delete.Key, RangeEnd = delete.RangeEnd, PrevKv = wantsValues },
            });
            Assert.True(await watch.ResponseStream.MoveNext());
        }

        await node.Kv.DeleteRangeAsync(delete);

        // Only the responses of one watcher have a defined order.
        var responses = await watch.ResponseStream.ReadAllAsync().Take(2).OrderBy(r => r.WatchId).ToArrayAsync();
        Assert.Equal([(0, true, 0), (1, false, 14)], responses.Select(r => (r.WatchId, r.Canceled, r.Events.Count)));
    }

    [Fact]
    public async Task Connections_beyond_the_limit_get_an_error_but_can_still_read_metrics()
    {
        await using var full = new RunningNode();
        full.ConnectionsMax = 1;
        full.Limits = full.Limits with { RejectedConnectionLifetime = Timeout.InfiniteTimeSpan };
        await full.StartAsync();
        using var only = await ConnectAsync(full.ClientUrl);
        await only.SettleAsync();
        using var channel = GrpcChannel.ForAddress(full.ClientUrl);

        var error = await Assert.ThrowsAsync<RpcException>(
            () => new KV.KVClient(channel).RangeAsync(One).ResponseAsync);
        Assert.Equal(new Status(StatusCode.ResourceExhausted, "quorate: too many connections"), error.Status);
        Assert.Equal(
            "code=too_many_requests reason=max_connections outcome=not_done retryable=true",
            error.Trailers.GetValue("quorate-error"));
        var json = await full.GetAsync("/key/a");
        Assert.Equal(
            (HttpStatusCode.TooManyRequests, "max_connections"), (json.Status, $"{json.Json.GetProperty("refusal")}"));
        Assert.Contains("quorate_client_connections 1\n", (await full.GetAsync("/metrics")).Text);

        only.Dispose();
        await Wait.UntilAsync(async () => (await full.GetAsync("/key/a")).Status == HttpStatusCode.NotFound);
    }

    // Uses new connections, like a client that arrives during the overload.
    // Bypasses the transport, so it needs no memory from the budget.
    private async Task PutAsync(string key, int valueBytes)
    {
        var put = new Mvcc.PutCommand(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(new string('x', valueBytes)));
        var deadline = Deadline.After(TimeProvider.System, TimeSpan.FromMinutes(1));
        Assert.Null((await node.Node.Server.Services.Kv.WriteAsync(put, new(deadline, Caller.Node))).Rejected);
    }

    private async Task AssertOthersAreServedAsync()
    {
        using var channel = GrpcChannel.ForAddress(node.Node.ClientUrl);
        var (kv, leases) = (new KV.KVClient(channel), new Lease.LeaseClient(channel));
        var lease = await leases.LeaseGrantAsync(new LeaseGrantRequest { TTL = 600 });
        await kv.PutAsync(new PutRequest { Key = Bytes("small"), Value = Bytes(new string('x', 2000)) });
        Assert.Single((await kv.RangeAsync(new RangeRequest { Key = Bytes("small") })).Kvs);
        using var renewals = leases.LeaseKeepAlive();
        await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease.ID });
        Assert.True(await renewals.ResponseStream.MoveNext());
        using var http = new HttpClient();
        Assert.Contains("\"true\"", await http.GetStringAsync($"{node.Node.ClientUrl}/health"));
    }

    /// <summary>A node that stores 1 MiB values whose total size exceeds the memory limit of one response.</summary>
    public sealed class SmallNode : GrpcNode
    {
        public override async Task InitializeAsync()
        {
            Node.Limits = new ClientLimits { MemoryBudgetBytes = MemoryBudget.MinBytes };
            await Node.StartAsync();
            await FillAsync("large/", Values);
        }

        public async Task FillAsync(string prefix, int count)
        {
            var value = Bytes(new string('x', 1 << 20));
            for (var i = 0; i < count; i++)
            {
                await Kv.PutAsync(new PutRequest { Key = Bytes($"{prefix}{i:00}"), Value = value });
            }
        }

        /// <summary>
        /// Waits until less than 1 MiB of the budget is in use, which allows for a few open connections.
        /// </summary>
        public Task WaitUntilIdleAsync() => Wait.UntilAsync(
            () => Node.Server.Services.Memory is { Used: >= 0 and < 1 << 20, Waiting: 0 });
    }
}

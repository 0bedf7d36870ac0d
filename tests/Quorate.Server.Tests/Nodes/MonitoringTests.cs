using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using Grpc.Core;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Server.Api.Http.Metrics;
using Quorate.Server.Services;
using Quorate.Server.Tests.Grpc;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Nodes;

/// <summary>Metrics and traces of a real node.</summary>
public sealed class MonitoringTests(GrpcNode node) : IClassFixture<GrpcNode>
{
    private const string Put = """grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}""";
    private const string Watch = """grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}""";

    [Fact]
    public async Task Metrics_count_the_writes_of_every_api()
    {
        await node.PutAsync("first", "");
        var before = await ScrapeAsync();

        await node.PutAsync("a", "1");
        await node.Node.PostAsync("/v3/kv/put", """{"key":"Yg=="}""");
        await node.Node.PostAsync("/v3/kv/put", "{}");
        await node.Node.PostAsync("/key", """{"c":"3","d":"4"}""");
        await node.Node.SendAsync(HttpMethod.Delete, "/key/a");
        await node.Node.GetAsync("/health");

        var after = await ScrapeAsync();
        (string Series, double Growth)[] expected =
        [
            ("etcd_mvcc_put_total", 4), ("etcd_mvcc_delete_total", 1), ("etcd_debugging_mvcc_keys_total", 3),
            ("grpc_server_started_total{" + Put, 3), ("grpc_server_handling_seconds_count{" + Put, 3),
            ("grpc_server_handled_total{grpc_code=\"OK\"," + Put, 2),
            ("grpc_server_handled_total{grpc_code=\"InvalidArgument\"," + Put, 1),
            ("etcd_network_client_grpc_received_bytes_total", 9), ("etcd_server_health_success", 1),
            ("etcd_server_proposals_failed_total", 0),
        ];
        Assert.Equal(expected, expected.Select(one => (one.Series, GrowthOf(one.Series))));
        Assert.True(GrowthOf("etcd_disk_wal_fsync_duration_seconds_count") >= 4);
        Assert.True(GrowthOf("etcd_disk_wal_fsync_duration_seconds_sum") > 0);
        Assert.Equal((1, 1), (after["etcd_server_has_leader"], after["etcd_server_is_leader"]));

        double GrowthOf(string series) => after[series] - before.GetValueOrDefault(series);
    }

    [Fact]
    public async Task Heap_metrics_include_an_object_that_survived_a_full_collection()
    {
        var held = new byte[64 << 20];
        GC.Collect();

        // A young collection does not visit large objects, and must not replace the figure.
        GC.Collect(0);
        var page = await ScrapeAsync();

        Assert.InRange(page["dotnet_gc_live_bytes"], held.Length, double.MaxValue);
        Assert.InRange(page["dotnet_gc_committed_bytes"], held.Length, double.MaxValue);
        GC.KeepAlive(held);
    }

    [Fact]
    public async Task Lease_metrics_use_the_etcd_metric_names()
    {
        var revoked = await node.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 1000 });
        var expired = await node.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 1 });
        using var renewals = node.Lease.LeaseKeepAlive();
        foreach (var id in (long[])[revoked.ID, 404, revoked.ID, revoked.ID])
        {
            await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = id });
            Assert.True(await renewals.ResponseStream.MoveNext());
        }

        await node.Lease.LeaseRevokeAsync(new LeaseRevokeRequest { ID = revoked.ID });
        await Wait.UntilAsync(
            async () => (await node.Lease.LeaseTimeToLiveAsync(new() { ID = expired.ID })).TTL < 0);

        var page = await ScrapeAsync();
        Assert.Equal(
            (2, 3, 2, 1),
            (page["etcd_debugging_lease_granted_total"], page["etcd_debugging_lease_renewed_total"],
                page["etcd_debugging_lease_revoked_total"], page["etcd_server_lease_expired_total"]));
    }

    [Fact]
    public async Task Watch_cancelled_by_its_client_is_counted_as_cancelled_and_the_watch_gauges_return_to_zero()
    {
        using (var call = node.Watch.Watch())
        {
            await node.PutAsync("w", "");
            await call.RequestStream.WriteAsync(
                new WatchRequest { CreateRequest = new() { Key = GrpcNode.Bytes("w"), StartRevision = 1 } });
            Assert.True(await call.ResponseStream.MoveNext() && await call.ResponseStream.MoveNext());

            // Wait for the pending events metric to reach 0. The client may receive the event before the node has
            // updated that metric.
            await Wait.UntilAsync(async () => (await WatchFiguresAsync()).Last() == 0);
            Assert.Equal([1, 1, 1, 0], await WatchFiguresAsync());
        }

        await Wait.UntilAsync(async () =>
            (await ScrapeAsync())["grpc_server_handled_total{grpc_code=\"Canceled\"," + Watch] > 0);
        await Wait.UntilAsync(async () => (await WatchFiguresAsync()).Take(2).Sum() == 0);
        Assert.Equal([0, 0, 1, 0], await WatchFiguresAsync());
    }

    [Fact]
    public async Task Calls_end_with_an_error_if_a_trace_listener_throws()
    {
        var (trace, key) = (ActivityTraceId.CreateRandom(), GrpcNode.Bytes("t"));
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == ServerTraces.SourceName,
            Sample = (ref options) => options.TraceId == trace ? throw new InvalidOperationException() : default,
        };
        ActivitySource.AddActivityListener(listener);
        var headers = new Metadata { { "traceparent", $"00-{trace}-00000000000000a1-01" } };
        var deadline = DateTime.UtcNow.AddSeconds(20);

        var put = GrpcNode.RefusalOfAsync(node.Kv.PutAsync(new PutRequest { Key = key }, headers, deadline));
        var get = GrpcNode.RefusalOfAsync(node.Kv.RangeAsync(new RangeRequest { Key = key }, headers, deadline));

        Assert.Equal((StatusCode.Unknown, StatusCode.Unknown), ((await put).Code, (await get).Code));
    }

    [Fact]
    public async Task Traced_write_continues_the_client_trace_with_a_child_span_for_each_step()
    {
        var (trace, spans) = (ActivityTraceId.CreateRandom(), new ConcurrentQueue<Activity>());
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == ServerTraces.SourceName,
            Sample = (ref options) => options.TraceId == trace ? ActivitySamplingResult.AllDataAndRecorded : default,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);

        await node.Kv.PutAsync(
            new PutRequest { Key = GrpcNode.Bytes("t") },
            new Metadata { { "traceparent", $"00-{trace}-00000000000000a1-01" } });

        Assert.Equal(
            ["commit", "apply queue", "apply", "answer", "longest sync meanwhile", "etcdserverpb.KV/Put"],
            spans.Select(static span => span.DisplayName));
        Assert.Equal("00000000000000a1", spans.Last().ParentSpanId.ToString());
        Assert.All(spans.SkipLast(1), span => Assert.Equal(spans.Last().SpanId, span.ParentSpanId));
    }

    [Fact]
    public async Task Histogram_bucket_bounds_are_inclusive()
    {
        var (times, page) = (new Durations(), new MetricsPage());
        foreach (var bound in Durations.Bounds)
        {
            times.Add(bound);
            times.Add(bound + TimeSpan.FromTicks(1));
        }

        page.Histogram("t", "Times.", times);

        using var text = new MemoryStream();
        await page.PrintAsync(text, CancellationToken.None);
        var series = Parse(Encoding.UTF8.GetString(text.ToArray()));
        Assert.Equal(
            [.. Durations.Bounds.Select(static (_, at) => (2.0 * at) + 1), times.Count],
            series.Where(static one => one.Key.Contains("bucket")).Select(static one => one.Value));
        Assert.Equal(7, series["t_bucket{le=\"0.001\"}"]);
        Assert.Equal(2 * Durations.Bounds.Sum(static bound => bound.TotalSeconds), series["t_sum"], precision: 4);
    }

    [Fact]
    public async Task Recording_request_metrics_allocates_no_memory()
    {
        await using var api = await ApiUnderTest.StartAsync(
            new ServerOptions { ListenClientUrls = ["http://127.0.0.1:0"], SlowRequest = TimeSpan.FromHours(1) });
        var tally = new MethodStats("/etcdserverpb.KV/Put", MethodType.Unary);
        var options = new Server.Services.CallOptions(
            Deadline.After(TimeProvider.System, TimeSpan.FromHours(1)), Caller.Node);
        var command = new Mvcc.CompactCommand();

        // Use the minimum of several rounds, because the first ones include loading and JIT compilation.
        var bytes = Enumerable.Range(0, 10).Min(_ =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            tally.End(StatusCode.OK, TimeSpan.FromMilliseconds(3));
            api.Services.Monitor.RecordProposal(command, ProposeOutcome.Done(default, default), options);
            api.Services.Monitor.RecordRead(new ReadOutcome(Confirmed: true, Refused: null, default), default, options);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        });

        Assert.Equal(0, bytes);
    }

    private static OrderedDictionary<string, double> Parse(string page) => new(
        from line in page.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        where line[0] != '#'
        let parts = line.Split(' ')
        select KeyValuePair.Create(
            parts[0], double.Parse(parts[1].Replace("+Inf", "Infinity"), CultureInfo.InvariantCulture)));

    private async Task<OrderedDictionary<string, double>> ScrapeAsync() =>
        Parse((await node.Node.GetAsync("/metrics")).Text);

    private async Task<IEnumerable<double>> WatchFiguresAsync()
    {
        var series = await ScrapeAsync();
        return new[] { "watch_stream", "watcher", "events", "pending_events" }
            .Select(name => series[$"etcd_debugging_mvcc_{name}_total"]);
    }
}

using System.Globalization;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;
using static Quorate.Server.Tests.Grpc.Http2Wire;

namespace Quorate.Checks;

/// <summary>
/// Greedy clients ask a node with a heap limit for far more than it has, while a modest client puts, gets, renews a
/// lease and probes /health. The node must stay up and serve the modest client. Each load gets a new node.
/// </summary>
internal sealed class MemoryBudget(CheckContext context) : ICheck
{
    private readonly string[] _parts = context.Parts([.. DefineLoads().Select(static load => load.Name)]);
    private readonly int _heapMiB = context.Number("--heap-mib", 384);
    private readonly TimeSpan _holdTime = TimeSpan.FromSeconds(context.Size(4, whenShort: 1));

    public Task<string?> FindSkipReasonAsync() => Prerequisites.LinuxAsync();

    public async Task<bool> RunAsync()
    {
        var limited = new Build(
            ["env", $"DOTNET_GCHeapHardLimit={(long)_heapMiB << 20:x}", .. context.Build.Command]);
        var failed = false;
        Console.WriteLine(
            "| load | peak RSS, MiB | budget used, MiB | afterwards, MiB | modest client | greedy calls |");
        Console.WriteLine("|---|--:|--:|--:|---|---|");
        foreach (var (name, values, run) in DefineLoads().Where(load => _parts.Contains(load.Name)))
        {
            await using var cluster = context.NewCluster(nodes: 1, name, build: limited);
            await cluster.StartAllAsync();
            var node = cluster.Nodes[0];
            using var load = new GreedyLoad(node.Url);
            await load.FillAsync(values);
            var (peak, used, errors) = (0L, 0L, new SortedSet<string>());
            var running = Task.Run(() => run(load)).WaitAsync(TimeSpan.FromSeconds(30));
            var held = running.ContinueWith(_ => Task.Delay(_holdTime), TaskScheduler.Default).Unwrap();
            while (!held.IsCompleted && node.IsRunning)
            {
                errors.Add(await ModestRoundAsync(node.Url));
                used = Math.Max(used, await UsedAsync(node.Url));
                peak = Math.Max(peak, node.IsRunning ? node.ResidentBytes : 0);
                await Task.Delay(100);
            }

            load.Dispose();
            for (var polls = 0; polls < 300 && await UsedAsync(node.Url) >= 1 << 20; polls++)
            {
                await Task.Delay(100);
            }

            errors.Remove("");
            var isOutOfMemory = node.ReadLog()
                .Any(static line => line.Contains("OutOfMemory", StringComparison.Ordinal)
                    || line.Contains("Insufficient memory", StringComparison.Ordinal));
            var verdict = !node.IsRunning ? "the node exited"
                : isOutOfMemory ? "OutOfMemoryException in the node"
                : errors.Count > 0 ? string.Join(", ", errors)
                : "served";
            failed |= verdict != "served";
            Console.WriteLine(
                $"| {name} | {peak >> 20} | {used >> 20} | {await UsedAsync(node.Url) >> 20} "
                + $"| {verdict} | {load.Outcomes} |");
            await cluster.DisposeAsync();
            Directory.Delete(node.Data, recursive: true);
        }

        return !failed;
    }

    private static (string Name, int Values, Func<GreedyLoad, Task> Run)[] DefineLoads()
    {
        var one = new RangeRequest { Key = ByteString.CopyFromUtf8("large/000") };
        var all = new RangeRequest { Key = one.Key, RangeEnd = ByteString.CopyFromUtf8("large0") };
        var txn = new TxnRequest { Success = { new RequestOp { RequestRange = one } } };
        var watch = new WatchRequest { CreateRequest = new() { Key = one.Key, StartRevision = 1 } };
        var renewals = Enumerable.Repeat(Message(new LeaseKeepAliveRequest { ID = 1 }.ToByteArray()), 300)
            .SelectMany(m => m);
        var watchers = Enumerable.Repeat(
            Message(new WatchRequest { CreateRequest = new() { Key = one.Key } }.ToByteArray()), 500)
            .SelectMany(m => m);
        byte[] unfinished = [0, 0, 16, 0, 0, .. new byte[15 << 10]];
        var (get, post) = ("GET /key/large/000 HTTP/1.1\r\nHost: h\r\n\r\n", "PUT /key/k HTTP/1.1\r\nHost: h\r\n");
        return
        [
            ("none", 1, _ => Task.CompletedTask),
            ("unread-range", 1, load => load.Http2Async(20, 200, Rpc("KV/Range"), Message(one.ToByteArray()))),
            ("unread-txn", 1, load => load.Http2Async(20, 200, Rpc("KV/Txn"), Message(txn.ToByteArray()))),
            ("unread-stream", 1, load => load.Http2Async(20, 200, Rpc("KV/RangeStream"), Message(one.ToByteArray()))),
            ("unread-watch", 1, load => load.Http2Async(20, 200, Rpc("Watch/Watch"), Message(watch.ToByteArray()))),
            ("unread-http2", 1, load => load.Http2Async(20, 200, PlainHeadersOf("GET", "/key/large/000"), [])),
            ("unread-gateway", 1, load => load.Http2Async(
                20, 200, PlainHeadersOf("POST", "/v3/kv/range"), Encoding.UTF8.GetBytes($"{one}"))),
            ("unread-http1", 1, load => load.Http1Async(300, string.Concat(Enumerable.Repeat(get, 20)), bodyBytes: 0)),
            ("empty-watches", 1, load => load.Http2Async(5, 20_000, Rpc("Watch/Watch"), [], frames: 0, ends: false)),
            ("watchers", 1, load => load.Http2Async(5, 200, Rpc("Watch/Watch"), [.. watchers], ends: false)),
            ("renewals", 1, load => load.Http2Async(5, 500, Rpc("Lease/LeaseKeepAlive"), [.. renewals], ends: false)),
            ("unfinished-http2", 1, load => load.Http2Async(
                20, 300, Rpc("KV/Put"), unfinished, frames: 8, ends: false)),
            ("unfinished-http1", 1, load => load.Http1Async(400, $"{post}Content-Length: 1048577\r\n\r\n", 1 << 20)),
            ("connections", 1, load => load.Http2Async(2000, 1, Rpc("Watch/Watch"), [], frames: 0, ends: false)),
            ("huge-range", 300, load => load.CallAsync(4, kv => kv.RangeAsync(all).ResponseAsync)),
            ("busy-reads", 1, load => load.CallAsync(1000, kv => kv.RangeAsync(one).ResponseAsync)),
            ("busy-puts", 1, load => load.CallAsync(
                200, kv => kv.PutAsync(new PutRequest { Key = one.Key, Value = GreedyLoad.Value }).ResponseAsync)),
        ];
    }

    private static byte[] Rpc(string method) => HeadersOf($"/etcdserverpb.{method}");

    // Sends one round of a well-behaved client's requests over new connections. Returns the error, if any.
    private static async Task<string> ModestRoundAsync(string url)
    {
        using var channel = GrpcChannel.ForAddress(url);
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(10) };
        var (kv, leases) = (new KV.KVClient(channel), new Lease.LeaseClient(channel));
        var key = ByteString.CopyFromUtf8("small");
        var options = new CallOptions(deadline: DateTime.UtcNow.AddSeconds(10));
        try
        {
            await kv.PutAsync(new PutRequest { Key = key, Value = key }, options);
            await kv.RangeAsync(new RangeRequest { Key = key }, options);
            var lease = await leases.LeaseGrantAsync(new LeaseGrantRequest { TTL = 60 }, options);
            using var renewal = leases.LeaseKeepAlive(options);
            await renewal.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease.ID });
            await renewal.ResponseStream.MoveNext();
            await http.GetStringAsync($"{url}/health");
            return "";
        }
        catch (Exception e) when (e is RpcException or HttpRequestException or OperationCanceledException)
        {
            return e is RpcException rpc ? $"{rpc.StatusCode} ({rpc.Status.Detail})" : "/health failed";
        }
    }

    // Returns the bytes in use from the node's memory budget, or 0 if that metric is unavailable.
    private static async Task<long> UsedAsync(string url)
    {
        const string Series = "quorate_memory_budget_used_bytes ";
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(10) };
        try
        {
            var line = (await http.GetStringAsync($"{url}/metrics")).Split('\n')
                .FirstOrDefault(static line => line.StartsWith(Series, StringComparison.Ordinal));
            return (long)double.Parse(line?[Series.Length..] ?? "0", CultureInfo.InvariantCulture);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            return 0;
        }
    }
}

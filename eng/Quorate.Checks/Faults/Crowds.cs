using System.Diagnostics;
using System.Text;
using Google.Protobuf;
using Grpc.Net.Client;
using Quorate.Protocol;
using Quorate.Server.Tests.Grpc;

namespace Quorate.Checks;

/// <summary>
/// Measures how large numbers of streams, watchers or leases at one node affect other clients, and how much memory they
/// take. Every put must succeed, and watchers must get every event. The scenarios "prefixes", "expiry" and "renewals"
/// compare timings with the etcd given by --etcd, and are left out of a short run.
/// </summary>
internal sealed class Crowds(CheckContext context) : ICheck
{
    private readonly string[] _names = context.Parts(
    [
        "resets", "unread", "stalled", "watchers", "streams", "leases",
        .. context.IsShort ? Array.Empty<string>() : ["prefixes", "expiry", "renewals"],
    ]);

    private readonly Build? _etcd =
        context.Text("--etcd", File.Exists("/usr/bin/etcd") ? "/usr/bin/etcd" : "") is { Length: > 0 } path
            ? Build.OfEtcd(path)
            : null;

    private readonly int _clients = context.Number("--clients", 4);
    private readonly int _sample = context.Size(20_000, whenShort: 300);
    private bool _failed;

    public async Task<bool> RunAsync()
    {
        await CompareAsync();
        (string Name, Func<Scene, Task> Play)[] parts =
        [
            ("resets", ResetsAsync), ("unread", UnreadAsync), ("stalled", StalledAsync), ("watchers", WatchersAsync),
            ("streams", StreamsAsync), ("leases", LeasesAsync),
        ];
        if (parts.Any(part => _names.Contains(part.Name)))
        {
            Console.WriteLine();
            Console.WriteLine("| Crowd | Puts | Per second | Median, ms | p99, ms | Longest, ms | MiB |");
            Console.WriteLine("|---|--:|--:|--:|--:|--:|--:|");
        }

        foreach (var (name, play) in parts.Where(part => _names.Contains(part.Name)))
        {
            await using var cluster = context.NewCluster(nodes: 1, name);
            await cluster.StartAllAsync();
            var node = cluster.Nodes[0];
            using var channel = GrpcChannel.ForAddress(
                node.Url, new GrpcChannelOptions { MaxReceiveMessageSize = null });
            var scene = new Scene(node, channel, new PutMeter(channel, _clients, static at => $"put/{at % 1000}"));
            await scene.Puts.TimesAsync(_sample);
            Print($"{name}: no crowd", await scene.Puts.TimesAsync(_sample), node);
            try
            {
                await play(scene);
            }
            catch (Exception e) when (
                e is Grpc.Core.RpcException or InvalidOperationException or IOException or OperationCanceledException)
            {
                Console.WriteLine($"{name} failed: {e.Message}");
                _failed = true;
            }
        }

        return !_failed;
    }

    private async Task CompareAsync()
    {
        (string Name, string Crowd, int Size, bool Scales, Func<CrowdScenarios, int, Task<Measurement[]>> Run)[] all =
        [
            ("prefixes", "prefix watchers", 5000, true, static (node, size) => node.PrefixWatchersAsync(size)),
            ("expiry", "expiring leases", 10_000, true, static (node, size) => node.ExpiringLeasesAsync(size)),
            ("renewals", "heavy readers", 500, false, static (node, size) => node.RenewalsUnderReadsAsync(size)),
        ];
        if (all.Any(part => _names.Contains(part.Name)))
        {
            Console.WriteLine("| Crowd | Measurement | Quorate | etcd | Quorate, crowd × 10 |");
            Console.WriteLine("|---|---|--:|--:|--:|");
        }

        foreach (var (name, crowd, size, scales, run) in all.Where(part => _names.Contains(part.Name)))
        {
            var ours = await MeasureAsync($"{name}-quorate", context.Build, node => run(node, size));
            var theirs = _etcd is null ? [] : await MeasureAsync($"{name}-etcd", _etcd, node => run(node, size));
            var tenfold =
                scales ? await MeasureAsync($"{name}-tenfold", context.Build, node => run(node, 10 * size)) : [];
            foreach (var (at, row) in ours.Index())
            {
                Console.WriteLine(
                    $"| {size:N0} {crowd} | {row.Name} | {Cell(ours)} | {Cell(theirs)} | {Cell(tenfold)} |");

                string Cell(Measurement[] column) => at < column.Length ? column[at].Text : "-";
            }
        }
    }

    private async Task<Measurement[]> MeasureAsync(
        string name, Build server, Func<CrowdScenarios, Task<Measurement[]>> run)
    {
        await using var cluster = context.NewCluster(nodes: 1, name, build: server);
        cluster.Start(cluster.Nodes[0]);
        await cluster.WaitForHealthAsync(TimeSpan.FromMinutes(1));
        using var scenarios = new CrowdScenarios(cluster.Nodes[0]);
        try
        {
            return await run(scenarios);
        }
        catch (Exception e) when (e is Grpc.Core.RpcException or InvalidOperationException or IOException)
        {
            Console.WriteLine($"{name} failed: {e.Message}");
            _failed = true;
            return [];
        }
    }

    private static void Print(string what, PutFigures figures, ClusterNode node) =>
        Console.WriteLine($"| {what} | {figures.Cells} | {node.ResidentBytes >> 20} |");

    // Each stream asks for a key and is reset before the response.
    private async Task ResetsAsync(Scene scene)
    {
        var streams = context.Size(100_000, whenShort: 10_000);
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8("put/1") };
        var message = Http2Wire.Message(request.ToByteArray());
        var headers = Http2Wire.HeadersOf("/etcdserverpb.KV/Range");
        foreach (var takesAll in (bool[])[true, false])
        {
            using var wire = await Http2Wire.ConnectAsync(scene.Node.Url, takesAll: takesAll);
            var answer = wire.StatusOfAsync((2 * streams) + 1);
            var clock = Stopwatch.StartNew();
            var figures = await scene.Puts.WhileAsync(Task.Run(() => FloodAsync(wire)));
            var how = takesAll ? "opened and reset" : "reset by a client that reads no responses";
            Print($"{streams} streams {how}, {clock.Elapsed.TotalSeconds:F0} s", figures, scene.Node);
            if (takesAll)
            {
                var isAnswered = await answer == 0;
                Console.WriteLine($"  the next call on that connection {(isAnswered ? "succeeded" : "failed")}");
            }

            Print("afterwards", await scene.Puts.TimesAsync(_sample), scene.Node);
        }

        async Task FloodAsync(Http2Wire wire)
        {
            for (var i = 0; i <= streams; i++)
            {
                var stream = (2 * i) + 1;
                byte[][] frames =
                [
                    Http2Wire.Frame(Http2Wire.Headers, Http2Wire.EndHeaders, stream, headers),
                    Http2Wire.Frame(Http2Wire.Data, Http2Wire.EndStream, stream, message),
                    Http2Wire.Frame(Http2Wire.Reset, 0, stream, [0, 0, 0, 8]),
                ];
                try
                {
                    await wire.SendAsync(i < streams ? frames : frames[..2]);
                }
                catch (IOException)
                {
                    Console.WriteLine($"  the node has closed the connection after {i} of them");
                    return;
                }
            }
        }
    }

    // Simulates clients that start calls and never finish them.
    private async Task UnreadAsync(Scene scene)
    {
        const int Calls = 5000;
        var range = new RangeRequest { Key = ByteString.CopyFromUtf8("large") };
        var txn = new TxnRequest { Success = { new RequestOp { RequestRange = range } } };
        var put = await new KV.KVClient(scene.Channel).PutAsync(
            new PutRequest { Key = range.Key, Value = ByteString.CopyFrom(new byte[1 << 20]) });
        using (var wire = await Http2Wire.ConnectAsync(scene.Node.Url))
        {
            var headers = Http2Wire.HeadersOf("/etcdserverpb.KV/Put");
            for (var stream = 1; stream < 2 * Calls; stream += 2)
            {
                await wire.SendAsync(
                    Http2Wire.Frame(Http2Wire.Headers, Http2Wire.EndHeaders, stream, headers),
                    Http2Wire.Frame(Http2Wire.Data, 0, stream, [0, 0, 16, 0, 0, 1]));
            }

            Print(
                $"{Calls} puts that announce 1 MiB and send a byte", await scene.Puts.TimesAsync(_sample), scene.Node);
        }

        var watch = Creation("large", "");
        watch.CreateRequest.StartRevision = put.Header.Revision;
        (string Name, byte[] Headers, byte[] Body)[] reads =
        [
            Call("KV/Range", range), Call("KV/Txn", txn), Call("KV/RangeStream", range), Call("Watch/Watch", watch),
            ("GET /key", Http2Wire.PlainHeadersOf("GET", "/key/large"), []),
            ("the gateway", Http2Wire.PlainHeadersOf("POST", "/v3/kv/range"), Encoding.UTF8.GetBytes($"{range}")),
        ];
        foreach (var (name, headers, body) in reads)
        {
            // Start timing puts before connecting, so that the timing also covers the node's cleanup of the previous
            // iteration's connection.
            var puts = scene.Puts.TimesAsync(_sample);
            using var wire = await Http2Wire.ConnectAsync(scene.Node.Url, window: 0);
            await wire.RepeatAsync(headers, body, Calls);
            Print($"{Calls} responses of 1 MiB from {name}, never read", await puts, scene.Node);
        }

        Print("afterwards", await scene.Puts.TimesAsync(_sample), scene.Node);

        static (string, byte[], byte[]) Call(string method, IMessage request) =>
            (method, Http2Wire.HeadersOf($"/etcdserverpb.{method}"), Http2Wire.Message(request.ToByteArray()));
    }

    // A stalled watcher must receive all missed events once it resumes reading.
    private async Task StalledAsync(Scene scene)
    {
        var puts = context.Size(100_000, whenShort: 5000);
        Print($"{puts} puts without a watch", await scene.Puts.TimesAsync(puts), scene.Node);
        var (watch, revision) = await WatchAsync(scene, "put/", "put0");
        var seconds = context.Size(60, whenShort: 2);
        var stall = Task.Delay(TimeSpan.FromSeconds(seconds));
        Print($"{puts} puts beside a stalled watcher", await scene.Puts.TimesAsync(puts), scene.Node);
        await stall;
        Print($"after it has stalled for {seconds} s", await scene.Puts.TimesAsync(_sample), scene.Node);
        var clock = Stopwatch.StartNew();
        var received = 0;
        while (received < puts && await watch.ResponseStream.MoveNext(default))
        {
            foreach (var change in watch.ResponseStream.Current.Events)
            {
                Demand(change.Kv.ModRevision == ++revision, $"revision {revision} is missing");
                received++;
            }
        }

        Demand(received >= puts, "the stream has ended");
        Console.WriteLine($"  the watcher caught up in {clock.ElapsedMilliseconds} ms");
        watch.Dispose();
    }

    private async Task WatchersAsync(Scene scene)
    {
        const int Watchers = 1000;
        var puts = context.Size(50_000, whenShort: 2000);
        var (watch, _) = await WatchAsync(scene, "put/0", "");
        for (var i = 1; i < Watchers; i++)
        {
            await watch.RequestStream.WriteAsync(Creation($"put/{i}", ""));
            Demand(await watch.ResponseStream.MoveNext(default), "the stream has ended");
        }

        var reading = ReadAsync(watch, puts);
        Print($"{Watchers} watchers of a key each on one stream", await scene.Puts.TimesAsync(puts), scene.Node);
        await reading;
    }

    // Every stream watches every key.
    private async Task StreamsAsync(Scene scene)
    {
        var (streams, puts) = (1000, context.Size(2000, whenShort: 50));
        var all = new List<Task>();
        for (var i = 0; i < streams; i++)
        {
            var (watch, _) = await WatchAsync(scene, "put/", "put0");
            all.Add(ReadAsync(watch, puts));
        }

        Print($"{streams} streams that receive no events", await OthersAsync(scene), scene.Node);
        Print($"{streams} streams that receive every event", await scene.Puts.TimesAsync(puts), scene.Node);
        await Task.WhenAll(all);
    }

    private async Task LeasesAsync(Scene scene)
    {
        var (leases, ttl) = context.IsShort ? (1000, 4) : (10_000, 15);
        var kv = new KV.KVClient(scene.Channel);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = 64 };
        var granting = Parallel.ForAsync(0, leases, parallel, async (at, _) =>
            await LeaseExpiry.GrantAsync(scene.Channel, $"leased/{at}", ttl, context.IsShort));
        Print($"while {leases} leases are granted", await scene.Puts.WhileAsync(granting), scene.Node);
        Print("before they expire", await scene.Puts.TimesAsync(_sample), scene.Node);
        await UntilAsync(static (left, all) => left < all);
        Print("while they expire", await scene.Puts.WhileAsync(UntilAsync(static (left, _) => left == 0)), scene.Node);
        Print("afterwards", await scene.Puts.TimesAsync(_sample), scene.Node);

        async Task UntilAsync(Func<long, long, bool> holds)
        {
            var range = new RangeRequest
            {
                Key = ByteString.CopyFromUtf8("leased/"),
                RangeEnd = ByteString.CopyFromUtf8("leased0"),
                CountOnly = true,
            };
            await Cluster.WaitAsync(
                "expiry", TimeSpan.FromMinutes(3), async () => holds((await kv.RangeAsync(range)).Count, leases));
        }
    }

    private Task<PutFigures> OthersAsync(Scene scene) =>
        new PutMeter(scene.Channel, _clients, static at => $"other/{at % 1000}").TimesAsync(_sample);

    private static WatchRequest Creation(string key, string end) => new()
    {
        CreateRequest = new WatchCreateRequest
        {
            Key = ByteString.CopyFromUtf8(key),
            RangeEnd = ByteString.CopyFromUtf8(end),
        },
    };

    private static async Task<(Grpc.Core.AsyncDuplexStreamingCall<WatchRequest, WatchResponse> Watch, long Revision)>
        WatchAsync(
        Scene scene, string key, string end)
    {
        var watch = new Watch.WatchClient(scene.Channel).Watch();
        await watch.RequestStream.WriteAsync(Creation(key, end));
        Demand(await watch.ResponseStream.MoveNext(default), "the stream has ended");
        return (watch, watch.ResponseStream.Current.Header.Revision);
    }

    private static async Task ReadAsync(
        Grpc.Core.AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch, int events)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        for (var received = 0; received < events; received += watch.ResponseStream.Current.Events.Count)
        {
            Demand(
                await watch.ResponseStream.MoveNext(patience.Token), $"the stream has ended after {received} events");
        }

        watch.Dispose();
    }

    private static void Demand(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw new InvalidOperationException(otherwise);
        }
    }

    private sealed record Scene(ClusterNode Node, GrpcChannel Channel, PutMeter Puts);
}

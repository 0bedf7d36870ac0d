#:project Quorate.Eng/Quorate.Eng.csproj
#:property PublishAot=false
// Crowds at the client port of one node: what does a put cost meanwhile, and how much memory do they take?
//
//   dotnet run eng/crowds.cs -- [--only NAME] [--clients 4] [--port-base 25900]
//
// NAME: resets, unread, stalled, watchers, streams or leases. Each part has a node of its own. Needs the Release build
// of src/Quorate.Cli. Exit code: 0 all was answered, 1 something was not, 2 wrong options.

using System.Diagnostics;
using System.Text;
using Google.Protobuf;
using Grpc.Net.Client;
using Quorate.Eng;
using Quorate.Eng.Etcd;
using Quorate.Protocol;
using Quorate.Server.Tests.Grpc;
using Cluster = Quorate.Eng.Cluster;

string only;
int clients, portBase;
try
{
    var arguments = new Arguments(args);
    only = arguments.Text("--only", "");
    clients = arguments.Number("--clients", 4);
    portBase = arguments.Number("--port-base", 25_900);
    arguments.RefuseOthers();
}
catch (ArgumentException e)
{
    Console.Error.WriteLine($"crowds: {e.Message}");
    return 2;
}

var folder = Checkout.NewFolder("crowds");
var build = Build.In(Checkout.Root);
var failed = false;
(string Name, Func<Scene, Task> Play)[] parts =
[
    ("resets", ResetsAsync), ("unread", UnreadAsync), ("stalled", StalledAsync), ("watchers", WatchersAsync),
    ("streams", StreamsAsync), ("leases", LeasesAsync),
];
if (only.Length > 0 && !parts.Any(part => part.Name == only))
{
    Console.Error.WriteLine($"crowds: --only takes {string.Join(", ", parts.Select(static part => part.Name))}");
    return 2;
}

Console.WriteLine("| crowd | puts | a second | median, ms | 99 %, ms | longest, ms | MiB |");
Console.WriteLine("|---|---|---|---|---|---|---|");
foreach (var (name, play) in parts.Where(part => only.Length == 0 || part.Name == only))
{
    await using var cluster = new Cluster(Path.Combine(folder, name), portBase, nodes: 1, build);
    Directory.CreateDirectory(Path.Combine(folder, name));
    await cluster.StartAllAsync();
    var node = cluster.Nodes[0];
    using var channel = GrpcChannel.ForAddress(node.Url, new GrpcChannelOptions { MaxReceiveMessageSize = null });
    var scene = new Scene(node, channel, new PutMeter(channel, clients, static at => $"put/{at % 1000}"));
    await scene.Puts.TimesAsync(20_000);
    Print($"{name}: nobody", await scene.Puts.TimesAsync(20_000), node);
    try
    {
        await play(scene);
    }
    catch (Exception e) when (
        e is Grpc.Core.RpcException or InvalidOperationException or IOException or OperationCanceledException)
    {
        Console.WriteLine($"{name} failed: {e.Message}");
        failed = true;
    }
}

return failed ? 1 : 0;

static void Print(string what, PutFigures figures, ClusterNode node) =>
    Console.WriteLine($"| {what} | {figures.Cells} | {node.ResidentBytes >> 20} |");

// Each asks for a key, and is gone before it can be answered.
async Task ResetsAsync(Scene scene)
{
    const int Streams = 100_000;
    var request = new RangeRequest { Key = ByteString.CopyFromUtf8("put/1") };
    var message = Http2Wire.Message(request.ToByteArray());
    var headers = Http2Wire.HeadersOf("/etcdserverpb.KV/Range");
    foreach (var takesAll in (bool[])[true, false])
    {
        using var wire = await Http2Wire.ConnectAsync(scene.Node.Url, takesAll: takesAll);
        var answer = wire.StatusOfAsync((2 * Streams) + 1);
        var clock = Stopwatch.StartNew();
        var figures = await scene.Puts.WhileAsync(Task.Run(() => FloodAsync(wire)));
        var how = takesAll ? "opened and reset" : "reset by a client that takes no answers";
        Print($"{Streams} streams {how}, {clock.Elapsed.TotalSeconds:F0} s", figures, scene.Node);
        if (takesAll)
        {
            var isAnswered = await answer == 0;
            Console.WriteLine($"  the next call on that connection is {(isAnswered ? "" : "not ")}answered");
        }

        Print("then", await scene.Puts.TimesAsync(20_000), scene.Node);
    }

    async Task FloodAsync(Http2Wire wire)
    {
        for (var i = 0; i <= Streams; i++)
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
                await wire.SendAsync(i < Streams ? frames : frames[..2]);
            }
            catch (IOException)
            {
                Console.WriteLine($"  the node has closed the connection after {i} of them");
                return;
            }
        }
    }
}

// Clients that begin what they do not finish.
async Task UnreadAsync(Scene scene)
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

        Print($"{Calls} puts that announce 1 MiB and send a byte", await scene.Puts.TimesAsync(20_000), scene.Node);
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
        // The puts also see the end of the connection before this one.
        var puts = scene.Puts.TimesAsync(20_000);
        using var wire = await Http2Wire.ConnectAsync(scene.Node.Url, window: 0);
        await wire.RepeatAsync(headers, body, Calls);
        Print($"{Calls} answers of 1 MiB from {name}, never read", await puts, scene.Node);
    }

    Print("then", await scene.Puts.TimesAsync(20_000), scene.Node);

    static (string, byte[], byte[]) Call(string method, IMessage request) =>
        (method, Http2Wire.HeadersOf($"/etcdserverpb.{method}"), Http2Wire.Message(request.ToByteArray()));
}

// What it has missed must come once it reads again.
async Task StalledAsync(Scene scene)
{
    const int Puts = 100_000;
    Print($"{Puts} puts without a watch", await scene.Puts.TimesAsync(Puts), scene.Node);
    var (watch, revision) = await WatchAsync(scene, "put/", "put0");
    var minute = Task.Delay(TimeSpan.FromMinutes(1));
    Print($"{Puts} puts behind a watch that stands still", await scene.Puts.TimesAsync(Puts), scene.Node);
    await minute;
    Print("when it has stood for a minute", await scene.Puts.TimesAsync(20_000), scene.Node);
    var clock = Stopwatch.StartNew();
    var told = 0;
    while (told < Puts && await watch.ResponseStream.MoveNext(default))
    {
        foreach (var change in watch.ResponseStream.Current.Events)
        {
            Demand(change.Kv.ModRevision == ++revision, $"revision {revision} is missing");
            told++;
        }
    }

    Demand(told >= Puts, "the stream has ended");
    Console.WriteLine($"  it has heard of all of them after {clock.ElapsedMilliseconds} ms");
    watch.Dispose();
}

async Task WatchersAsync(Scene scene)
{
    const int Watchers = 1000, Puts = 50_000;
    var (watch, _) = await WatchAsync(scene, "put/0", "");
    for (var i = 1; i < Watchers; i++)
    {
        await watch.RequestStream.WriteAsync(Creation($"put/{i}", ""));
        Demand(await watch.ResponseStream.MoveNext(default), "the stream has ended");
    }

    var reading = ReadAsync(watch, Puts);
    Print($"{Watchers} watchers of a key each on one stream", await scene.Puts.TimesAsync(Puts), scene.Node);
    await reading;
}

// Everybody wants everything.
async Task StreamsAsync(Scene scene)
{
    const int Streams = 1000, Puts = 2000;
    var all = new List<Task>();
    for (var i = 0; i < Streams; i++)
    {
        var (watch, _) = await WatchAsync(scene, "put/", "put0");
        all.Add(ReadAsync(watch, Puts));
    }

    Print($"{Streams} streams that are not told anything", await OthersAsync(scene), scene.Node);
    Print($"{Streams} streams that are told everything", await scene.Puts.TimesAsync(Puts), scene.Node);
    await Task.WhenAll(all);
}

async Task LeasesAsync(Scene scene)
{
    const int Leases = 10_000;
    var (lease, kv) = (new Lease.LeaseClient(scene.Channel), new KV.KVClient(scene.Channel));
    var granting = Parallel.ForAsync(0, Leases, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (at, stop) =>
    {
        var granted = await lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 15 }, cancellationToken: stop);
        var key = ByteString.CopyFromUtf8($"leased/{at}");
        await kv.PutAsync(new PutRequest { Key = key, Lease = granted.ID }, cancellationToken: stop);
    });
    Print($"while {Leases} leases are granted", await scene.Puts.WhileAsync(granting), scene.Node);
    Print("before they end", await scene.Puts.TimesAsync(20_000), scene.Node);
    await UntilAsync(static (left, all) => left < all);
    Print("while they end", await scene.Puts.WhileAsync(UntilAsync(static (left, _) => left == 0)), scene.Node);
    Print("after that", await scene.Puts.TimesAsync(20_000), scene.Node);

    async Task UntilAsync(Func<long, long, bool> holds)
    {
        var range = new RangeRequest
        {
            Key = ByteString.CopyFromUtf8("leased/"), RangeEnd = ByteString.CopyFromUtf8("leased0"), CountOnly = true,
        };
        while (!holds((await kv.RangeAsync(range)).Count, Leases))
        {
            await Task.Delay(50);
        }
    }
}

Task<PutFigures> OthersAsync(Scene scene) =>
    new PutMeter(scene.Channel, clients, static at => $"other/{at % 1000}").TimesAsync(20_000);

static WatchRequest Creation(string key, string end) => new()
{
    CreateRequest = new WatchCreateRequest
    {
        Key = ByteString.CopyFromUtf8(key), RangeEnd = ByteString.CopyFromUtf8(end),
    },
};

static async Task<(Grpc.Core.AsyncDuplexStreamingCall<WatchRequest, WatchResponse> Watch, long Revision)> WatchAsync(
    Scene scene, string key, string end)
{
    var watch = new Watch.WatchClient(scene.Channel).Watch();
    await watch.RequestStream.WriteAsync(Creation(key, end));
    Demand(await watch.ResponseStream.MoveNext(default), "the stream has ended");
    return (watch, watch.ResponseStream.Current.Header.Revision);
}

static async Task ReadAsync(Grpc.Core.AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch, int events)
{
    using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(5));
    for (var told = 0; told < events; told += watch.ResponseStream.Current.Events.Count)
    {
        Demand(await watch.ResponseStream.MoveNext(patience.Token), $"the stream has ended after {told} events");
    }

    watch.Dispose();
}

static void Demand(bool condition, string otherwise)
{
    if (!condition)
    {
        throw new InvalidOperationException(otherwise);
    }
}

internal sealed record Scene(ClusterNode Node, GrpcChannel Channel, PutMeter Puts);

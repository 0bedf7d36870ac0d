#:project Quorate.Eng/Quorate.Eng.csproj
#:property PublishAot=false
// Do leases end when they should, whatever happens to who leads?
//
//   dotnet run eng/leases.cs -- [--only NAME] [--leases 10000] [--port-base 26500]
//
// NAME: quiet, kill (-9 of the leader), pause (SIGSTOP for 10 s) or elections (every 2 s). Each part grants leases with
// a key each at three nodes, renews half of them once, and watches at a member that stays when the keys go. A key may
// go only when its lease's time has passed since the last renewal that was acknowledged was sent. Needs the Release
// build of src/Quorate.Cli. Exit code: 0 none was early and none is left, 1 otherwise, 2 wrong options.

using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Eng;
using Quorate.Protocol;
using Cluster = Quorate.Eng.Cluster;

string only;
int leases, portBase;
try
{
    var arguments = new Arguments(args);
    only = arguments.Text("--only", "");
    leases = arguments.Number("--leases", 10_000);
    portBase = arguments.Number("--port-base", 26_500);
    arguments.RefuseOthers();
}
catch (ArgumentException e)
{
    Console.Error.WriteLine($"leases: {e.Message}");
    return 2;
}

const int Seconds = 30;
var patience = TimeSpan.FromMinutes(3);
var folder = Checkout.NewFolder("leases");
(string Name, Func<Cluster, ClusterNode, CancellationToken, Task> Disturb)[] parts =
[
    ("quiet", static (_, _, _) => Task.CompletedTask), ("kill", KillAsync), ("pause", PauseAsync),
    ("elections", ElectAsync),
];
if (only.Length > 0 && !parts.Any(part => part.Name == only))
{
    Console.Error.WriteLine($"leases: --only takes {string.Join(", ", parts.Select(static part => part.Name))}");
    return 2;
}

var failed = false;
Console.WriteLine("| what happens | leases | earliest, after its time, s | half | last | left | terms |");
Console.WriteLine("|---|---|---|---|---|---|---|");
foreach (var (name, disturb) in parts.Where(part => only.Length == 0 || part.Name == only))
{
    Directory.CreateDirectory(Path.Combine(folder, name));
    await using var cluster = new Cluster(Path.Combine(folder, name), portBase, 3, Build.In(Checkout.Root));
    var leader = await cluster.StartAllAsync();
    using var channel = GrpcChannel.ForAddress(cluster.Nodes.First(node => node != leader).Url);
    var ends = await GrantAsync(channel);
    using var over = new CancellationTokenSource();
    var term = await TermAsync(channel);
    var disturbance = disturb(cluster, leader, over.Token);
    var late = await WatchAsync(channel, ends);
    await over.CancelAsync();
    await disturbance;
    var terms = await TermAsync(channel) - term;
    late.Sort();
    var left = leases - late.Count;
    failed |= left > 0 || late.Exists(static seconds => seconds < 0) || (terms == 0 && name != "quiet");
    if (late.Count == 0)
    {
        Console.WriteLine($"| {name} | {leases} | - | - | - | {left} | {terms} |");
        continue;
    }

    Console.WriteLine(
        $"| {name} | {leases} | {late[0]:F1} | {late[late.Count / 2]:F1} | {late[^1]:F1} | {left} | {terms} |");
}

return failed ? 1 : 0;

// By key: when its lease may end at the earliest, as a timestamp.
async Task<ConcurrentDictionary<string, long>> GrantAsync(GrpcChannel channel)
{
    var (lease, kv) = (new Lease.LeaseClient(channel), new KV.KVClient(channel));
    var ids = new long[leases];
    var ends = new ConcurrentDictionary<string, long>();
    var together = new ParallelOptions { MaxDegreeOfParallelism = 64 };
    await Parallel.ForAsync(0, leases, together, async (at, stop) =>
    {
        ends[$"leased/{at}"] = Later(Seconds);
        ids[at] = (await lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = Seconds }, cancellationToken: stop)).ID;
        var key = ByteString.CopyFromUtf8($"leased/{at}");
        await kv.PutAsync(new PutRequest { Key = key, Lease = ids[at] }, cancellationToken: stop);
    });
    using var renewals = lease.LeaseKeepAlive();
    for (var at = 0; at < leases; at += 2)
    {
        var end = Later(Seconds);
        await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = ids[at] });
        if (await renewals.ResponseStream.MoveNext(default) && renewals.ResponseStream.Current.TTL == Seconds)
        {
            ends[$"leased/{at}"] = end;
        }
    }

    return ends;
}

// How long after its time each key went, in seconds.
async Task<List<double>> WatchAsync(GrpcChannel channel, ConcurrentDictionary<string, long> ends)
{
    using var limit = new CancellationTokenSource(patience);
    using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: limit.Token);
    await watch.RequestStream.WriteAsync(new WatchRequest
    {
        CreateRequest = new WatchCreateRequest
        {
            Key = ByteString.CopyFromUtf8("leased/"), RangeEnd = ByteString.CopyFromUtf8("leased0"), StartRevision = 1,
            Filters = { WatchCreateRequest.Types.FilterType.Noput },
        },
    });
    List<double> late = [];
    try
    {
        while (late.Count < leases && await watch.ResponseStream.MoveNext(limit.Token))
        {
            late.AddRange(watch.ResponseStream.Current.Events.Select(change =>
                Stopwatch.GetElapsedTime(ends[change.Kv.Key.ToStringUtf8()]).TotalSeconds));
        }
    }
    catch (RpcException e) when (e.StatusCode is StatusCode.Cancelled)
    {
        // What is left then is counted.
    }

    return late;
}

static async Task<ulong> TermAsync(GrpcChannel channel) =>
    (await new Maintenance.MaintenanceClient(channel).StatusAsync(new StatusRequest())).RaftTerm;

static long Later(int seconds) => Stopwatch.GetTimestamp() + (seconds * Stopwatch.Frequency);

static Task KillAsync(Cluster cluster, ClusterNode leader, CancellationToken over)
{
    leader.Kill();
    return Task.CompletedTask;
}

// A short lease is renewed behind the leader's back, which wakes up with a picture in which it is long over.
static async Task PauseAsync(Cluster cluster, ClusterNode leader, CancellationToken over)
{
    using var channel = GrpcChannel.ForAddress(cluster.Nodes.First(node => node != leader).Url);
    var leases = new Lease.LeaseClient(channel);
    var brief = await leases.LeaseGrantAsync(new LeaseGrantRequest { TTL = 7 }, cancellationToken: over);
    await leader.PauseAsync();
    await Task.Delay(TimeSpan.FromSeconds(4), over);
    await RenewForAsync(seconds: 6);
    await leader.ContinueAsync();
    await RenewForAsync(seconds: 4);

    async Task RenewForAsync(int seconds)
    {
        using var renewals = leases.LeaseKeepAlive(cancellationToken: over);
        for (var i = 0; i < seconds; i++)
        {
            await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = brief.ID }, over);
            if (!await renewals.ResponseStream.MoveNext(over) || renewals.ResponseStream.Current.TTL == 0)
            {
                throw new InvalidOperationException("A lease that was renewed in time has ended.");
            }

            await Task.Delay(TimeSpan.FromSeconds(1), over);
        }
    }
}

static async Task ElectAsync(Cluster cluster, ClusterNode leader, CancellationToken over)
{
    for (var i = 0; !over.IsCancellationRequested; i++)
    {
        await cluster.Client.ElectAsync(cluster.Nodes[i % cluster.Nodes.Count].Url);
        await Task.Delay(TimeSpan.FromSeconds(2), over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}

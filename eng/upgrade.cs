#:project Quorate.Eng/Quorate.Eng.csproj
#:property PublishAot=false
// Upgrades a cluster node by node under load, and checks that nothing acknowledged is lost.
//
//   dotnet run eng/upgrade.cs -- --old PATH --new PATH [--port-base 26900]
//
// PATH is a quorate executable, a quorate.dll, or a folder with one of them. The load is puts, nested transactions with
// reads, and leases. Each mixed cluster is led once by an old node and once by a new one, and the members' state hashes
// are compared after each step. An old leader sends a snapshot to a new member, and a new leader to an old one. No
// member may be reported as corrupt. Exit code: 0 nothing is lost and all hashes agree, 1 otherwise, 2 invalid options.

using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Eng;
using Quorate.Protocol;
using Cluster = Quorate.Eng.Cluster;

if (!Arguments.TryRead(
    args,
    "upgrade",
    given => (Old: BuildOf(given, "--old"), New: BuildOf(given, "--new"), Ports: given.Number("--port-base", 26_900)),
    out var options))
{
    return 2;
}

var patience = TimeSpan.FromMinutes(2);
var folder = Checkout.NewFolder("upgrade");
await using var cluster = new Cluster(folder, options.Ports, 3, options.Old) { Flags = ["--snapshot-count", "1000"] };
await cluster.StartAllAsync();
var channels = cluster.Nodes.Select(node => GrpcChannel.ForAddress(node.Url)).ToArray();
var writers = new Writers(cluster, connections: 6, "put");
var gate = new Gate();
var faults = new ConcurrentQueue<string>();
var expected = new ConcurrentDictionary<string, string>();
var leased = new ConcurrentDictionary<long, bool>();
var (transactions, leases, stopped) = (0L, 0L, false);
writers.Start();
var load = Task.WhenAll(Enumerable.Range(0, 3).SelectMany(number =>
    new[] { RepeatAsync(number, TransactAsync), RepeatAsync(number, LeaseAsync) }));

Console.WriteLine("| upgraded | leader | puts | transactions | leases | state hashes |");
Console.WriteLine("|---|---|---|---|---|---|");
await RunStepAsync(cluster.Nodes[0]);
foreach (var node in cluster.Nodes)
{
    Check(await node.StopAsync(), $"{node.Name} did not stop cleanly");
    await UnderLoadAsync();
    node.Build = options.New;
    cluster.Start(node);
    if (node != cluster.Nodes[^1])
    {
        await RunStepAsync(cluster.Nodes[^1]);
    }

    if (node == cluster.Nodes[0])
    {
        await SendSnapshotAsync(from: cluster.Nodes[^1], to: node);
        await RunStepAsync(node);
        await SendSnapshotAsync(from: node, to: cluster.Nodes[1]);
    }

    await RunStepAsync(node);
}

stopped = true;
await Task.WhenAll(load, writers.StopAsync());
await CheckContentAsync();
Console.WriteLine($"\nputs: {writers.Counts}; {faults.Count} faults");
foreach (var fault in faults.Take(20))
{
    Console.WriteLine(fault);
}

if (!faults.IsEmpty)
{
    Console.WriteLine($"The nodes' logs and directories are in {folder}.");
    return 1;
}

await cluster.DisposeAsync();
Directory.Delete(folder, recursive: true);
return 0;

static Build BuildOf(Arguments given, string flag) => given.Text(flag, "") switch
{
    "" => throw new ArgumentException($"{flag} PATH is required."),
    var path => Build.At(path),
};

static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

static RequestOp Put(string key, string value) =>
    new() { RequestPut = new() { Key = Bytes(key), Value = Bytes(value) } };

static RequestOp Get(string key) => new() { RequestRange = new() { Key = Bytes(key) } };

static Compare IsMissing(string key) => new() { Key = Bytes(key), Version = 0 };

static CallOptions Soon() => new(deadline: DateTime.UtcNow.AddSeconds(15));

void Check(bool condition, string fault)
{
    if (!condition)
    {
        faults.Enqueue(fault);
    }
}

// Runs the load under this leader, and repeats that if an election got in between.
async Task RunStepAsync(ClusterNode leader)
{
    await Cluster.WaitAsync($"load led by {leader.Name}", 3 * patience, async () =>
    {
        await cluster.WaitForHealthAsync(patience);
        if (!await LeadsAsync())
        {
            await cluster.Client.ElectAsync(leader.Url);
            return false;
        }

        await UnderLoadAsync();
        return await LeadsAsync();
    });
    writers.Pause();
    gate.Close();
    var agree = await cluster.HashesAgreeAsync(patience) && await KeyHashesAgreeAsync();
    gate.Open();
    writers.Resume();
    Check(agree, $"the state hashes differ under {leader.Name}");
    var upgraded = cluster.Nodes.Count(IsNew);
    Console.WriteLine(
        $"| {upgraded} of 3 | {leader.Name} ({(IsNew(leader) ? "new" : "old")}) | {writers.Acknowledged} "
        + $"| {transactions} | {leases} | {(agree ? "equal" : "DIFFERENT")} |");

    async Task<bool> LeadsAsync() => await cluster.Client.StatusAsync(leader.Url) is { IsLeader: true };

    bool IsNew(ClusterNode node) => ReferenceEquals(node.Build, options.New);
}

// The snapshot holds history on both sides of a compaction.
async Task SendSnapshotAsync(ClusterNode from, ClusterNode to)
{
    Check(await to.StopAsync(), $"{to.Name} did not stop cleanly");
    var logged = to.ReadLog().Count;
    await UnderLoadAsync();
    await cluster.Client.CompactAsync(from.Url);
    await cluster.WriteUntilTrimmedAsync(from, (await cluster.Client.StatusAsync(from.Url))!.Commit, patience);
    cluster.Start(to);
    await cluster.WaitForCaughtUpAsync(to, from, patience);
    Check(
        to.ReadLog().Skip(logged).Any(line => line.Contains("Received a snapshot", StringComparison.Ordinal))
        && await cluster.Client.StatusAsync(from.Url) is { IsLeader: true },
        $"{to.Name} did not receive a snapshot from {from.Name}");
}

Task UnderLoadAsync()
{
    var wanted = (Puts: writers.Acknowledged + 1000, Transactions: transactions + 200, Leases: leases + 50);
    return Cluster.WaitAsync("progress of the load", patience, () => Task.FromResult(
        load.IsCompleted
        || (writers.Acknowledged >= wanted.Puts && transactions >= wanted.Transactions && leases >= wanted.Leases)));
}

// Each round has an id of its own and goes to the next node. Nothing is expected of a call that fails.
async Task RepeatAsync(int worker, Func<GrpcChannel, long, Task> round)
{
    for (var count = 1L; !stopped; count++)
    {
        await gate.PassAsync();
        try
        {
            await round(channels[(worker + count) % channels.Length], (count * 10) + worker);
        }
        catch (RpcException)
        {
            await Task.Delay(10);
        }
    }
}

// The reads inside a transaction must see the writes before them, and not those after them.
async Task TransactAsync(GrpcChannel channel, long id)
{
    var (outer, inner) = ($"outer-{id}", $"inner-{id}");
    var nested = new TxnRequest { Compare = { IsMissing(inner) }, Success = { Get(outer), Put(inner, outer) } };
    var request = new TxnRequest
    {
        Compare = { IsMissing(outer) },
        Success = { Get(inner), Put(outer, inner), new RequestOp { RequestTxn = nested }, Get(inner) },
    };
    var response = await new KV.KVClient(channel).TxnAsync(request, Soon());
    Check(
        response.Responses is [var before, _, { ResponseTxn.Responses: [var within, _] }, var after]
        && (ValueOf(before), ValueOf(within), ValueOf(after)) == (null, inner, outer),
        $"transaction {id} returned {response}");
    (expected[outer], expected[inner]) = (inner, outer);
    Interlocked.Increment(ref transactions);

    static string? ValueOf(ResponseOp read) => read.ResponseRange.Kvs.SingleOrDefault()?.Value.ToStringUtf8();
}

// Grants a lease with one key, and then renews it or revokes it.
async Task LeaseAsync(GrpcChannel channel, long id)
{
    var client = new Lease.LeaseClient(channel);
    await client.LeaseGrantAsync(new LeaseGrantRequest { ID = id, TTL = 3600 }, Soon());
    await new KV.KVClient(channel).PutAsync(new PutRequest { Key = Bytes($"leased-{id}"), Lease = id }, Soon());
    if (id / 10 % 2 == 0)
    {
        await client.LeaseRevokeAsync(new LeaseRevokeRequest { ID = id }, Soon());
        leased[id] = false;
    }
    else
    {
        leased[id] = true;
        using var renewals = client.LeaseKeepAlive(Soon());
        await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = id });
        var renewed = await renewals.ResponseStream.MoveNext(default);
        Check(!renewed || renewals.ResponseStream.Current.TTL == 3600, $"lease {id} could not be renewed");
    }

    Interlocked.Increment(ref leases);
}

async Task CheckContentAsync()
{
    foreach (var key in await Checker.FindLostAsync(cluster, writers.List.Concat(expected)))
    {
        faults.Enqueue($"{key} is lost");
    }

    Check(await cluster.HashesAgreeAsync(patience), "the state hashes differ at the end");
    Check(await KeyHashesAgreeAsync(), "the hashes of the keys differ");
    foreach (var line in cluster.Nodes.SelectMany(node => node.ReadLog()))
    {
        Check(!line.Contains("corrupt", StringComparison.OrdinalIgnoreCase), line);
    }

    foreach (var channel in channels)
    {
        var range = new RangeRequest { Key = Bytes("leased-"), RangeEnd = Bytes("leased.") };
        var keys = (await new KV.KVClient(channel).RangeAsync(range)).Kvs.Select(kv => kv.Lease).ToHashSet();
        var listed = await new Lease.LeaseClient(channel).LeaseLeasesAsync(new LeaseLeasesRequest());
        var live = listed.Leases.Select(lease => lease.ID).ToHashSet();
        foreach (var (id, exists) in leased)
        {
            Check(keys.Contains(id) == exists && live.Contains(id) == exists, $"lease {id} is lost, or has come back");
        }

        var maintenance = new Maintenance.MaintenanceClient(channel);
        Check((await maintenance.AlarmAsync(new AlarmRequest())).Alarms.Count == 0, "an alarm is raised");
    }
}

// A linearizable read makes each member apply the revision that the first one has hashed.
async Task<bool> KeyHashesAgreeAsync()
{
    var (revision, hashes) = (0L, new HashSet<uint>());
    foreach (var channel in channels)
    {
        await new KV.KVClient(channel).RangeAsync(new RangeRequest { Key = Bytes("linearizable") }, Soon());
        var response = await new Maintenance.MaintenanceClient(channel)
            .HashKVAsync(new HashKVRequest { Revision = revision }, Soon());
        revision = revision == 0 ? response.Header.Revision : revision;
        hashes.Add(response.Hash);
    }

    return hashes.Count == 1;
}

#:project Quorate.Eng/Quorate.Eng.csproj
#:property PublishAot=false
// Are transactions strictly serializable on three real nodes, while leaders are killed and nodes are cut off?
//
//   dotnet run eng/transactions.cs -- [--faults 12] [--clients 8] [--build FOLDER] [--port-base 26700]
//
// The programs and the checker are the simulator's. Each call goes to a node at random, also to one that is cut off.
// Some commits are cancelled on their way; all are repeated under their request ids until their outcome is known.
// Exit code: 0 no anomaly, equal hashes, and at least 5 % of the commits conflicted; 1 otherwise; 2 wrong options.

using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Eng;
using Quorate.Protocol.V1;
using Quorate.Simulator;
using static Google.Protobuf.ByteString;

int faults, clients, portBase;
Build build;
try
{
    var arguments = new Arguments(args);
    faults = arguments.Number("--faults", 12);
    clients = arguments.Number("--clients", 8);
    portBase = arguments.Number("--port-base", 26_700);
    build = Build.In(arguments.Text("--build", Checkout.Root));
    arguments.RefuseOthers();
}
catch (ArgumentException e)
{
    Console.Error.WriteLine($"transactions: {e.Message}");
    return 2;
}

var patience = TimeSpan.FromMinutes(2);
var folder = Checkout.NewFolder("transactions");
await using var cluster = new Cluster(folder, portBase, nodes: 3, build) { Flags = ["--snapshot-count", "200"] };
using var relays = new PeerRelays(cluster.Nodes);
await cluster.StartAllAsync();
var load = new TransactionLoad(cluster);
var first = await load.AuditAsync(patience);
using var stop = new CancellationTokenSource();
var running = Task.WhenAll(Enumerable.Range(0, clients).Select(_ => load.RunAsync(stop.Token)));
for (var fault = 0; fault < faults; fault++)
{
    await UnderLoadAsync(commits: 500);
    var leader = await FindLeaderAsync(but: null);
    var victim = fault % 3 == 2 ? cluster.Nodes.First(node => node != leader) : leader;
    var isKilled = fault % 3 == 0;
    relays.CutOff = isKilled ? null : victim;
    if (isKilled)
    {
        victim.Kill();
        await victim.WaitForEndAsync();
    }

    var next = await FindLeaderAsync(but: victim);
    await UnderLoadAsync(commits: 100);
    Console.WriteLine($"{leader.Name} led, {victim.Name} was {(isKilled ? "killed" : "cut off")}, {next.Name} leads");
    relays.CutOff = null;
    if (isKilled)
    {
        cluster.Start(victim);
    }

    await cluster.WaitForCaughtUpAsync(victim, next, patience);
}

await stop.CancelAsync();
await running.WaitAsync(patience);
await load.AuditAsync(patience);
var agree = await cluster.HashesAgreeAsync(patience);
var anomaly = SerializabilityChecker.FindAnomaly(load.History, first);
var (committed, lost) = (load.Count(TxnEnd.Committed), load.Count(TxnEnd.Conflict));
var share = (double)lost / (committed + lost);
Console.WriteLine(
    $"{committed:N0} committed ({load.Replayed:N0} answered by request id), {lost:N0} conflicts ({share:P1}), "
    + $"{load.Count(TxnEnd.Read):N0} only read; hashes {(agree ? "equal" : "DIFFERENT")}");
Console.WriteLine(anomaly ?? "strictly serializable");
if (anomaly is not null || !agree || share < 0.05)
{
    return 1;
}

await cluster.DisposeAsync();
Directory.Delete(folder, recursive: true);
return 0;

Task UnderLoadAsync(int commits)
{
    var wanted = load.Count(TxnEnd.Committed) + commits;
    return Cluster.WaitAsync("commits", patience, () => Task.FromResult(load.Count(TxnEnd.Committed) >= wanted));
}

// By status alone: a write of anybody else would be an anomaly.
async Task<ClusterNode> FindLeaderAsync(ClusterNode? but)
{
    ClusterNode? found = null;
    await Cluster.WaitAsync("leader", patience, async () =>
    {
        foreach (var node in cluster.Nodes.Where(node => node != but))
        {
            found ??= await cluster.Client.StatusAsync(node.Url) is { IsLeader: true } ? node : null;
        }

        return found is not null;
    });
    return found!;
}

/// <summary>Runs transactions over gRPC, and keeps what their clients saw.</summary>
internal sealed class TransactionLoad(Cluster cluster)
{
    private readonly Transactions.TransactionsClient[] _nodes =
    [
        .. cluster.Nodes.Select(static node => new Transactions.TransactionsClient(
            GrpcChannel.ForAddress(node.Url, new() { MaxReconnectBackoff = TimeSpan.FromSeconds(1) }))),
    ];

    private int _replayed;

    public ConcurrentQueue<TxnRecord> History { get; } = new();

    public int Replayed => _replayed;

    private Transactions.TransactionsClient Any => _nodes[Random.Shared.Next(_nodes.Length)];

    public int Count(TxnEnd end) => History.Count(txn => txn.End == end);

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await RunAsync(TxnProgram.Draw(Random.Shared.Next));
        }
    }

    /// <summary>Reads everything, and says at which revision.</summary>
    public async Task<long> AuditAsync(TimeSpan limit) => (await RunAsync(TxnProgram.Audit).WaitAsync(limit)).Base;

    private static KeySpan ToSpan(TxnSpan span) =>
        new() { Key = CopyFromUtf8(span.Low), RangeEnd = CopyFromUtf8(span.High) };

    // One try in twenty is given up at once, so that answers are lost also between the faults.
    private static async Task<T> PersistAsync<T>(Func<CallOptions, AsyncUnaryCall<T>> call)
    {
        while (true)
        {
            using var limit = new CancellationTokenSource(Random.Shared.Next(20) == 0 ? 1 : 300);
            try
            {
                return await call(new CallOptions(cancellationToken: limit.Token));
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.Cancelled or StatusCode.Unavailable
                || e.Status.DebugException is not null)
            {
                await Task.Delay(5);
            }
        }
    }

    private async Task<TxnRecord> RunAsync(TxnProgram program)
    {
        var txn = new TxnRecord { Label = program.Name, Invoked = Stopwatch.GetTimestamp(), IsFresh = true };
        var basis = (await PersistAsync(call => Any.BeginAsync(new BeginRequest(), call))).Basis;
        txn.Base = basis.Revision;
        foreach (var span in program.Reads)
        {
            var page = await PersistAsync(call => Any.ReadAsync(new() { Basis = basis, Span = ToSpan(span) }, call));
            txn.Reads.Add((span, [.. page.Kvs.Select(kv => TxnRow.Of(kv.Key.Span, kv.Value.Span, kv.ModRevision))]));
        }

        program.Decide(txn);
        if (txn.Writes)
        {
            await CommitAsync(txn);
        }

        txn.Returned = Stopwatch.GetTimestamp();
        History.Enqueue(txn);
        return txn;
    }

    private async Task CommitAsync(TxnRecord txn)
    {
        var commit = new CommitRequest
        {
            BaseRevision = txn.Base,
            RequestId = CopyFrom(Guid.NewGuid().ToByteArray()),
            Label = txn.Label,
            Reads = { txn.Reads.Select(read => ToSpan(read.Span)) },
            Removes = { txn.Removes.Select(ToSpan) },
            Puts = { txn.Puts.Select(put => new Write { Key = CopyFromUtf8(put.Key), Value = Encode(put.Value) }) },
            Adjusts = { txn.Adjusts.Select(add => new Adjust { Key = CopyFromUtf8(add.Key), Delta = add.Delta }) },
        };
        var answer = await PersistAsync(call => Any.CommitAsync(commit, call));
        Interlocked.Add(ref _replayed, answer.Replayed ? 1 : 0);
        (txn.End, txn.Revision) = answer.Verdict switch
        {
            Verdict.Ok => (TxnEnd.Committed, answer.Revision),
            Verdict.Conflict => (TxnEnd.Conflict, answer.Conflict.Revision),
            _ => (TxnEnd.Read, 0),
        };

        static ByteString Encode(long value) => CopyFrom(TxnRow.Encode(value));
    }
}

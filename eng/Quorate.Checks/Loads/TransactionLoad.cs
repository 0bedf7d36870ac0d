using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol.V1;
using Quorate.Simulator;
using static Google.Protobuf.ByteString;

namespace Quorate.Checks;

/// <summary>
/// Runs transactions over gRPC, and verifies that what their clients saw is strictly serializable. Only commits count
/// as acknowledged. <see cref="Registers"/> is the only other load that may write meanwhile.
/// </summary>
internal sealed class TransactionLoad(Cluster cluster, int clients) : ClusterLoad(clients)
{
    private readonly Transactions.TransactionsClient[] _nodes =
    [
        .. cluster.Nodes.Select(static node => new Transactions.TransactionsClient(
            GrpcChannel.ForAddress(node.Url, new() { MaxReconnectBackoff = TimeSpan.FromSeconds(1) }))),
    ];

    private readonly ConcurrentQueue<TxnRecord> _history = new();
    private long _firstRevision;
    private int _replayed;

    public int Conflicts => _history.Count(static txn => txn.End == TxnEnd.Conflict);

    public double ConflictShare => (double)Conflicts / (Acknowledged + Conflicts);

    private Transactions.TransactionsClient Any => _nodes[Random.Shared.Next(_nodes.Length)];

    /// <summary>Reads the initial state. Call it before any load starts.</summary>
    public async Task PrepareAsync() => _firstRevision = (await RunAsync(TxnProgram.Audit).WaitAsync(Patience)).Base;

    protected override async Task RunAsync(int worker)
    {
        while (await ShouldContinueAsync())
        {
            if ((await RunAsync(TxnProgram.Draw(Random.Shared.Next))).End == TxnEnd.Committed)
            {
                OnAcknowledged();
            }
        }
    }

    protected override async Task<(bool Passed, string Summary)> CheckAsync()
    {
        await RunAsync(TxnProgram.Audit).WaitAsync(Patience);
        var anomaly = SerializabilityChecker.FindAnomaly(
            [.. _history, .. await ReadRegisterWritesAsync().WaitAsync(Patience)], _firstRevision);
        return (anomaly is null, $"{Acknowledged:N0} committed ({_replayed:N0} answered by request id), "
            + $"{Conflicts:N0} conflicts ({ConflictShare:P1}): {anomaly ?? "strictly serializable"}");
    }

    // The checker must account for every revision, so each write to a register becomes an empty commit.
    private async Task<List<TxnRecord>> ReadRegisterWritesAsync()
    {
        await using var client = new Quorate.Client.QuorateClient(cluster.Urls);
        var registers = Quorate.Client.KeyRange.Prefix(Registers.Prefix);
        var last = (await client.Kv.GetAsync(registers)).KeyValues.Max(static pair => pair.ModRevision);
        List<TxnRecord> writes = [];
        await foreach (var response in client.Watch.WatchAsync(registers, new() { StartRevision = _firstRevision + 1 }))
        {
            writes.AddRange(response.Events.Select(static change => new TxnRecord
            {
                Label = "register",
                End = TxnEnd.Committed,
                Revision = change.Revision,
                Returned = long.MaxValue,
            }));
            if (writes is [.., var newest] && newest.Revision >= last)
            {
                break;
            }
        }

        return writes;
    }

    private static KeySpan ToSpan(TxnSpan span) =>
        new() { Key = CopyFromUtf8(span.Low), RangeEnd = CopyFromUtf8(span.High) };

    // Retries a call until it gets a response. One attempt in twenty is canceled after 1 ms, so that some responses are
    // lost even while no fault is being injected.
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
        _history.Enqueue(txn);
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

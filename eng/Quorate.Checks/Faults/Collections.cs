using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>
/// Keeps one of a node's threads searching the lease table while others cause garbage collections. The node must keep
/// running, and find exactly the leases that exist. See docs/adr/0047-no-fast-tail-calls.md.
/// </summary>
internal sealed class Collections(CheckContext context) : ICheck
{
    private const int Leases = 4096, LeaseSeconds = 86_400, GrantsInFlight = 128;
    private const int PutsPerTxn = 2000, TxnsInFlight = 8;

    // Most Txns end with a missing lease. They write nothing, so the node spends its time on the searches.
    private const int ValidTxnInterval = 100;

    private readonly int _seconds = context.Number("--seconds", 300, whenShort: 20);
    private readonly Cluster _cluster = context.NewCluster(nodes: 1, build: context.Build.WithFrequentCollections());

    public async Task<bool> RunAsync()
    {
        _cluster.Flags = ["--max-txn-ops", $"{PutsPerTxn}"];
        var node = await _cluster.StartAllAsync();
        using var channel = _cluster.OpenChannel(node);
        var leases = new Lease.LeaseClient(channel);
        await Parallel.ForAsync(1, Leases + 1, new ParallelOptions { MaxDegreeOfParallelism = GrantsInFlight },
            async (id, stop) =>
                await leases.LeaseGrantAsync(new() { ID = id, TTL = LeaseSeconds }, cancellationToken: stop));

        var kv = new KV.KVClient(channel);
        var valid = LeasedPuts(lastLease: Leases);
        var invalid = LeasedPuts(lastLease: Leases + 1);
        await kv.TxnAsync(valid);
        var txns = new RepeatedCalls("leased Txns", TxnsInFlight, async (_, count) =>
        {
            var isValid = count % ValidTxnInterval == 0;
            var isApplied = await TryApplyAsync(kv, isValid ? valid : invalid);
            context.Require(isApplied == isValid, isValid ? "A lease was not found." : "A missing lease was found.");
            return true;
        });

        // The gateway allocates a lot for each key that it returns.
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var reads = new RepeatedCalls("ranges", workers: 2, async (_, _) =>
        {
            using var request = new StringContent("""{"key":"AA==","range_end":"AA==","limit":200}""");
            using var response = await http.PostAsync($"{node.Url}/v3/kv/range", request);
            return response.IsSuccessStatusCode;
        });
        return await context.RunStepsAsync(_cluster, [txns, reads], new Step($"run for {_seconds} s", async () =>
        {
            for (var end = Task.Delay(TimeSpan.FromSeconds(_seconds)); !end.IsCompleted;)
            {
                await txns.WaitForMoreAsync(1);
            }
        }));
    }

    private static TxnRequest LeasedPuts(long lastLease)
    {
        var txn = new TxnRequest();
        for (var number = 1; number <= PutsPerTxn; number++)
        {
            var lease = number == PutsPerTxn ? lastLease : 1;
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"{number:D4}"), Lease = lease };
            txn.Success.Add(new RequestOp { RequestPut = put });
        }

        return txn;
    }

    private static async Task<bool> TryApplyAsync(KV.KVClient kv, TxnRequest txn)
    {
        using var call = kv.TxnAsync(txn);
        await ((Task)call.ResponseAsync).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return call.GetStatus().StatusCode != StatusCode.NotFound && (await call).Succeeded;
    }
}

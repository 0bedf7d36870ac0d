using System.Globalization;
using dotnet_etcd;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Target = Etcdserverpb.Compare.Types.CompareTarget;
using Result = Etcdserverpb.Compare.Types.CompareResult;

namespace Quorate.Compat.Tests.Clients;

/// <summary>
/// Repeatedly increments a shared counter under a lock. It reads and then puts, so two simultaneous holders would lose
/// an update. It also watches the other workers' writes.
/// </summary>
internal sealed class CountingWorker(EtcdClient client, string name) : IDisposable
{
    public const string Sum = "sum";
    public const int Rounds = 5;
    private const long LeaseSeconds = 10;

    /// <summary>The latest value of the shared counter that this worker's watch has delivered.</summary>
    public volatile string? Heard;

    public async Task RunAsync()
    {
        await client.WatchAsync(Sum, changes => Heard = changes.LastOrDefault()?.Value ?? Heard);
        for (var round = 0; round < Rounds;)
        {
            round = await WorkWithLeaseAsync(round);
        }
    }

    public void Dispose() => client.Dispose();

    // Runs rounds under one lease, and returns the next round to run. The lease can expire early, because dotnet-etcd
    // can take seconds to notice that the member receiving its renewals is down. The caller then uses a new lease.
    private async Task<int> WorkWithLeaseAsync(int round)
    {
        var grant = new LeaseGrantRequest { TTL = LeaseSeconds };
        var lease = (await Patiently.AskAsync(() => client.LeaseGrantAsync(grant))).ID;
        using var ends = new CancellationTokenSource();
        var renewals = RenewAsync(lease, ends.Token);
        try
        {
            while (round < Rounds)
            {
                // AddOneAsync returns false if the lock was lost, and the round is then repeated.
                round += await AddOneAsync(lease, $"done/{name}/{round}") ? 1 : 0;
            }
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            // The lease has expired.
        }

        await ends.CancelAsync();
        await renewals;
        return round;
    }

    private async Task RenewAsync(long lease, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            await client.LeaseKeepAlive(lease, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Each call is retried separately. The client rotates through all three members, even a dead one, so retrying three
    // calls together would send the same call to the dead member every time. The Txn is safe to repeat: it creates the
    // key `done`, and writes only if that key is absent.
    private async Task<bool> AddOneAsync(long lease, string done)
    {
        var held = await Patiently.AskAsync(() => client.LockAsync("turn", lease));
        var sum = await Patiently.AskAsync(() => client.GetValAsync(Sum));
        var next = (sum.Length == 0 ? 0 : int.Parse(sum, CultureInfo.InvariantCulture)) + 1;
        var add = new TxnRequest
        {
            Compare =
            {
                new Compare { Key = held.Key, Target = Target.Version, Result = Result.Greater, Version = 0 },
                new Compare { Key = Bytes(done), Target = Target.Version, Result = Result.Equal, Version = 0 },
            },
            Success = { Put(Sum, $"{next}"), Put(done, "") },
        };
        await Patiently.AskAsync(() => client.TransactionAsync(add));
        await Patiently.AskAsync(() => client.UnlockAsync(new V3Lockpb.UnlockRequest { Key = held.Key }));
        return (await Patiently.AskAsync(() => client.GetAsync(done))).Count > 0;
    }

    private static RequestOp Put(string key, string value) =>
        new() { RequestPut = new PutRequest { Key = Bytes(key), Value = Bytes(value) } };

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);
}

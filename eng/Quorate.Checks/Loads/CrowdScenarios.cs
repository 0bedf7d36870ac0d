using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>One result of a scenario. Lower is better.</summary>
internal sealed record Measurement(string Name, double Value)
{
    public string Text => Value < 10 ? $"{Value:N1}" : $"{Value:N0}";
}

/// <summary>Loads with many clients, which run unchanged against one node of Quorate or of etcd.</summary>
internal sealed class CrowdScenarios(ClusterNode node) : IDisposable
{
    private static readonly ParallelOptions Concurrently = new() { MaxDegreeOfParallelism = 64 };
    private readonly GrpcChannel _channel = Connect(node);
    private long _reads;

    private KV.KVClient Kv => new(_channel);

    /// <summary>Deletes 200,000 keys while many watchers watch other prefixes.</summary>
    public async Task<Measurement[]> PrefixWatchersAsync(int watchers)
    {
        await FillAsync("data/", 200_000);
        var puts = new PutMeter(_channel, clients: 4, static at => $"put/{at % 1000}");
        await puts.TimesAsync(2000);
        var clock = Stopwatch.StartNew();
        using var crowd = await WatchAsync(Enumerable.Range(0, watchers).Select(static at => $"other/{at}/").ToList());
        var creation = clock.Elapsed;
        using var probe = await WatchAsync(["probe/"]);
        var beside = await puts.TimesAsync(5000);

        clock.Restart();
        await Kv.DeleteRangeAsync(new DeleteRangeRequest { Key = Bytes("data/"), RangeEnd = Bytes("data0") });
        await Kv.PutAsync(new PutRequest { Key = Bytes("probe/1") });
        await NextAsync(probe);
        return
        [
            new("create the watchers, ms", creation.TotalMilliseconds),
            new("5,000 unrelated puts, ms", beside.Elapsed.TotalMilliseconds),
            new("delete 200,000 unrelated keys and deliver the next event, ms", clock.Elapsed.TotalMilliseconds),
            Memory(),
        ];
    }

    /// <summary>Grants leases with one key each, and watches them expire.</summary>
    public async Task<Measurement[]> ExpiringLeasesAsync(int leases)
    {
        const int Seconds = 10;
        var lease = new Lease.LeaseClient(_channel);
        await WarmUpAsync(lease);
        using var watch = await WatchAsync(["leased/"]);
        var (grantedAt, lateMs) = (new long[leases], new List<double>());
        var watching = Task.Run(async () =>
        {
            while (lateMs.Count < leases)
            {
                lateMs.AddRange((await NextAsync(watch)).Events
                    .Where(static change => change.Kv.Version == 0)
                    .Select(change => grantedAt[int.Parse(change.Kv.Key.Span["leased/".Length..], provider: null)])
                    .Select(static at => Stopwatch.GetElapsedTime(at).TotalMilliseconds - (Seconds * 1000)));
            }
        });

        var clock = Stopwatch.StartNew();
        await Parallel.ForAsync(0, leases, Concurrently, async (at, stop) =>
        {
            grantedAt[at] = Stopwatch.GetTimestamp();
            var granted = await lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = Seconds }, cancellationToken: stop);
            await Kv.PutAsync(
                new PutRequest { Key = Bytes($"leased/{at}"), Lease = granted.ID }, cancellationToken: stop);
        });
        var granting = clock.Elapsed;
        await watching;
        lateMs.Sort();
        return lateMs[0] < 0 ? throw new InvalidOperationException($"a lease expired {-lateMs[0]:F0} ms early") :
        [
            new("grant the leases and put their keys, ms", granting.TotalMilliseconds),
            new("expiry after the TTL, median, ms", lateMs[leases / 2]),
            new("expiry after the TTL, longest, ms", lateMs[^1]),
            Memory(),
        ];
    }

    /// <summary>Renews one lease for 10 s while many clients read a range of 10,000 keys.</summary>
    public async Task<Measurement[]> RenewalsUnderReadsAsync(int readers)
    {
        await FillAsync("data/", 10_000);
        var lease = new Lease.LeaseClient(_channel);
        var id = (await lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 300 })).ID;
        using var done = new CancellationTokenSource();
        var reading = Task.WhenAll(Enumerable.Range(0, readers).Chunk(50).Select(some => ReadAsync(some, done.Token)));
        var clock = Stopwatch.StartNew();
        var times = await Task.Factory.StartNew(
            () => TimeRenewals(id, reading), done.Token, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        var readMs = clock.Elapsed.TotalMilliseconds * 1000 / Interlocked.Read(ref _reads);
        await done.CancelAsync();
        await reading;
        times.Sort();
        return
        [
            new("renewal, median, ms", times[times.Count / 2]), new("renewal, mean, ms", times.Average()),
            new("renewal, longest, ms", times[^1]), new("1,000 of the reads, ms", readMs),
        ];
    }

    public void Dispose() => _channel.Dispose();

    private static GrpcChannel Connect(ClusterNode node) =>
        GrpcChannel.ForAddress(node.Url, new GrpcChannelOptions { MaxReceiveMessageSize = null });

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static async Task<TResponse> NextAsync<TRequest, TResponse>(
        AsyncDuplexStreamingCall<TRequest, TResponse> call)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        return await call.ResponseStream.MoveNext(limit.Token)
            ? call.ResponseStream.Current
            : throw new InvalidOperationException("the stream was closed");
    }

    private Measurement Memory() => new("memory, MiB", node.ResidentBytes >> 20);

    private List<double> TimeRenewals(long id, Task reading)
    {
        using var renewals = new BlockingKeepAlive(node);
        List<double> times = [];
        for (var total = Stopwatch.StartNew(); total.Elapsed < TimeSpan.FromSeconds(10) && !reading.Wait(100);)
        {
            var clock = Stopwatch.StartNew();
            renewals.Renew(id);
            times.Add(clock.Elapsed.TotalMilliseconds);
        }

        return times;
    }

    // Responses are not parsed, so that the readers leave the CPU to the server.
    private async Task ReadAsync(int[] readers, CancellationToken done)
    {
        var range = new RangeRequest { Key = Bytes("data/"), RangeEnd = Bytes("data0") }.ToByteArray();
        var marshaller = new Marshaller<byte[]>(static (bytes, to) => to.Complete(bytes), static _ => []);
        var method = new Method<byte[], byte[]>(MethodType.Unary, "etcdserverpb.KV", "Range", marshaller, marshaller);
        using var channel = Connect(node);
        await Task.WhenAll(readers.Select(async _ =>
        {
            while (!done.IsCancellationRequested)
            {
                try
                {
                    await channel.CreateCallInvoker()
                        .AsyncUnaryCall(method, null, new CallOptions(cancellationToken: done), range);
                    Interlocked.Increment(ref _reads);
                }
                catch (RpcException e) when (done.IsCancellationRequested
                    || e.StatusCode is StatusCode.ResourceExhausted or StatusCode.Unavailable)
                {
                    // An overloaded server may reject a read; the reader tries again.
                }
            }
        }));
    }

    // Lets the JIT compiler finish, in this process and in a node that is not compiled ahead of time.
    private Task WarmUpAsync(Lease.LeaseClient lease) => Parallel.ForAsync(0, 10_000, Concurrently, async (at, stop) =>
    {
        var granted = await lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 60 }, cancellationToken: stop);
        await Kv.PutAsync(new PutRequest { Key = Bytes($"warm/{at}"), Lease = granted.ID }, cancellationToken: stop);
        await lease.LeaseRevokeAsync(new LeaseRevokeRequest { ID = granted.ID }, cancellationToken: stop);
    });

    private Task FillAsync(string prefix, int keys) => Parallel.ForAsync(0, keys / 100, async (batch, stop) =>
    {
        var puts = Enumerable.Range(batch * 100, 100).Select(at => new RequestOp
        {
            RequestPut = new PutRequest { Key = Bytes($"{prefix}{at}"), Value = ByteString.CopyFrom(new byte[100]) },
        });
        await Kv.TxnAsync(new TxnRequest { Success = { puts } }, cancellationToken: stop);
    });

    private async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(List<string> prefixes)
    {
        var watch = new Watch.WatchClient(_channel).Watch();
        var confirmed = Task.Run(async () =>
        {
            foreach (var prefix in prefixes)
            {
                if (await NextAsync(watch) is not { Created: true, Canceled: false })
                {
                    throw new InvalidOperationException($"the watcher of {prefix} was rejected");
                }
            }
        });
        foreach (var prefix in prefixes)
        {
            var create = new WatchCreateRequest { Key = Bytes(prefix), RangeEnd = Bytes($"{prefix[..^1]}0") };
            await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = create });
        }

        await confirmed;
        return watch;
    }
}

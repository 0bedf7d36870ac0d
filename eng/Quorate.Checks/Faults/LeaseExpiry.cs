using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>
/// Grants leases with one key each, renews half of them once, and watches them expire while the leader is left alone,
/// killed, paused for 10 s, or replaced every 2 s. All must expire, and none before its TTL has passed since its last
/// acknowledged renewal was sent.
/// </summary>
internal sealed class LeaseExpiry(CheckContext context) : ICheck
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);
    private static readonly (string Name, Func<Cluster, ClusterNode, CancellationToken, Task> Run)[] Faults =
    [
        ("quiet", static (_, _, _) => Task.CompletedTask),
        ("kill", static (_, leader, _) => leader.KillAsync()),
        ("pause", static (cluster, leader, _) => PauseAsync(cluster, leader)),
        ("elections", ElectAsync),
    ];

    private readonly string[] _parts = context.Parts([.. Faults.Select(static fault => fault.Name)]);
    private readonly int _leases = context.Number("--leases", 10_000, whenShort: 200);
    private readonly int _ttl = context.Size(30, whenShort: 6);

    public Task<string?> FindSkipReasonAsync() => Prerequisites.UnixAsync();

    public async Task<bool> RunAsync()
    {
        var failed = false;
        Console.WriteLine("| what happens | leases | earliest, after its time, s | half | last | left | terms |");
        Console.WriteLine("|---|---|---|---|---|---|---|");
        foreach (var (name, disturb) in Faults.Where(fault => _parts.Contains(fault.Name)))
        {
            await using var cluster = context.NewCluster(nodes: 3, name);
            cluster.Flags = context.StableLeaderFlags;
            var leader = await cluster.StartAllAsync();
            await cluster.WaitForHealthAsync(Patience);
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
            var left = _leases - late.Count;
            failed |= left > 0 || late.Exists(static seconds => seconds < 0) || (terms == 0 && name != "quiet");
            if (late.Count == 0)
            {
                Console.WriteLine($"| {name} | {_leases} | - | - | - | {left} | {terms} |");
                continue;
            }

            Console.WriteLine(
                $"| {name} | {_leases} | {late[0]:F1} | {late[late.Count / 2]:F1} | {late[^1]:F1} "
                + $"| {left} | {terms} |");
        }

        return !failed;
    }

    // Returns the earliest timestamp at which each key may expire.
    private async Task<ConcurrentDictionary<string, long>> GrantAsync(GrpcChannel channel)
    {
        var (lease, kv) = (new Lease.LeaseClient(channel), new KV.KVClient(channel));
        var ids = new long[_leases];
        var ends = new ConcurrentDictionary<string, long>();
        var together = new ParallelOptions { MaxDegreeOfParallelism = 64 };
        await Parallel.ForAsync(0, _leases, together, async (at, stop) =>
        {
            ends[$"leased/{at}"] = Later(_ttl);
            ids[at] = (await lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = _ttl }, cancellationToken: stop)).ID;
            var key = ByteString.CopyFromUtf8($"leased/{at}");
            await kv.PutAsync(new PutRequest { Key = key, Lease = ids[at] }, cancellationToken: stop);
        });
        using var renewals = lease.LeaseKeepAlive();
        for (var at = 0; at < _leases; at += 2)
        {
            var end = Later(_ttl);
            await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = ids[at] });
            if (await renewals.ResponseStream.MoveNext(default) && renewals.ResponseStream.Current.TTL == _ttl)
            {
                ends[$"leased/{at}"] = end;
            }
        }

        return ends;
    }

    // Returns how late each key expired, in seconds.
    private async Task<List<double>> WatchAsync(GrpcChannel channel, ConcurrentDictionary<string, long> ends)
    {
        using var limit = new CancellationTokenSource(Patience);
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: limit.Token);
        await watch.RequestStream.WriteAsync(new WatchRequest
        {
            CreateRequest = new WatchCreateRequest
            {
                Key = ByteString.CopyFromUtf8("leased/"), RangeEnd = ByteString.CopyFromUtf8("leased0"),
                StartRevision = 1,
                Filters = { WatchCreateRequest.Types.FilterType.Noput },
            },
        });
        List<double> late = [];
        try
        {
            while (late.Count < _leases && await watch.ResponseStream.MoveNext(limit.Token))
            {
                late.AddRange(watch.ResponseStream.Current.Events.Select(change =>
                    Stopwatch.GetElapsedTime(ends[change.Kv.Key.ToStringUtf8()]).TotalSeconds));
            }
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.Cancelled)
        {
            // The watch timed out. The caller fails the check for the keys that have not expired.
        }

        return late;
    }

    private static async Task<ulong> TermAsync(GrpcChannel channel) =>
        (await new Maintenance.MaintenanceClient(channel).StatusAsync(new StatusRequest())).RaftTerm;

    private static long Later(int seconds) => Stopwatch.GetTimestamp() + (seconds * Stopwatch.Frequency);

    // Pauses the leader for longer than a lease's TTL, and meanwhile keeps renewing the lease. When the old leader
    // resumes, the lease looks expired to it. The lease must survive anyway.
    private static async Task PauseAsync(Cluster cluster, ClusterNode leader)
    {
        var follower = cluster.Nodes.First(node => node != leader);
        using var channel = GrpcChannel.ForAddress(follower.Url);
        var client = new Lease.LeaseClient(channel);
        var brief = await client.LeaseGrantAsync(new LeaseGrantRequest { TTL = 7 });
        leader.Pause();
        var clock = Stopwatch.StartNew();
        await Cluster.WaitAsync("new leader", Patience, async () =>
            await cluster.Client.StatusAsync(follower.Url) is { Leader: { Length: > 0 } name } && name != leader.Name);
        await RenewForAsync(TimeSpan.FromSeconds(10) - clock.Elapsed);
        leader.Continue();
        await RenewForAsync(TimeSpan.FromSeconds(4));

        async Task RenewForAsync(TimeSpan duration)
        {
            using var renewals = client.LeaseKeepAlive(deadline: DateTime.UtcNow + Patience);
            using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
            for (var end = clock.Elapsed + duration; clock.Elapsed < end; await timer.WaitForNextTickAsync())
            {
                await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = brief.ID });
                if (!await renewals.ResponseStream.MoveNext() || renewals.ResponseStream.Current.TTL == 0)
                {
                    throw new InvalidOperationException("A lease that was renewed in time has expired.");
                }
            }
        }
    }

    private static async Task ElectAsync(Cluster cluster, ClusterNode leader, CancellationToken over)
    {
        for (var i = 0; !over.IsCancellationRequested; i++)
        {
            await cluster.Client.ElectAsync(cluster.Nodes[i % cluster.Nodes.Count].Url);
            await Task.Delay(TimeSpan.FromSeconds(2), over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}

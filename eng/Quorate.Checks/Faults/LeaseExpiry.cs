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
    private readonly string[] _parts = context.Parts("quiet", "kill", "pause", "elections");
    private readonly int _leases = context.Number("--leases", 10_000, whenShort: 200);
    private readonly int _ttl = context.Size(30, whenShort: 6);

    public Task<string?> FindSkipReasonAsync() => Prerequisites.UnixAsync();

    public async Task<bool> RunAsync()
    {
        // The parts mostly wait for timers, so the short form runs them at the same time.
        await Parallel.ForEachAsync(
            _parts.Select((name, at) => (Name: name, Cluster: context.NewCluster(nodes: 3, name, portOffset: 30 * at))),
            new ParallelOptions { MaxDegreeOfParallelism = context.Size(1, whenShort: _parts.Length) },
            async (part, _) =>
            {
                await using var cluster = part.Cluster;
                cluster.Flags = context.StableLeaderFlags;
                await cluster.StartAllAsync();
                await cluster.WaitForHealthAsync(Patience);
                await context.RunStepsAsync(
                    cluster, [new Registers(cluster)], new Step(part.Name, () => ExpireAsync(cluster, part.Name)));
            });
        return true;
    }

    private async Task ExpireAsync(Cluster cluster, string name)
    {
        var leader = await cluster.WaitForLeaderAsync(Patience);
        using var channel = GrpcChannel.ForAddress(cluster.Nodes.First(node => node != leader).Url);
        var ends = await GrantAsync(channel);
        using var over = new CancellationTokenSource();
        var term = await TermAsync(channel);
        var disturbance = name switch
        {
            "kill" => leader.KillAsync(),
            "pause" => PauseAsync(cluster, leader),
            "elections" => ElectAsync(cluster, over.Token),
            _ => Task.CompletedTask,
        };
        var late = await WatchAsync(channel, ends);

        // On a busy machine, the short form's leases may expire before the first election.
        await Cluster.WaitAsync("election", Patience, async () => !context.IsShort || await IsDisturbedAsync());
        await over.CancelAsync();
        await disturbance;
        context.Require(await IsDisturbedAsync(), $"{name}: there was no election.");
        context.Require(late.Count >= _leases, $"{name}: {_leases - late.Count} leases did not expire.");
        context.Require(late.TrueForAll(static seconds => seconds >= 0), $"{name}: a lease expired early.");
        Console.WriteLine($"{name}: {late.Count} leases expired over {await TermAsync(channel) - term} new terms"
            + (late is [] ? "" : $", {late.Min():F1} to {late.Max():F1} s late (median {late.Median(s => s):F1})"));
        await cluster.StartAllAsync();

        async Task<bool> IsDisturbedAsync() => name == "quiet" || await TermAsync(channel) > term;
    }

    /// <summary>
    /// Grants a lease with one key, and returns the earliest timestamp at which it may expire. The short form tries
    /// again if the machine stalled for the whole TTL.
    /// </summary>
    internal static async Task<(long Id, long End)> GrantAsync(GrpcChannel channel, string key, int ttl, bool isShort)
    {
        var end = Later(ttl);
        var id = (await new Lease.LeaseClient(channel).LeaseGrantAsync(new LeaseGrantRequest { TTL = ttl })).ID;
        try
        {
            await new KV.KVClient(channel).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8(key), Lease = id });
            return (id, end);
        }
        catch (RpcException e) when (isShort && e.StatusCode is StatusCode.NotFound && Later(0) > end)
        {
            return await GrantAsync(channel, key, ttl, isShort);
        }
    }

    // Returns the earliest timestamp at which each key may expire.
    private async Task<ConcurrentDictionary<string, long>> GrantAsync(GrpcChannel channel)
    {
        var ids = new long[_leases];
        var ends = new ConcurrentDictionary<string, long>();
        var together = new ParallelOptions { MaxDegreeOfParallelism = 64 };
        await Parallel.ForAsync(0, _leases, together, async (at, _) =>
            (ids[at], ends[$"leased/{at}"]) = await GrantAsync(channel, $"leased/{at}", _ttl, context.IsShort));
        using var renewals = new Lease.LeaseClient(channel).LeaseKeepAlive();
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
                Key = ByteString.CopyFromUtf8("leased/"),
                RangeEnd = ByteString.CopyFromUtf8("leased0"),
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
    // resumes, the lease looks expired to it. The lease must survive anyway. The short form accepts its expiry
    // only if the machine was too slow to renew it within the TTL.
    private async Task PauseAsync(Cluster cluster, ClusterNode leader)
    {
        const int Ttl = 7;
        var follower = cluster.Nodes.First(node => node != leader);
        using var channel = GrpcChannel.ForAddress(follower.Url);
        var client = new Lease.LeaseClient(channel);
        var expiry = Later(Ttl);
        var brief = await client.LeaseGrantAsync(new LeaseGrantRequest { TTL = Ttl });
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
                var next = Later(Ttl);
                await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = brief.ID });
                var isAlive = await renewals.ResponseStream.MoveNext() && renewals.ResponseStream.Current.TTL > 0;
                expiry = isAlive ? next : expiry;
                context.Require(
                    isAlive || (context.IsShort && Later(0) > expiry), "A lease that was renewed in time has expired.");
            }
        }
    }

    private static async Task ElectAsync(Cluster cluster, CancellationToken over)
    {
        for (var i = 0; !over.IsCancellationRequested; i++)
        {
            await cluster.Client.ElectAsync(cluster.Nodes[i % cluster.Nodes.Count].Url);
            await Task.Delay(TimeSpan.FromSeconds(2), over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}

using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using Grpc.Net.Client;
using Quorate.Client;
using Quorate.Protocol;
using LockService = Quorate.Protocol.Lock;

namespace Quorate.Checks;

/// <summary>
/// Checks lock cleanup in two scenarios. In "kills", clients acquire and release locks while the leader is killed
/// repeatedly. Each lock must be gone within 3 s of the start of its release. In "pause", a client abandons a Lock call
/// at a paused member and retries at another. The client must still hold the lock after the paused member resumes.
/// </summary>
internal sealed class LockRelease(CheckContext context) : ICheck
{
    private const int Clients = 4;
    private readonly string[] _parts = context.Parts("kills", "pause");
    private readonly int _kills = Math.Max(1, context.Number("--kills", 100, whenShort: 3));
    private readonly Cluster _cluster = context.NewCluster(nodes: 3);

    // The time allowed for releasing a lock. The short version of this check allows 30 s, which proves only that the
    // lock was released before its 60 s lease expired.
    private readonly TimeSpan _releaseMax = TimeSpan.FromSeconds(context.Size(3, whenShort: 30));
    private readonly ConcurrentQueue<TimeSpan> _releases = [];

    public Task<string?> FindSkipReasonAsync() => Prerequisites.UnixAsync();

    public async Task<bool> RunAsync()
    {
        _cluster.Flags = context.StableLeaderFlags;
        await _cluster.StartAllAsync();
        await _cluster.WaitForHealthAsync(TimeSpan.FromMinutes(1));
        return (!_parts.Contains("pause") || await RunPausesAsync())
            & (!_parts.Contains("kills") || await RunKillsAsync());
    }

    private Task<bool> RunPausesAsync() => context.RunStepsAsync(
        _cluster, [new Registers(_cluster)],
        new("abandon a call that was queued before a pause", () => PauseAsync("queued", isSentBeforePause: true)),
        new("abandon a call that was sent during a pause", () => PauseAsync("sent", isSentBeforePause: false)));

    private async Task<bool> RunKillsAsync()
    {
        var clients = Enumerable.Range(0, Clients).Select(_ => new QuorateClient(_cluster.Urls)).ToList();
        var locks = new RepeatedCalls("releases", Clients, (number, _) => LockAsync(clients[number], $"job{number}"));
        var passed = await context.RunStepsAsync(
            _cluster, [locks, new Registers(_cluster)], Step.Times(_kills, "kill the leader", async _ =>
            {
                var leader = await _cluster.WaitForLeaderAsync(TimeSpan.FromMinutes(1));
                await locks.WaitForMoreAsync(Random.Shared.Next(20, 200), TimeSpan.FromMinutes(3));
                await leader.KillAsync();
                await _cluster.StartAllAsync();
                await _cluster.WaitForHealthAsync(TimeSpan.FromMinutes(1));
            }));
        await Task.WhenAll(clients.Select(static client => client.DisposeAsync().AsTask()));
        Console.WriteLine($"the slowest release took {_releases.Max().TotalSeconds:F2} s; "
            + $"{_releases.Count(time => time > _releaseMax)} took more than {_releaseMax.TotalSeconds} s");
        return passed && _releases.Max() <= _releaseMax;
    }

    // Records the time from the start of the release until a linearizable read shows that the key is gone.
    private async Task<bool> LockAsync(QuorateClient client, string name)
    {
        var held = await client.Lock.AcquireAsync(name);
        var clock = Stopwatch.StartNew();
        await held.DisposeAsync();
        await Cluster.WaitAsync("release", TimeSpan.FromMinutes(3), async () =>
            (await client.Kv.GetAsync(held.Key)).First is null);
        _releases.Enqueue(clock.Elapsed);
        return true;
    }

    private async Task PauseAsync(string name, bool isSentBeforePause)
    {
        var leader = await _cluster.WaitForLeaderAsync(TimeSpan.FromMinutes(1));
        var follower = _cluster.Nodes.First(node => node != leader);
        using var healthy = GrpcChannel.ForAddress(leader.Url);
        using var paused = GrpcChannel.ForAddress(follower.Url);
        var (locks, kv) = (new LockService.LockClient(healthy), new KV.KVClient(healthy));
        var first = await locks.LockAsync(await NewRequestAsync());
        var request = await NewRequestAsync();
        var own = new RangeRequest { Key = ByteString.CopyFromUtf8($"{name}/{request.Lease:x}") };
        if (!isSentBeforePause)
        {
            follower.Pause();
        }

        using (new LockService.LockClient(paused).LockAsync(request))
        {
            // Wait for the Lock call to create its key. If the call was sent to a follower that was already paused, no
            // key can appear, so wait for a fixed time instead.
            await (isSentBeforePause
                ? Cluster.WaitAsync("queued lock call", TimeSpan.FromMinutes(1), HasKeyAsync)
                : Task.Delay(500));
            follower.Pause();
        }

        using var retry = locks.LockAsync(request);
        await locks.UnlockAsync(new UnlockRequest { Key = first.Key });
        await retry.ResponseAsync;
        follower.Continue();
        await _cluster.WaitForHealthAsync(TimeSpan.FromMinutes(1));

        // Give the resumed follower time to clean up the abandoned Lock call, which must not delete the lock's key.
        await Task.Delay(2000);
        context.Require(await HasKeyAsync(), "The retry has lost the lock.");

        async Task<bool> HasKeyAsync() => (await kv.RangeAsync(own)).Count == 1;

        // Grant the lease through the follower that will be paused, so that the connection to it is already open.
        async Task<LockRequest> NewRequestAsync() => new()
        {
            Name = ByteString.CopyFromUtf8(name),
            Lease = (await new Lease.LeaseClient(paused).LeaseGrantAsync(new LeaseGrantRequest { TTL = 300 })).ID,
        };
    }
}

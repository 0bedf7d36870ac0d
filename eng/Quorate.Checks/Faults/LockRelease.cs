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
    private int _releases;

    public Task<string?> FindSkipReasonAsync() => Prerequisites.UnixAsync();

    public async Task<bool> RunAsync()
    {
        await _cluster.StartAllAsync();
        await _cluster.WaitForHealthAsync(TimeSpan.FromMinutes(1));
        var passed = true;
        if (_parts.Contains("pause"))
        {
            passed &= await PauseAsync("queued before the pause", isSentBeforePause: true);
            passed &= await PauseAsync("sent during the pause", isSentBeforePause: false);
        }

        if (_parts.Contains("kills"))
        {
            passed &= await KillLeadersAsync();
        }

        return passed;
    }

    private async Task<bool> KillLeadersAsync()
    {
        using var done = new CancellationTokenSource();
        var loops = Task.WhenAll(Enumerable.Range(0, Clients).Select(number => LockInLoopAsync(number, done.Token)));
        for (var kill = 0; kill < _kills && !loops.IsCompleted; kill++)
        {
            var leader = await _cluster.WaitForLeaderAsync(TimeSpan.FromMinutes(1));
            var wanted = _releases + Random.Shared.Next(20, 200);
            await Cluster.WaitAsync(
                "releases", TimeSpan.FromMinutes(3), () => _releases >= wanted || loops.IsCompleted);
            await leader.KillAsync();
            await _cluster.StartAllAsync();
            await _cluster.WaitForHealthAsync(TimeSpan.FromMinutes(1));
        }

        await done.CancelAsync();
        var times = (await loops).SelectMany(static some => some).Order().ToList();
        var late = times.Count(time => time > _releaseMax);
        Console.WriteLine(
            $"{_kills} leader kills, {times.Count} releases: the slowest took {times[^1].TotalSeconds:F2} s, "
            + $"and {late} "
            + $"took more than {_releaseMax.TotalSeconds} s");
        return late == 0;
    }

    // Returns the time from the start of each release until a linearizable read showed that the key was gone.
    private async Task<List<TimeSpan>> LockInLoopAsync(int number, CancellationToken done)
    {
        await using var client = new QuorateClient([.. _cluster.Nodes.Select(static node => node.Url)]);
        List<TimeSpan> times = [];
        while (!done.IsCancellationRequested)
        {
            var held = await client.Lock.AcquireAsync($"job{number}", cancellationToken: CancellationToken.None);
            var clock = Stopwatch.StartNew();
            await held.DisposeAsync();
            await Cluster.WaitAsync("release", TimeSpan.FromMinutes(3), async () =>
                (await client.Kv.GetAsync(held.Key, cancellationToken: CancellationToken.None)).First is null);
            times.Add(clock.Elapsed);
            Interlocked.Increment(ref _releases);
        }

        return times;
    }

    private async Task<bool> PauseAsync(string name, bool isSentBeforePause)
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
        var isHeld = await HasKeyAsync();
        Console.WriteLine($"abandoned call, {name}: the retry {(isHeld ? "still holds" : "HAS LOST")} the lock");
        return isHeld;

        async Task<bool> HasKeyAsync() => (await kv.RangeAsync(own)).Count == 1;

        // Grant the lease through the follower that will be paused, so that the connection to it is already open.
        async Task<LockRequest> NewRequestAsync() => new()
        {
            Name = ByteString.CopyFromUtf8(name),
            Lease = (await new Lease.LeaseClient(paused).LeaseGrantAsync(new LeaseGrantRequest { TTL = 300 })).ID,
        };
    }
}

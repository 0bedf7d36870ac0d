using System.Collections.Concurrent;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Quorate.Client;
using Quorate.Extensions.Tests.Integrations;
using Quorate.Simulator;

namespace Quorate.Extensions.Tests.History;

/// <summary>
/// Several applications share a key, a counter, a cache entry and a lock, each through a <see cref="FaultyProxy"/>. The
/// seed fixes their operations and the sequence of faults, but not the thread schedule.
/// </summary>
[Trait("Tier", "System")]
public sealed class HistoryTests(ThreeNodes nodes) : IClassFixture<ThreeNodes>
{
    private const int Apps = 3, Rounds = 10;

    private static readonly QuorateClientOptions Patient =
        new() { CallTimeout = Wait.Limit, LeaderTimeout = Wait.Limit };

    private readonly ConcurrentQueue<RegisterOperation> _key = new(), _entry = new();
    private readonly ConcurrentQueue<(long From, long To, long Fence)> _holds = new();
    private readonly ConcurrentQueue<(long Result, long Delta, long From, long To)> _increments = new();
    private long _clock;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 8)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task History_is_linearizable_and_lock_holders_never_overlap(int seed)
    {
        // Retried writes are deduplicated only from a certain feature level, which a new cluster reaches shortly after
        // startup. A lease grant blocks until then, so grant one on each node before starting the applications.
        await Task.WhenAll(nodes.Cluster.Nodes.Select(static node => node.CreateClient().Lease.GrantAsync(Wait.Limit)));

        var released = await Task.WhenAll(
            Enumerable.Range(0, Apps).Select(app => RunAppAsync($"history{seed}", (seed * Apps) + app)));

        Assert.True(released.Sum() > 0, "No request was held back.");
        AssertLinearizable("key", [.. _key]);
        AssertLinearizable("cache entry", [.. _entry]);
        Assert.DoesNotContain(_key.Concat(_entry), static one => one.Outcome == OperationOutcome.Unknown);
        var holds = _holds.Order().ToArray();
        Assert.NotEmpty(holds);
        Assert.All(holds.Zip(holds.Skip(1)), static pair =>
            Assert.True(pair.First.To < pair.Second.From && pair.First.Fence < pair.Second.Fence));
        Assert.Equal(holds.Length, (await nodes.Client.Kv.GetAsync($"history{seed}-guarded")).First!.Version);
        Assert.Equal(0, await nodes.CountAsync($"history{seed}-lock/"));

        // In the order of their results, each increment starts from the previous one and respects real time.
        var (total, latestStart) = (0L, 0L);
        foreach (var (result, delta, from, to) in _increments.Order())
        {
            Assert.Equal(total += delta, result);
            Assert.True(to > (latestStart = Math.Max(latestStart, from)), $"The increment to {result} is reordered.");
        }

        Assert.Equal($"{total}", await nodes.Client.Kv.GetStringAsync($"history{seed}-counter"));
    }

    private static void AssertLinearizable(string what, RegisterOperation[] history) => Assert.True(
        LinearizabilityChecker.Check(history),
        $"The history of the {what} is not linearizable:\n{string.Join('\n', history.AsEnumerable())}");

    private async Task<int> RunAppAsync(string name, int seed)
    {
        using var handler = new SocketsHttpHandler { UseProxy = false };
        var channels = nodes.Cluster.Nodes
            .Select(node => GrpcChannel.ForAddress(node.Url, new() { HttpHandler = handler })).ToList();
        var proxy = new FaultyProxy([.. channels.Select(static channel => channel.CreateCallInvoker())], seed);
        await using (var client = new QuorateClient(channels[0].Intercept(proxy), Patient))
        {
            await using var app = await App.StartAsync(client, services => services.AddQuorateDistributedCache());
            var (cache, random) = (app.Get<IDistributedCache>(), new Random(~seed));
            for (var round = 1; round <= Rounds; round++)
            {
                await WriteAsync(client.Kv, cache, name, random.Next(4) == 0 ? null : $"{seed}.{round}", random);
                await Task.WhenAll(Enumerable.Range(1, random.Next(1, 6)).Select(by => AddAsync(client.Kv, name, by)));
                await (random.Next(3) == 0 ? HoldAsync(client, name, waits: random.Next(2) == 0) : Task.CompletedTask);
                await (random.Next(3) == 0 || round == Rounds ? proxy.ReleaseAsync() : Task.CompletedTask);
                await RecordReadAsync(_key, () => client.Kv.GetStringAsync(name));
                await RecordReadAsync(_entry, () => cache.GetStringAsync(name));
            }
        }

        channels.ForEach(static channel => channel.Dispose());
        return proxy.Released;
    }

    private async Task WriteAsync(IKvClient kv, IDistributedCache cache, string name, string? value, Random random)
    {
        var expiry = new DistributedCacheEntryOptions
        {
            SlidingExpiration = random.Next(2) == 0 ? TimeSpan.FromHours(1) : null,
        };
        await RecordWriteAsync(_key, value, () => value is null ? kv.DeleteAsync(name)
            : random.Next(2) == 0 ? kv.PutAsync(name, value)
            : kv.TxnAsync(new Txn { Then = [new Op.Get(name), new Op.Put(name, value)] }));
        await RecordWriteAsync(
            _entry, value, () => value is null ? cache.RemoveAsync(name) : cache.SetStringAsync(name, value, expiry));
    }

    private async Task AddAsync(IKvClient kv, string name, long delta)
    {
        var from = Now();
        _increments.Enqueue((await kv.IncrementAsync($"{name}-counter", delta), delta, from, Now()));
    }

    private async Task HoldAsync(QuorateClient client, string name, bool waits)
    {
        await using var held = waits
            ? await client.Lock.AcquireAsync($"{name}-lock").WaitAsync(Wait.Limit)
            : await client.Lock.TryAcquireAsync($"{name}-lock");
        if (held is not null)
        {
            var (from, write) = (Now(), new Txn { If = [held.IsHeld], Then = [new Op.Put($"{name}-guarded", "")] });
            await OutcomeOfAsync(client.Kv.TxnAsync(write));
            _holds.Enqueue((from, Now(), held.Fence));
        }
    }

    private async Task RecordWriteAsync(ConcurrentQueue<RegisterOperation> history, string? value, Func<Task> write)
    {
        var (invoked, outcome) = (Now(), await OutcomeOfAsync(write()));
        history.Enqueue(new(invoked, Now(), IsWrite: true, value, outcome));
    }

    private async Task RecordReadAsync(ConcurrentQueue<RegisterOperation> history, Func<Task<string?>> read)
    {
        var (invoked, value) = (Now(), await read());
        history.Enqueue(new(invoked, Now(), IsWrite: false, value));
    }

    private static async Task<OperationOutcome> OutcomeOfAsync(Task write)
    {
        try
        {
            await write;
            return OperationOutcome.Done;
        }
        catch (QuorateException error) when (error.Reason == QuorateErrorReason.OutcomeUnknown)
        {
            return OperationOutcome.Unknown;
        }
    }

    private long Now() => Interlocked.Increment(ref _clock);
}

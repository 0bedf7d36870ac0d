using System.Diagnostics;
using Quorate.Client;

namespace Quorate.Checks;

/// <summary>
/// Checks that the .NET client's transactions lose no updates and make progress under contention. In the first
/// scenario, many clients increment one counter. In the second, a transaction scans a range that 16 writers keep
/// changing. In the third, the largest possible commit must reach a follower that is paused 90% of the time.
/// </summary>
internal sealed class Contention(CheckContext context) : ICheck
{
    private readonly int _clientCount = Math.Max(1, context.Number("--clients", 32, whenShort: 8));
    private readonly int _adds = context.Number("--adds", 1000, whenShort: 25);
    private readonly Cluster _cluster = context.NewCluster(nodes: 3);
    private QuorateClient[] _clients = [];

    public Task<string?> FindSkipReasonAsync() => Prerequisites.UnixAsync();

    public async Task<bool> RunAsync()
    {
        _cluster.Flags = context.StableLeaderFlags;
        await _cluster.StartAllAsync();
        await _cluster.WaitForHealthAsync(TimeSpan.FromMinutes(1));
        _clients = [.. Enumerable.Range(0, _clientCount).Select(i => new QuorateClient(_cluster.Nodes[i % 3].Url))];
        var registers = new Registers(_cluster);
        var passed = await context.RunStepsAsync(
            _cluster, [registers],
            new("adjust a counter", () => CountAsync("adjusts", isBlind: true)),
            new("read and put a counter", () => CountAsync("read-and-put", isBlind: false)),
            new("scan a range that keeps changing", PrevailAsync),
            new("send the largest commit to a slow follower", () => FillAsync(registers)));
        await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));
        return passed && await _cluster.StopAllAsync();
    }

    private async Task CountAsync(string key, bool isBlind)
    {
        var stubborn = new TransactionOptions { Retry = new RetryOptions { Tries = 1000 } };
        var (clock, retries) = (Stopwatch.StartNew(), 0);
        await Task.WhenAll(_clients.Select(async client =>
        {
            for (var i = 0; i < _adds; i++)
            {
                var commit = await client.Transactions.RunAsync(AddAsync, stubborn);
                Interlocked.Add(ref retries, commit.Tries - 1);
            }
        }));
        var total = Counter.Decode((await _clients[0].Kv.GetAsync(key)).First);
        var lost = (await _clients[0].Transactions.GetConflictsAsync()).Prefixes
            .FirstOrDefault(one => one.Prefix == key);
        Console.WriteLine(
            $"{key}: {total} of {_clientCount * _adds} in {clock.Elapsed.TotalSeconds:F1} s, {lost.Conflicts} "
            + $"conflicts, {retries} retries");
        context.Require(total == _clientCount * _adds, "The counter is wrong.");
        context.Require(!isBlind || lost.Conflicts == 0, "Adjustments conflicted.");

        async Task AddAsync(ITransaction tx)
        {
            if (isBlind)
            {
                tx.Adjust(key, 1);
                return;
            }

            tx.Put(key, Counter.Encode(Counter.Decode(await tx.GetAsync(key)) + 1));
        }
    }

    private async Task PrevailAsync()
    {
        var (puts, isOver) = (new int[16], false);
        var writers = Task.WhenAll(puts.Select(async (_, i) =>
        {
            for (; !Volatile.Read(ref isOver); puts[i]++)
            {
                await _clients[i % _clients.Length].Kv.PutAsync($"hot/{i}", $"{puts[i]}");
            }
        }));
        await TryTwentyAsync(hasPriority: false);
        var (won, longest) = await TryTwentyAsync(hasPriority: true);
        await AwaitWritersAsync();
        Volatile.Write(ref isOver, true);
        await writers;
        Console.WriteLine($"all 16 writers continued after each; {puts.Sum()} puts, none failed");
        context.Require(won == 20, "A transaction with priority did not commit.");
        context.Require(context.IsShort || longest < 2000, "A transaction with priority took 2 s or more.");

        Task AwaitWritersAsync()
        {
            int[] before = [.. puts];
            return Cluster.WaitAsync("put of each writer", TimeSpan.FromMinutes(1),
                () => Task.FromResult(puts.Zip(before).All(pair => pair.First > pair.Second + 1)));
        }

        async Task<(int Won, long LongestMs)> TryTwentyAsync(bool hasPriority)
        {
            var (commits, longestMs) = (0, 0L);
            for (var i = 0; i < 20; i++)
            {
                await AwaitWritersAsync();
                var clock = Stopwatch.StartNew();
                await using var tx =
                    _clients[i % _clients.Length].BeginTransaction(new() { HasPriority = hasPriority });
                tx.Put("hot/count", $"{await tx.ScanAsync(KeyRange.Prefix("hot/")).CountAsync()}");
                await Task.Delay(50);
                await ((Task)tx.CommitAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                commits += tx.State == TransactionState.Committed ? 1 : 0;
                longestMs = Math.Max(longestMs, clock.ElapsedMilliseconds);
            }

            Console.WriteLine(
                $"{(hasPriority ? "with" : "without")} priority, thinking for 50 ms: {commits} of 20 "
                + $"commit at the first "
                + $"try, the longest takes {longestMs} ms");
            return (commits, longestMs);
        }
    }

    private async Task FillAsync(Registers registers)
    {
        var leader = await _cluster.WaitForLeaderAsync(TimeSpan.FromMinutes(1));
        var slow = _cluster.Nodes.First(node => node != leader);
        await using var client = new QuorateClient(leader.Url);
        var limits = (await client.Transactions.DescribeAsync()).Limits;
        var value = new byte[limits.CommitBytes - limits.ItemBytes - "large".Length];
        Random.Shared.NextBytes(value);
        await using var tx = client.BeginTransaction();
        try
        {
            tx.Put("larger", value);
            throw new InvalidOperationException("A commit above the limit was accepted.");
        }
        catch (QuorateException e) when (e.Reason == QuorateErrorReason.TooLarge)
        {
            Console.WriteLine($"one byte more: {e.Message}");
        }

        tx.Put("large", value);
        slow.Pause();
        await tx.CommitAsync();
        var (clock, agree) = (Stopwatch.StartNew(), context.RequireEqualHashesAsync(_cluster, registers));
        do
        {
            slow.Pause();
            await Task.Delay(450);
            slow.Continue();
            await Task.Delay(50);
        }
        while (!agree.IsCompleted);

        await agree;
        Console.WriteLine($"{limits.CommitBytes} bytes: at the slow follower after {clock.Elapsed.TotalSeconds:F1} s");
    }
}

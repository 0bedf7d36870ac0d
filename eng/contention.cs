#:project Quorate.Eng/Quorate.Eng.csproj
#:property PublishAot=false
// Do transactions of the .NET client stay exact, and get through, when many want the same keys?
//
//   dotnet run eng/contention.cs -- [--clients 32] [--adds 1000] [--build FOLDER] [--port-base 26700]
//
// At three nodes: one counter by adjusts and by read-and-put; a transaction over a range that 16 others write, without
// priority and with it; the largest commit there is, while a follower runs a tenth of the time.
// Exit code: 0 all held, 1 otherwise, 2 wrong options.

using System.Diagnostics;
using Quorate.Client;
using Quorate.Eng;

if (!Arguments.TryRead(args, "contention", Read, out var given))
{
    return 2;
}

var folder = Checkout.NewFolder("contention");
await using var cluster = new Cluster(folder, given.PortBase, nodes: 3, given.Build);
await cluster.StartAllAsync();
var clients = Enumerable.Range(0, given.Clients).Select(i => new QuorateClient(cluster.Nodes[i % 3].Url)).ToArray();
var isWell = await CountAsync("adjusts", isBlind: true) & await CountAsync("read-and-put", isBlind: false)
    & await PrevailAsync() & await FillAsync();
await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
if (!isWell || !await cluster.StopAllAsync())
{
    Console.WriteLine($"FAILED; the nodes' logs are in {folder}");
    return 1;
}

Directory.Delete(folder, recursive: true);
return 0;

static (int Clients, int Adds, Build Build, int PortBase) Read(Arguments arguments) => (
    Math.Max(1, arguments.Number("--clients", 32)), arguments.Number("--adds", 1000),
    Build.In(arguments.Text("--build", Checkout.Root)), arguments.Number("--port-base", 26_700));

async Task<bool> CountAsync(string key, bool isBlind)
{
    var stubborn = new TransactionOptions { Retry = new RetryOptions { Tries = 1000 } };
    var (clock, retries) = (Stopwatch.StartNew(), 0);
    await Task.WhenAll(clients.Select(async client =>
    {
        for (var i = 0; i < given.Adds; i++)
        {
            var commit = await client.Transactions.RunAsync(AddAsync, stubborn);
            Interlocked.Add(ref retries, commit.Tries - 1);
        }
    }));
    var total = Counter.Decode((await clients[0].Kv.GetAsync(key)).First);
    var lost = (await clients[0].Transactions.GetConflictsAsync()).Prefixes.FirstOrDefault(one => one.Prefix == key);
    Console.WriteLine(
        $"{key}: {total} of {given.Clients * given.Adds} in {clock.Elapsed.TotalSeconds:F1} s, {lost.Conflicts} "
        + $"conflicts, {retries} retries");
    return total == given.Clients * given.Adds && (!isBlind || lost.Conflicts == 0);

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

async Task<bool> PrevailAsync()
{
    var (puts, isOver) = (new int[16], false);
    var writers = Task.WhenAll(puts.Select(async (_, i) =>
    {
        for (; !Volatile.Read(ref isOver); puts[i]++)
        {
            await clients[i % clients.Length].Kv.PutAsync($"hot/{i}", $"{puts[i]}");
        }
    }));
    await TryTwentyAsync(hasPriority: false);
    var (won, longest) = await TryTwentyAsync(hasPriority: true);
    await AwaitWritersAsync();
    Volatile.Write(ref isOver, true);
    await writers;
    Console.WriteLine($"all 16 writers went on after each; {puts.Sum()} puts, none failed");
    return won == 20 && longest < 2000;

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
            await using var tx = clients[i % clients.Length].BeginTransaction(new() { HasPriority = hasPriority });
            tx.Put("hot/count", $"{await tx.ScanAsync(KeyRange.Prefix("hot/")).CountAsync()}");
            await Task.Delay(50);
            await ((Task)tx.CommitAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            commits += tx.State == TransactionState.Committed ? 1 : 0;
            longestMs = Math.Max(longestMs, clock.ElapsedMilliseconds);
        }

        Console.WriteLine(
            $"{(hasPriority ? "with" : "without")} priority, thinking for 50 ms: {commits} of 20 commit at the first "
            + $"try, the longest takes {longestMs} ms");
        return (commits, longestMs);
    }
}

async Task<bool> FillAsync()
{
    var leader = await cluster.WaitForLeaderAsync(TimeSpan.FromMinutes(1));
    var slow = cluster.Nodes.First(node => node != leader);
    await using var client = new QuorateClient(leader.Url);
    var limits = (await client.Transactions.DescribeAsync()).Limits;
    var value = new byte[limits.CommitBytes - limits.ItemBytes - "large".Length];
    Random.Shared.NextBytes(value);
    await using var tx = client.BeginTransaction();
    try
    {
        tx.Put("larger", value);
        return false;
    }
    catch (QuorateException e) when (e.Reason == QuorateErrorReason.TooLarge)
    {
        Console.WriteLine($"one byte more: {e.Message}");
    }

    tx.Put("large", value);
    await slow.PauseAsync();
    await tx.CommitAsync();
    var (clock, agree) = (Stopwatch.StartNew(), cluster.HashesAgreeAsync(TimeSpan.FromMinutes(2)));
    do
    {
        await slow.PauseAsync();
        await Task.Delay(450);
        await slow.ContinueAsync();
        await Task.Delay(50);
    }
    while (!agree.IsCompleted);

    Console.WriteLine(
        $"{limits.CommitBytes} bytes: at the slow follower after {clock.Elapsed.TotalSeconds:F1} s, hashes "
        + (await agree ? "agree" : "DIFFER"));
    return await agree;
}

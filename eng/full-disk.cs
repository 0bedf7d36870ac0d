#:project Quorate.Eng/Quorate.Eng.csproj
#:property PublishAot=false
// Fills the disk of one node of three, under load. Writes and reads must continue at all three, and the node must catch
// up once there is space. Then it fills the disk of a lone node beyond its reserve, up to the last --left-kib. A delete
// and a compaction must free enough space for writes to resume, which they cannot if a checkpoint does not fit.
//
//   dotnet run eng/full-disk.cs -- [--build PATH] [--seconds 20] [--connections 8] [--port-base 25190] [--leader]
//                                  [--left-kib 4096]
//
// The disk is a small tmpfs, which only root may mount (Linux). With --leader it is the leader's. PATH is an
// executable, a build or a checkout. Exit code: 0 all of that holds; 1 it does not; 2 invalid options.

using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Eng;
using Quorate.Protocol;
using Cluster = Quorate.Eng.Cluster;

const long SizeBytes = 160L << 20;
int seconds, connections, portBase, leftKiB;
bool isLeader;
string buildPath;
try
{
    var arguments = new Arguments(args);
    seconds = arguments.Number("--seconds", 20);
    connections = arguments.Number("--connections", 8);
    portBase = arguments.Number("--port-base", 25_190);
    leftKiB = arguments.Number("--left-kib", 4096);
    isLeader = arguments.Switch("--leader");
    buildPath = arguments.Text("--build", "");
    arguments.RefuseOthers();
    if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
    {
        throw new ArgumentException("only root on Linux can mount the small file system");
    }
}
catch (ArgumentException e)
{
    Console.Error.WriteLine($"full-disk: {e.Message}");
    return 2;
}

var folder = Checkout.NewFolder("full-disk");
var build = await Build.AtOrOfThisCheckoutAsync(buildPath);
await using var cluster = new Cluster(folder, portBase, nodes: 3, build);
await using var lone = new Cluster(
    Directory.CreateDirectory(Path.Combine(folder, "lone")).FullName, portBase + 30, nodes: 1, build);
var small = cluster.Nodes[0];
return await OnSmallDiskAsync(cluster, RunAsync) & await OnSmallDiskAsync(lone, RunLoneAsync) ? 0 : 1;

static async Task<bool> OnSmallDiskAsync(Cluster nodes, Func<Task<bool>> run)
{
    var data = Directory.CreateDirectory(nodes.Nodes[0].Data).FullName;
    await Checkout.RunAsync("mount", "-t", "tmpfs", "-o", $"size={SizeBytes}", "tmpfs", data);
    try
    {
        return await run();
    }
    catch (TimeoutException e)
    {
        Console.WriteLine(e.Message);
        return false;
    }
    finally
    {
        nodes.KillAll();
        await Task.WhenAll(nodes.Nodes.Select(node => node.WaitForEndAsync()));
        await Checkout.RunAsync("umount", data);
    }
}

// The file that fills the disk stays, so only the node itself can free space.
async Task<bool> RunLoneAsync()
{
    var node = await lone.StartAllAsync();
    var value = new string('x', 500_000);
    await lone.Client.PutAsync(node.Url, "kept", value);
    for (var number = 0; number < 100; number++)
    {
        await lone.Client.PutAsync(node.Url, $"old/{number}", value);
    }

    await Cluster.WaitAsync("checkpoint", TimeSpan.FromMinutes(1), () => Task.FromResult(
        node.FindFiles("snapshots/*.seg").Sum(static file => file.Exists ? file.Length : 0) > 101 * value.Length));
    await Fill(Path.Combine(node.Data, ".filling"), leftBytes: 1024L * leftKiB);
    await Cluster.WaitAsync("rejected put", TimeSpan.FromMinutes(1), async () =>
        await lone.Client.PutAsync(node.Url, "new", "value") != Outcome.Acknowledged);
    var before = node.DataBytes;

    var clock = Stopwatch.StartNew();
    foreach (var command in new[] { new[] { "del", "--prefix", "old/" }, ["compact"] })
    {
        var line = build.CommandLine([.. command, "--endpoints", node.Url]);
        await Checkout.RunAsync(line[0], line[1..]);
    }

    await Cluster.WaitAsync("accepted put after the compaction", TimeSpan.FromMinutes(1), async () =>
        await lone.Client.PutAsync(node.Url, "new", value) == Outcome.Acknowledged);
    Console.WriteLine(
        $"lone node: writes resumed {clock.Elapsed.TotalSeconds:F1} s after a delete and a compaction, which freed "
        + $"{(before - node.DataBytes) >> 20} MiB");

    node.Kill();
    await node.WaitForEndAsync();
    await lone.StartAllAsync();
    return await lone.Client.GetAsync(node.Url, "kept") == value && await lone.Client.GetAsync(node.Url, "new") == value
        && await lone.Client.GetAsync(node.Url, "old/0") is null;
}

async Task<bool> RunAsync()
{
    await cluster.StartAllAsync();
    var writers = new Writers(cluster, connections, "write");
    writers.Start();
    await GiveLeadershipAsync();
    var told = small.ReadLog().Count;

    // One file takes all the room that is left.
    var filling = Path.Combine(small.Data, ".filling");
    await Fill(filling, leftBytes: 0);

    // The log goes on in the segments that were made ahead, until they are used up too.
    await Cluster.WaitAsync("full log", TimeSpan.FromMinutes(2), async () =>
    {
        await cluster.Client.PutAsync(cluster.Nodes[1].Url, "large", new string('x', 500_000));
        return await cluster.Client.StatusAsync(small.Url) is { NoSpace: true };
    });
    await Cluster.WaitAsync("word of the full disk", TimeSpan.FromMinutes(2), () => Task.FromResult(
        small.ReadLog().Skip(told).Any(static line => line.Contains("No space left", StringComparison.Ordinal))));
    Console.WriteLine($"{small.Name} has no room; it says: {small.ReadLog().Skip(told).First(MentionsSpace)}");

    var moment = Stopwatch.GetTimestamp();
    await Cluster.WaitAsync("leader with room", TimeSpan.FromMinutes(1), async () =>
        await cluster.Client.StatusAsync(small.Url) is { IsLeader: false, Leader.Length: > 0 });
    var isServed = await ServeAsync();
    Console.WriteLine($"longest gap of writes: {writers.LongestGapSince(moment).TotalMilliseconds:F0} ms");

    File.Delete(filling);
    var clock = Stopwatch.StartNew();
    var leader = await cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));
    await cluster.WaitForCaughtUpAsync(small, leader, TimeSpan.FromMinutes(1));
    Console.WriteLine($"there is room again: {small.Name} has caught up after {clock.Elapsed.TotalSeconds:F1} s");

    await writers.StopAsync();
    var lost = await Checker.FindLostAsync(cluster, writers.List);
    var agree = await cluster.HashesAgreeAsync(TimeSpan.FromMinutes(1));
    Console.WriteLine($"{writers.Counts}; {lost.Count:N0} lost; hashes {(agree ? "equal" : "DIFFERENT")}");
    return isServed && agree && lost.Count == 0;
}

// Puts and gets at each of the three, all the time.
async Task<bool> ServeAsync()
{
    Console.WriteLine("| asked | puts done | puts not done | gets right | gets not | slowest, ms |");
    Console.WriteLine("|---|---|---|---|---|---|");
    var rows = await Task.WhenAll([.. cluster.Nodes.Select(AskByHttpAsync), .. cluster.Nodes.Select(AskByGrpcAsync)]);
    foreach (var row in rows)
    {
        Console.WriteLine(row.Text);
    }

    return rows.All(static row => row.IsGood);
}

Task<(string Text, bool IsGood)> AskByHttpAsync(ClusterNode node) => AskAsync(
    $"{node.Name}, HTTP",
    async value => await cluster.Client.PutAsync(node.Url, $"at-{node.Name}", value) == Outcome.Acknowledged,
    () => cluster.Client.GetAsync(node.Url, $"at-{node.Name}"));

async Task<(string Text, bool IsGood)> AskByGrpcAsync(ClusterNode node)
{
    using var channel = GrpcChannel.ForAddress(node.Url);
    var (kv, key) = (new KV.KVClient(channel), ByteString.CopyFromUtf8($"grpc-at-{node.Name}"));
    return await AskAsync(
        $"{node.Name}, gRPC",
        async value => await kv.PutAsync(new() { Key = key, Value = ByteString.CopyFromUtf8(value) }) is not null,
        async () => (await kv.RangeAsync(new() { Key = key })).Kvs.SingleOrDefault()?.Value.ToStringUtf8());
}

async Task<(string Text, bool IsGood)> AskAsync(
    string asked, Func<string, Task<bool>> putAsync, Func<Task<string?>> getAsync)
{
    var (put, notPut, got, notGot, slowest) = (0, 0, 0, 0, TimeSpan.Zero);
    for (var clock = Stopwatch.StartNew(); clock.Elapsed.TotalSeconds < seconds;)
    {
        var begun = clock.Elapsed;
        var value = $"{put + notPut}";
        var isPut = await OrDefaultAsync(putAsync(value));
        (put, notPut) = isPut ? (put + 1, notPut) : (put, notPut + 1);
        var isRight = await OrDefaultAsync(getAsync()) is { } found && (!isPut || found == value);
        (got, notGot) = isRight ? (got + 1, notGot) : (got, notGot + 1);
        slowest = clock.Elapsed - begun > slowest ? clock.Elapsed - begun : slowest;
    }

    // A request that was under way when the disk became full may be told that its outcome is unknown.
    var text = $"| {asked} | {put} | {notPut} | {got} | {notGot} | {slowest.TotalMilliseconds:F0} |";
    return (text, put > 0 && got > 0 && notPut + notGot <= 2);
}

static async Task<T?> OrDefaultAsync<T>(Task<T> call)
{
    try
    {
        return await call;
    }
    catch (Exception e) when (e is HttpRequestException or TaskCanceledException or RpcException)
    {
        return default;
    }
}

async Task GiveLeadershipAsync()
{
    while ((await cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30)) == small) != isLeader)
    {
        var leader = await cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));
        await leader.StopAsync();
        cluster.Start(leader);
        await Task.Delay(1000);
    }
}

static async Task Fill(string path, long leftBytes)
{
    await using var file = new FileStream(path, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
    var zeros = new byte[1 << 16];
    try
    {
        while (true)
        {
            await file.WriteAsync(zeros);
        }
    }
    catch (IOException)
    {
        file.SetLength(new FileInfo(path).Length - leftBytes);
    }
}

static bool MentionsSpace(string line) => line.Contains("space", StringComparison.OrdinalIgnoreCase);

#:project Quorate.Eng/Quorate.Eng.csproj
#:property PublishAot=false
// Checks that a node holds and serves far more data than it has memory.
//
//   dotnet run eng/large-store.cs -- [--build PATH] [--keys 3000000] [--limit-mib 1024] [--restore] [--no-cgroup]
//                                    [--port-base 26200] [--keep]
//
// One node is filled with values of 0.1 to 4 KiB. It then serves puts, gets, ranges, a watch from the first revision
// and a backup, restarts after kill -9, and brings a new member up to date, from which every key is read back.
// --restore also restores the backup and starts a node from it. Every response is checked.
//
// Each node, and each `quorate snapshot` command, runs in a memory cgroup of its own, below this script's cgroup.
// Where none can be created, or with --no-cgroup, anonymous memory is compared with the limit instead. Either way, the
// node's files are evicted from the page cache before each step that reads them.
//
// PATH is an executable, a build or a checkout. Linux only. The data goes under artifacts/ and is deleted afterwards.
// Exit code: 0 passed; 1 a wrong result, an OOM kill or too much memory; 2 wrong options or too little disk space.

using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Grpc.Core;
using Quorate.Eng;
using Quorate.Eng.Etcd;
using Quorate.Protocol;
using Cluster = Quorate.Eng.Cluster;

const int ValueBytesMin = 100, ValueBytesMax = 4096, RangeKeys = 1000;

if (!Arguments.TryRead(args, "large-store", arguments => (
    Build: Build.At(arguments.Text("--build", Checkout.Root)),
    Keys: Math.Max(RangeKeys, arguments.Number("--keys", 3_000_000)),
    LimitBytes: (long)arguments.Number("--limit-mib", 1024) << 20,
    Restore: arguments.Switch("--restore"),
    NoCgroup: arguments.Switch("--no-cgroup"),
    PortBase: arguments.Number("--port-base", 26_200),
    Keep: arguments.Switch("--keep")), out var options))
{
    return 2;
}

var keys = options.Keys;
var dataBytes = keys * (16L + ((ValueBytesMin + ValueBytesMax) / 2));
var folder = Checkout.NewFolder("large-store");

// Two members, the backup with its page overhead, the restored node, and the WALs and disk reserve.
var (needed, free) = ((dataBytes * (options.Restore ? 6 : 5)) + (2L << 30), new DriveInfo(folder).AvailableFreeSpace);
if (free < needed)
{
    Console.Error.WriteLine($"large-store: needs {needed / 1e9:F1} GB in {folder}, but {free / 1e9:F1} GB are free.");
    Directory.Delete(folder);
    return 2;
}

var data = new Dataset(ValueBytesMin, ValueBytesMax);
var overwriteEvery = Math.Max(3, keys / 10_000);
var patience = TimeSpan.FromMinutes(10);
var backup = Path.Combine(folder, "backup.db");
var report = new Report("large-store", options.Keep);
var cluster = new Cluster(folder, options.PortBase, nodes: 1, options.Build);
var (first, member, restored) = (cluster.Nodes[0], cluster.MakeSpare(), cluster.MakeSpare());
ClusterNode[] nodes = [first, member, restored];
var clients = nodes.ToDictionary(node => node, node => new KV.KVClient(cluster.OpenChannel(node)));
List<MemoryLimit> cgroups = [];
List<ClusterNode> started = [];
Process? command = null;
long filledRevision = 0, revision = 0;

using var interrupted = new CancellationTokenSource();
using var onInterrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
using var onTerminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
var passed = false;
try
{
    await RunAsync();
    passed = true;
}
catch (Exception e) when (e is RpcException or InvalidOperationException or TimeoutException or IOException)
{
    report.Line();
    report.Line($"Error: {e.Message}");
    foreach (var node in started)
    {
        Console.Error.WriteLine($"The end of {node.Name}'s log:\n{string.Join('\n', node.ReadLog().TakeLast(20))}");
    }
}
finally
{
    command?.Kill();
    await (command?.WaitForExitAsync() ?? Task.CompletedTask);
    await cluster.DisposeAsync();
    var oomKills = cgroups.Sum(cgroup => cgroup.OomKills);
    cgroups.ForEach(cgroup => cgroup.Dispose());
    Directory.Delete(folder, recursive: true);
    passed &= oomKills == 0;
    report.Line();
    report.Line($"{(passed ? "Passed" : "FAILED")}.{(cgroups.Count > 0 ? $" OOM kills: {oomKills}." : "")}");
    report.End();
}

return passed ? 0 : 1;

async Task RunAsync()
{
    Array.ForEach(nodes, node => node.Build = Limited(node.Name));
    var tool = Limited("command");
    report.Line("# A store larger than memory");
    report.Line();
    report.Line($"`dotnet run eng/large-store.cs -- {string.Join(' ', args)}`");
    report.Line();
    report.Line($"{keys:N0} keys, {dataBytes / 1e9:F2} GB. Each process may use {options.LimitBytes >> 20:N0} MiB"
        + (cgroups.Count > 0 ? ", enforced by a cgroup. " : " of anonymous memory; there is no cgroup. ")
        + $"{RuntimeInformation.OSDescription}, {Environment.ProcessorCount} processors. Memory is sampled every "
        + "100 ms. Disk use includes the WAL.");
    report.Line();
    report.Line("| step | seconds | peak anonymous memory, MiB | disk, MB |");
    report.Line("|---|--:|---|---|");
    await StartAsync(first, () => cluster.Start(first));
    await StepAsync("fill", FillAsync);
    await ColdStepAsync($"{Overwritten().Count():N0} puts", OverwriteAsync);
    await ColdStepAsync("10,000 random gets", () => CheckGetsAsync(first));
    await ColdStepAsync("100 ranges of 1,000 keys", () => CheckRangesAsync(first));
    await ColdStepAsync("watch from the first revision", CheckWatchAsync);
    await ColdStepAsync("snapshot save", () =>
        QuorateAsync(tool, "snapshot", "save", backup, "--endpoints", first.Url, "--command-timeout", "30m"));
    await StepAsync($"snapshot status of {new FileInfo(backup).Length / 1e6:N0} MB", () => CheckBackupAsync(tool));

    started.Remove(first);
    first.Kill();
    await first.WaitForEndAsync();
    await ColdStepAsync("restart after kill -9", () => StartAsync(first, () => cluster.Start(first)));
    await StepAsync("gets and ranges", () => Task.WhenAll(CheckGetsAsync(first), CheckRangesAsync(first)));
    await ColdStepAsync($"catch-up of {member.Name}", () =>
        StartAsync(member, () => member.Start(["--join", $"127.0.0.1:{first.ClientPort}"])));
    await StepAsync($"read every key from {member.Name}", () => CheckEveryKeyAsync(member));
    if (options.Restore)
    {
        string[] alone = ["--initial-cluster", $"{restored.Name}={restored.PeerUrl}"];
        await StepAsync("snapshot restore", () => QuorateAsync(
            tool, ["snapshot", "restore", backup, "--name", restored.Name, "--data-dir", restored.Data, .. alone]));
        await StepAsync($"start {restored.Name} from it", () => StartAsync(restored, () => restored.Start(alone)));
        await StepAsync($"read every key from {restored.Name}", () => CheckEveryKeyAsync(restored));
    }
}

Build Limited(string name)
{
    if (options.NoCgroup || MemoryLimit.TryCreate(name, options.LimitBytes) is not { } cgroup)
    {
        Require(cgroups.Count == 0, $"Failed to create the cgroup for {name}.");
        return options.Build;
    }

    cgroups.Add(cgroup);
    return cgroup.Apply(options.Build);
}

void Interrupt(PosixSignalContext signal)
{
    signal.Cancel = true;
    interrupted.Cancel();
}

Task ColdStepAsync(string name, Func<Task> step)
{
    MemoryLimit.EvictFromPageCache(first.Data);
    return StepAsync(name, step);
}

async Task StepAsync(string name, Func<Task> step)
{
    var (clock, peaks) = (Stopwatch.StartNew(), new SortedDictionary<string, long>(StringComparer.Ordinal));
    var running = step();
    do
    {
        await Task.WhenAny(running, Task.Delay(100));
        Require(!interrupted.IsCancellationRequested, "Interrupted.");
        Sample("command", command is null ? 0 : MemoryLimit.AnonymousBytes(command));
        foreach (var node in started)
        {
            Require(node.IsRunning, $"{node.Name} exited during \"{name}\".");
            Sample(node.Name, node.AnonymousBytes);
        }
    }
    while (!running.IsCompleted);
    await running;
    report.Line($"| {name} | {clock.Elapsed.TotalSeconds:F1} "
        + $"| {string.Join(", ", peaks.Select(peak => $"{peak.Key} {peak.Value >> 20:N0}"))} "
        + $"| {string.Join(", ", started.Select(node => $"{node.Name} {node.DataBytes / 1e6:N0}"))} |");

    void Sample(string process, long bytes)
    {
        Require(bytes <= options.LimitBytes, $"{process} used {bytes >> 20} MiB during \"{name}\".");
        if (bytes > peaks.GetValueOrDefault(process))
        {
            peaks[process] = bytes;
        }
    }
}

// Starts a node, and waits until it has applied every write and serves linearizable reads.
Task StartAsync(ClusterNode node, Action start)
{
    start();
    started.Add(node);
    return Cluster.WaitAsync($"read from {node.Name}", patience, async () =>
    {
        Require(node.IsRunning && !interrupted.IsCancellationRequested, $"{node.Name} did not start.");
        try
        {
            // A new channel, because one that failed to connect backs off for seconds.
            using var channel = cluster.OpenChannel(node);
            var response = await new KV.KVClient(channel).RangeAsync(
                new RangeRequest { Key = Dataset.Key(0) }, deadline: DateTime.UtcNow.AddSeconds(1));
            Require(response.Header.Revision >= revision, $"{node.Name} served a stale linearizable read.");
            return true;
        }
        catch (RpcException)
        {
            await Task.Delay(50);
            return false;
        }
    });
}

async Task<string> QuorateAsync(Build build, params string[] arguments)
{
    var line = build.CommandLine(arguments);
    var process = command = Process.Start(new ProcessStartInfo(line[0], line[1..]) { RedirectStandardOutput = true })!;
    var output = await process.StandardOutput.ReadToEndAsync();
    await process.WaitForExitAsync();
    Require(process.ExitCode == 0, $"`quorate {arguments[0]} {arguments[1]}` exited with {process.ExitCode}.");
    return output;
}

async Task FillAsync()
{
    await data.PutAllAsync(clients[first], Enumerable.Range(0, keys), generation: 0);
    filledRevision = (await RangeAsync(first, new RangeRequest { Key = Dataset.Key(0) })).Header.Revision;
}

IEnumerable<int> Overwritten() => Enumerable.Range(0, keys).Where(key => Generation(key) == 1);

int Generation(int key) => key % overwriteEvery == 0 ? 1 : 0;

async Task OverwriteAsync()
{
    await ForEachAsync(Overwritten(), concurrency: 64, async key =>
    {
        var put = data.Put(key, generation: 1);
        put.PrevKv = true;
        Check((await clients[first].PutAsync(put, deadline: DateTime.UtcNow + patience)).PrevKv, key, generation: 0);
    });
    revision = filledRevision + Overwritten().Count();
}

// Half of the gets read the revision before the overwrites.
Task CheckGetsAsync(ClusterNode node) => ForEachAsync(Enumerable.Range(0, 10_000), concurrency: 64, async number =>
{
    var (key, isOld) = (Random.Shared.Next(keys), number % 2 == 0);
    var request = new RangeRequest { Key = Dataset.Key(key), Revision = isOld ? filledRevision : 0 };
    Check((await RangeAsync(node, request)).Kvs.SingleOrDefault(), key, isOld ? 0 : Generation(key));
});

Task CheckRangesAsync(ClusterNode node) => ForEachAsync(
    Enumerable.Range(0, 100), concurrency: 4, _ => CheckRangeAsync(node, Random.Shared.Next(keys - RangeKeys + 1)));

async Task CheckEveryKeyAsync(ClusterNode node)
{
    var end = Dataset.Key(int.MaxValue);
    var all = await RangeAsync(node, new RangeRequest { Key = Dataset.Key(0), RangeEnd = end, CountOnly = true });
    Require(all.Count == keys, $"{node.Name} has {all.Count} keys instead of {keys}.");
    await ForEachAsync(Enumerable.Sequence(0, keys - 1, RangeKeys), concurrency: 4, key => CheckRangeAsync(node, key));
}

async Task CheckRangeAsync(ClusterNode node, int from)
{
    var count = Math.Min(RangeKeys, keys - from);
    var range = await RangeAsync(node, new() { Key = Dataset.Key(from), RangeEnd = Dataset.Key(from + count) });
    Require(range.Kvs.Count == count, $"The range from key {from} has {range.Kvs.Count} keys instead of {count}.");
    foreach (var (at, pair) in range.Kvs.Index())
    {
        Check(pair, from + at, Generation(from + at));
    }
}

// The watched keys are in the middle, so the node must skip half of the history before the first event.
async Task CheckWatchAsync()
{
    var (from, count) = (keys / 2, Math.Min(10_000, keys / 2));
    var expected = count + Enumerable.Range(from, count).Sum(Generation);
    var (seen, last) = (new HashSet<(int, int)>(), 0L);
    using var channel = cluster.OpenChannel(first);
    using var watch = new Watch.WatchClient(channel).Watch(deadline: DateTime.UtcNow + patience);
    await watch.RequestStream.WriteAsync(new WatchRequest
    {
        CreateRequest = new() { Key = Dataset.Key(from), RangeEnd = Dataset.Key(from + count), StartRevision = 1 },
    });
    while (seen.Count < expected)
    {
        Require(await watch.ResponseStream.MoveNext() && !watch.ResponseStream.Current.Canceled, "The watch ended.");
        foreach (var pair in watch.ResponseStream.Current.Events.Select(change => change.Kv))
        {
            var (key, generation) = (int.Parse(pair.Key.Span[1..]), pair.ModRevision > filledRevision ? 1 : 0);
            Check(pair, key, generation);
            Require(
                key >= from && key < from + count && pair.ModRevision >= last && seen.Add((key, generation)),
                $"The event for key {key} at revision {pair.ModRevision} is unexpected, repeated or out of order.");
            last = pair.ModRevision;
        }
    }
}

async Task CheckBackupAsync(Build tool)
{
    var status = JsonNode.Parse(await QuorateAsync(tool, "snapshot", "status", backup, "--json"))!;
    Require(
        (long?)status["revision"] == revision && (long?)status["totalKey"] == keys,
        $"The backup should have {keys} keys at revision {revision}, but its status is {status.ToJsonString()}.");
}

Task<RangeResponse> RangeAsync(ClusterNode node, RangeRequest request) =>
    clients[node].RangeAsync(request, deadline: DateTime.UtcNow + patience).ResponseAsync;

void Check(KeyValue? pair, int key, int generation)
{
    if (pair?.Key != Dataset.Key(key) || pair.Value != data.Value(key, generation) || pair.Version != generation + 1)
    {
        throw new InvalidOperationException($"Version {generation + 1} of key {key} is missing or wrong.");
    }
}

static Task ForEachAsync(IEnumerable<int> items, int concurrency, Func<int, Task> action) => Parallel.ForEachAsync(
    items, new ParallelOptions { MaxDegreeOfParallelism = concurrency }, async (item, _) => await action(item));

static void Require(bool condition, string failure)
{
    if (!condition)
    {
        throw new InvalidOperationException(failure);
    }
}

#:project Quorate.Eng/Quorate.Eng.csproj
#:property PublishAot=false
#:property TieredCompilation=false
// Measures how background work affects the p99 latency of three real nodes under a light, steady load.
//
//   dotnet run eng/background.cs -- [--build PATH] [--keys 50000] [--value-bytes 4096] [--rate 500] [--seconds 25]
//                                   [--rounds 5] [--port-base 26100] [--keep]
//
// The load is open-loop: --rate puts and as many linearizable gets a second, of random keys, spread over all nodes.
// Each round first overwrites a random three quarters of the keys without measuring, which leaves the segments sparse.
// The load then runs alone for --seconds, then during a physical compaction, then during `quorate snapshot save`.
//
// A request belongs to the first of these phases that it overlaps:
//   compaction  from the call to its response, and every checkpoint that overlaps the call
//   backup      while `quorate snapshot save` runs, on this machine, against the leader
//   checkpoint  on any node, from the first file created in snapshots/ until 20 ms after a .snap file appears there
//   quiet       the rest of the first --seconds, except for 250 ms before and after each checkpoint
// The load's own writes cause the checkpoints. The p99 of a phase is over the requests of all rounds.
//
// PATH is an executable, a build or a checkout. Linux only. Exit code: 0 every p99 is at most twice the quiet one;
// 1 one is higher, a request failed, or the run is not valid; 2 wrong options. A valid run has 100 requests in each
// phase, rewrites segments, and leaves the machine's processors at least 30 % idle while the load runs alone.

using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Grpc.Core;
using Quorate.Eng;
using Quorate.Eng.Etcd;
using Quorate.Protocol;
using Cluster = Quorate.Eng.Cluster;

const double RatioMax = 2, TailSeconds = 0.02, GuardSeconds = 0.25, BusyMax = 0.7;
const int SamplesMin = 100;

// Idle pool threads must not spin on the processors that the nodes need.
AppContext.SetData("System.Threading.ThreadPool.UnfairSemaphoreSpinLimit", 0);

if (!Arguments.TryRead(args, "background", arguments => (
    Build: Build.At(arguments.Text("--build", Checkout.Root)),
    Keys: Math.Max(1, arguments.Number("--keys", 50_000)),
    ValueBytes: Math.Min(8192, arguments.Number("--value-bytes", 4096)),
    Rate: Math.Clamp(arguments.Number("--rate", 500), 1, 10_000),
    Seconds: Math.Max(1, arguments.Number("--seconds", 25)),
    Rounds: Math.Max(1, arguments.Number("--rounds", 5)),
    PortBase: arguments.Number("--port-base", 26_100),
    Keep: arguments.Switch("--keep")), out var options))
{
    return 2;
}

var clock = Stopwatch.StartNew();
var data = new Dataset(options.ValueBytes, options.ValueBytes);
var samples = new ConcurrentQueue<(int Round, string Kind, Window Time)>();
var checkpoints = new ConcurrentQueue<Window>();
var deletedSegments = new ConcurrentQueue<double>();
var createdSegments = new ConcurrentQueue<double>();
List<Window> steady = [], compactions = [], backups = [];
List<double> busyShares = [];
var failures = 0;

var folder = Checkout.NewFolder("background");
var cluster = new Cluster(folder, options.PortBase, nodes: 3, options.Build);
var channels = cluster.Nodes.ToDictionary(node => node, node => cluster.OpenChannel(node));
KV.KVClient[] clients = [.. channels.Values.Select(channel => new KV.KVClient(channel))];
List<FileSystemWatcher> watchers = [];
try
{
    await cluster.StartAllAsync();
    watchers.AddRange(cluster.Nodes.Select(WatchCheckpoints));
    await data.PutAllAsync(clients[0], Enumerable.Range(0, options.Keys), generation: 0);
    for (var round = 0; round < options.Rounds; round++)
    {
        await RoundAsync(round);
    }
}
finally
{
    watchers.ForEach(watcher => watcher.Dispose());
    await cluster.DisposeAsync();
    Directory.Delete(folder, recursive: true);
}

return Print() ? 0 : 1;

double Now() => clock.Elapsed.TotalSeconds;

FileSystemWatcher WatchCheckpoints(ClusterNode node)
{
    double? begun = null;
    var watcher = new FileSystemWatcher(Path.Combine(node.Data, "snapshots")) { NotifyFilter = NotifyFilters.FileName };
    watcher.Created += OnFile;
    watcher.Renamed += OnFile;
    watcher.Deleted += (_, file) => NoteSegment(deletedSegments, file);
    watcher.Error += (_, _) => Interlocked.Increment(ref failures);
    watcher.EnableRaisingEvents = true;
    return watcher;

    void OnFile(object sender, FileSystemEventArgs file)
    {
        begun ??= Now();
        NoteSegment(createdSegments, file);
        if (Path.GetExtension(file.Name) == ".snap")
        {
            checkpoints.Enqueue(new Window(begun.Value, Now() + TailSeconds));
            begun = null;
        }
    }

    void NoteSegment(ConcurrentQueue<double> times, FileSystemEventArgs file)
    {
        if (Path.GetExtension(file.Name) == ".seg")
        {
            times.Enqueue(Now());
        }
    }
}

async Task RoundAsync(int round)
{
    Console.Error.WriteLine($"Round {round + 1} of {options.Rounds}");
    var leader = await cluster.WaitForLeaderAsync(TimeSpan.FromMinutes(1));
    var kv = new KV.KVClient(channels[leader]);
    await data.PutAllAsync(kv, Enumerable.Range(0, options.Keys).Where(_ => Random.Shared.Next(4) > 0), round + 1);

    // The pauses let the previous step's checkpoints end, and the first one also warms up the load.
    using var stop = new CancellationTokenSource();
    var load = Task.Factory.StartNew(() => Load(round, stop.Token), TaskCreationOptions.LongRunning).Unwrap();
    await Task.Delay(TimeSpan.FromSeconds(3));
    var before = ReadProcessorTicks();
    steady.Add(await TimeAsync(() => Task.Delay(TimeSpan.FromSeconds(options.Seconds))));
    var after = ReadProcessorTicks();
    busyShares.Add(1 - ((after.Idle - before.Idle) / (after.All - before.All)));

    var revision = (await kv.RangeAsync(new RangeRequest { Key = Dataset.Key(0) })).Header.Revision;
    var compaction = new CompactionRequest { Revision = revision, Physical = true };
    compactions.Add(await TimeAsync(
        () => kv.CompactAsync(compaction, deadline: DateTime.UtcNow.AddMinutes(5)).ResponseAsync));
    await Task.Delay(TimeSpan.FromSeconds(2));

    var file = Path.Combine(folder, "backup.db");
    var save = options.Build.CommandLine("snapshot", "save", file, "--endpoints", leader.Url);
    backups.Add(await TimeAsync(() => Checkout.RunAsync(save[0], save[1..])));
    await stop.CancelAsync();
    await load;
    File.Delete(file);
}

async Task<Window> TimeAsync(Func<Task> work)
{
    var start = Now();
    await work();
    return new Window(start, Now());
}

// Runs on a thread of its own, because timers are too coarse to space the requests evenly.
Task Load(int round, CancellationToken stop)
{
    var (start, requests) = (Now(), new List<Task>());
    while (!stop.WaitHandle.WaitOne(1))
    {
        while (requests.Count < (Now() - start) * 2 * options.Rate)
        {
            var isPut = requests.Count % 2 == 0;
            requests.Add(SendAsync(round, isPut, clients[requests.Count % clients.Length]));
        }
    }

    return Task.WhenAll(requests);
}

async Task SendAsync(int round, bool isPut, KV.KVClient kv)
{
    var (key, start, deadline) = (Random.Shared.Next(options.Keys), Now(), DateTime.UtcNow.AddSeconds(10));
    try
    {
        if (isPut)
        {
            await kv.PutAsync(data.Put(key, round), deadline: deadline);
        }
        else if ((await kv.RangeAsync(new RangeRequest { Key = Dataset.Key(key) }, deadline: deadline)).Count != 1)
        {
            Interlocked.Increment(ref failures);
        }

        samples.Enqueue((round, isPut ? "put" : "get", new Window(start, Now())));
    }
    catch (RpcException)
    {
        Interlocked.Increment(ref failures);
    }
}

bool Print()
{
    List<Window> compacting = [.. compactions, .. checkpoints.Where(window => compactions.Any(window.Overlaps))];
    var byPhase = samples.ToLookup(sample => (PhaseOf(sample.Time), sample.Kind));
    var report = new Report("background", options.Keep);
    report.Line("# Latency during background work");
    report.Line();
    report.Line($"`dotnet run eng/background.cs -- {string.Join(' ', args)}`");
    report.Line();
    report.Line($"Three nodes and the load on one machine: {RuntimeInformation.OSDescription}, "
        + $"{Environment.ProcessorCount} processors. {options.Keys:N0} keys with values of {options.ValueBytes:N0} "
        + $"bytes; {options.Rate} puts and {options.Rate} gets a second; {options.Rounds} rounds.");
    report.Line();
    report.Line("| phase | request | count | p50 ms | p99 ms | ratio to quiet | p99 of each round | result |");
    report.Line("|---|---|--:|--:|--:|--:|---|---|");
    var areMet = true;
    foreach (var phase in (string[])["quiet", "checkpoint", "compaction", "backup"])
    {
        foreach (var kind in (string[])["put", "get"])
        {
            var own = byPhase[(phase, kind)].ToList();
            var ratio = Percentile(own, 0.99) / Percentile(byPhase[("quiet", kind)], 0.99);
            var rounds = own.GroupBy(sample => sample.Round).Select(round => $"{Percentile(round, 0.99):F1}");
            var result = own.Count < SamplesMin ? "TOO FEW REQUESTS" : ratio <= RatioMax ? "ok" : "MISSED";
            report.Line($"| {phase} | {kind} | {own.Count:N0} | {Percentile(own, 0.5):F2} "
                + $"| {Percentile(own, 0.99):F2} | {ratio:F2} | {string.Join(' ', rounds)} | {result} |");
            areMet &= result == "ok";
        }
    }

    var (created, deleted) = (DuringCompaction(createdSegments), DuringCompaction(deletedSegments));
    report.Line();
    report.Line($"- Checkpoints: {Describe([.. checkpoints.Where(window => steady.Any(window.Overlaps))])}.");
    report.Line($"- Compactions: {Describe(compactions)}; the nodes created {created} segments and deleted {deleted}.");
    report.Line($"- Backups: {Describe(backups)}.");
    report.Line($"- Processors busy under the load alone: {busyShares.Average():P0} (limit {BusyMax:P0}).");
    report.Line($"- Failed requests: {failures}.");
    report.End();
    return areMet && failures == 0 && created > 0 && deleted > 0 && busyShares.Average() <= BusyMax;

    string PhaseOf(Window time) => compacting.Any(time.Overlaps) ? "compaction"
        : backups.Any(time.Overlaps) ? "backup"
        : !steady.Any(time.Overlaps) ? "none"
        : checkpoints.Any(time.Overlaps) ? "checkpoint"
        : checkpoints.Any(time.Widen(GuardSeconds).Overlaps) ? "none"
        : "quiet";

    int DuringCompaction(IEnumerable<double> times) =>
        times.Count(time => compacting.Any(new Window(time, time).Widen(GuardSeconds).Overlaps));
}

// The fields are user, nice, system, idle, iowait, irq, softirq and steal.
static (double Idle, double All) ReadProcessorTicks()
{
    var words = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries);
    var ticks = Array.ConvertAll(words[1..9], double.Parse);
    return (ticks[3] + ticks[4], ticks.Sum());
}

static string Describe(List<Window> windows) =>
    windows.Count == 0 ? "none" : $"{windows.Count}, median {windows.Median(window => window.Milliseconds):N0} ms";

static double Percentile(IEnumerable<(int Round, string Kind, Window Time)> samples, double share)
{
    var sorted = samples.Select(sample => sample.Time.Milliseconds).Order().ToList();
    return sorted.Count == 0 ? double.NaN : sorted[(int)Math.Ceiling(sorted.Count * share) - 1];
}

/// <summary>A time span, in seconds since the script started.</summary>
internal readonly record struct Window(double Start, double End)
{
    public double Milliseconds => (End - Start) * 1000;

    public bool Overlaps(Window other) => Start <= other.End && other.Start <= End;

    public Window Widen(double seconds) => new(Start - seconds, End + seconds);
}

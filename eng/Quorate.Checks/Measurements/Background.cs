using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Quorate.Protocol;
using static Quorate.Checks.SteadyLoad;

namespace Quorate.Checks;

/// <summary>
/// Measures how background work affects the p99 latency of three real nodes under a light, steady load.
/// The load is open-loop: --rate puts and as many linearizable gets a second, of random keys, spread over all nodes.
/// Each round first overwrites a random three quarters of the keys unmeasured, which leaves the segments sparse.
/// The load then runs alone for --seconds, then during a physical compaction, then during `quorate snapshot save`.
/// A request belongs to the first of these phases that it overlaps:
///   compaction  from the call to its response, and every checkpoint that overlaps the call
///   backup      while `quorate snapshot save` runs, on this machine, against the leader
///   checkpoint  on any node, from the first file created in snapshots/ until 20 ms after a .snap file appears there
///   quiet       the rest of the first --seconds, except for 250 ms before and after each checkpoint
/// The load's own writes cause the checkpoints. The p99 of a phase is over the requests of all rounds.
/// Every p99 must be at most twice the quiet one. A valid run has 100 requests in each phase, rewrites segments, and
/// leaves the processors at least 30 % idle while the load runs alone.
/// </summary>
internal sealed class Background(CheckContext context) : ICheck
{
    private const double RatioMax = 2, TailSeconds = 0.02, GuardSeconds = 0.25, BusyMax = 0.7;
    private const int SamplesMin = 100;
    private readonly int _keys = Math.Max(1, context.Number("--keys", 50_000));
    private readonly int _seconds = Math.Max(1, context.Number("--seconds", 25));
    private readonly int _rounds = Math.Max(1, context.Number("--rounds", 5));
    private readonly bool _keep = context.Switch("--keep");
    private readonly int _valueBytes = Math.Min(8192, context.Number("--value-bytes", 4096));
    private readonly int _rate = Math.Clamp(context.Number("--rate", 500), 1, 10_000);
    private readonly Cluster _cluster = context.NewCluster(nodes: 3);
    private readonly ConcurrentQueue<Window> _checkpoints = [];
    private readonly ConcurrentQueue<double> _deletedSegments = [], _createdSegments = [];
    private readonly List<Window> _steady = [], _compactions = [], _backups = [];
    private readonly List<double> _busyShares = [];
    private int _failures;

    private Dataset Data => field ??= new(_valueBytes, _valueBytes);

    private SteadyLoad Load => field ??= new(Data, _keys, _rate, "put", "get");

    public Task<string?> FindSkipReasonAsync() => Prerequisites.LinuxAsync();

    public async Task<bool> RunAsync()
    {
        Load.Clients = [.. _cluster.Nodes.Select(node => new KV.KVClient(_cluster.OpenChannel(node)))];
        List<FileSystemWatcher> watchers = [];
        try
        {
            await _cluster.StartAllAsync();
            watchers.AddRange(_cluster.Nodes.Select(WatchCheckpoints));
            await Data.PutAllAsync(Load.Clients[0], Enumerable.Range(0, _keys), generation: 0);
            for (var round = 0; round < _rounds; round++)
            {
                await RoundAsync(round);
            }
        }
        finally
        {
            watchers.ForEach(watcher => watcher.Dispose());
            await _cluster.DisposeAsync();
        }

        return Print(await context.Build.ReadVersionAsync());
    }

    private FileSystemWatcher WatchCheckpoints(ClusterNode node)
    {
        double? begun = null;
        var watcher = new FileSystemWatcher(Path.Combine(node.Data, "snapshots"));
        watcher.NotifyFilter = NotifyFilters.FileName;
        watcher.Created += OnFile;
        watcher.Renamed += OnFile;
        watcher.Deleted += (_, file) => NoteSegment(_deletedSegments, file);
        watcher.Error += (_, _) => Interlocked.Increment(ref _failures);
        watcher.EnableRaisingEvents = true;
        return watcher;

        void OnFile(object sender, FileSystemEventArgs file)
        {
            begun ??= Load.Now;
            NoteSegment(_createdSegments, file);
            if (Path.GetExtension(file.Name) == ".snap")
            {
                _checkpoints.Enqueue(new Window(begun.Value, Load.Now + TailSeconds));
                begun = null;
            }
        }

        void NoteSegment(ConcurrentQueue<double> times, FileSystemEventArgs file)
        {
            if (Path.GetExtension(file.Name) == ".seg")
            {
                times.Enqueue(Load.Now);
            }
        }
    }

    private async Task RoundAsync(int round)
    {
        Console.Error.WriteLine($"Round {round + 1} of {_rounds}");
        var leader = await _cluster.WaitForLeaderAsync(TimeSpan.FromMinutes(1));
        var kv = Load.Clients[_cluster.Nodes.ToList().IndexOf(leader)];
        await Data.PutAllAsync(kv, Enumerable.Range(0, _keys).Where(_ => Random.Shared.Next(4) > 0), round + 1);

        // Pause between the measured phases, so that checkpoints from one phase finish before the next begins. The
        // first pause also serves as a warm-up.
        using var stop = new CancellationTokenSource();
        var load = Load.RunAsync(round, stop.Token);
        await Task.Delay(TimeSpan.FromSeconds(3));
        var before = ReadProcessorTicks();
        _steady.Add(await Load.TimeAsync(() => Task.Delay(TimeSpan.FromSeconds(_seconds))));
        var after = ReadProcessorTicks();
        _busyShares.Add(1 - ((after.Idle - before.Idle) / (after.All - before.All)));

        var revision = (await kv.RangeAsync(new RangeRequest { Key = Dataset.Key(0) })).Header.Revision;
        var compaction = new CompactionRequest { Revision = revision, Physical = true };
        _compactions.Add(await Load.TimeAsync(
            () => kv.CompactAsync(compaction, deadline: DateTime.UtcNow.AddMinutes(5)).ResponseAsync));
        await Task.Delay(TimeSpan.FromSeconds(2));

        var file = Path.Combine(context.Folder, "backup.db");
        var save = context.Build.CommandLine("snapshot", "save", file, "--endpoints", leader.Url);
        _backups.Add(await Load.TimeAsync(() => Checkout.RunAsync(save[0], save[1..])));
        await stop.CancelAsync();
        await load;
        File.Delete(file);
    }

    private bool Print(string version)
    {
        List<Window> compacting = [.. _compactions, .. _checkpoints.Where(window => _compactions.Any(window.Overlaps))];
        var byPhase = Load.Samples.ToLookup(sample => (PhaseOf(sample.Time), sample.Kind));
        var report = new Report("background", _keep);
        report.Line("# Latency during background work");
        report.Line();
        report.Line($"`eng/check background {string.Join(' ', context.Words)}` on {version}.");
        report.Line();
        report.Line($"Three nodes and the load on one machine: {RuntimeInformation.OSDescription}, "
            + $"{Environment.ProcessorCount} processors. {_keys:N0} keys with values of {_valueBytes:N0} "
            + $"bytes; {_rate} puts and {_rate} gets a second; {_rounds} rounds.");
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
                var byRound = own.GroupBy(sample => sample.Round).Select(round => $"{Percentile(round, 0.99):F1}");
                var result = own.Count < SamplesMin ? "TOO FEW REQUESTS" : ratio <= RatioMax ? "ok" : "MISSED";
                report.Line($"| {phase} | {kind} | {own.Count:N0} | {Percentile(own, 0.5):F2} "
                    + $"| {Percentile(own, 0.99):F2} | {ratio:F2} | {string.Join(' ', byRound)} | {result} |");
                areMet &= result == "ok";
            }
        }

        var (created, deleted) = (DuringCompaction(_createdSegments), DuringCompaction(_deletedSegments));
        report.Line();
        report.Line($"- Checkpoints: {Describe([.. _checkpoints.Where(window => _steady.Any(window.Overlaps))])}.");
        report.Line(
            $"- Compactions: {Describe(_compactions)}; the nodes created {created} segments and deleted {deleted}.");
        report.Line($"- Backups: {Describe(_backups)}.");
        report.Line($"- Processors busy under the load alone: {_busyShares.Average():P0} (limit {BusyMax:P0}).");
        report.Line($"- Failed requests: {_failures + Load.Failures}.");
        report.End();
        return areMet && _failures + Load.Failures == 0 && created > 0 && deleted > 0
            && _busyShares.Average() <= BusyMax;

        string PhaseOf(Window time) => compacting.Any(time.Overlaps) ? "compaction"
            : _backups.Any(time.Overlaps) ? "backup"
            : !_steady.Any(time.Overlaps) ? "none"
            : _checkpoints.Any(time.Overlaps) ? "checkpoint"
            : _checkpoints.Any(time.Widen(GuardSeconds).Overlaps) ? "none"
            : "quiet";

        int DuringCompaction(IEnumerable<double> times) =>
            times.Count(time => compacting.Any(new Window(time, time).Widen(GuardSeconds).Overlaps));
    }

    // The fields are user, nice, system, idle, iowait, irq, softirq and steal.
    private static (double Idle, double All) ReadProcessorTicks()
    {
        var words = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var ticks = Array.ConvertAll(words[1..9], double.Parse);
        return (ticks[3] + ticks[4], ticks.Sum());
    }

    private static string Describe(List<Window> windows) =>
        windows.Count == 0 ? "none" : $"{windows.Count}, median {windows.Median(window => window.Milliseconds):N0} ms";
}

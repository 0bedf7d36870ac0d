using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>
/// Checks that a node holds and serves more data than it has memory. One node is filled with values of 0.1 to 4 KiB. It
/// then serves puts, gets, ranges, a watch from the first revision and a backup, restarts after kill -9, and brings a
/// new member up to date, from which every key is read back. --restore also starts a node from the backup. Each process
/// runs in its own memory cgroup, except with --no-cgroup, in a short run, or if none can be created. Without a cgroup,
/// the full form compares the process's anonymous memory with the limit. Files are evicted from the page cache before
/// they are read.
/// </summary>
internal sealed class LargeStore(CheckContext context) : ICheck
{
    private const int ValueBytesMin = 100, ValueBytesMax = 4096, RangeKeys = 1000;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);
    private readonly int _keys = Math.Max(RangeKeys, context.Number("--keys", 3_000_000, whenShort: 200_000));
    private readonly bool _restore = context.Switch("--restore");
    private readonly long _limitBytes = (long)context.Number("--limit-mib", 1024, whenShort: 384) << 20;
    private readonly bool _noCgroup = context.Switch("--no-cgroup") || context.IsShort;
    private readonly Report _report = new("large-store", context.Switch("--keep"));
    private readonly string _backup = Path.Combine(context.Folder, "backup.db");
    private readonly Cluster _cluster = context.NewCluster(nodes: 1);
    private readonly Dataset _data = new(ValueBytesMin, ValueBytesMax);
    private readonly Dictionary<ClusterNode, KV.KVClient> _clients = [];
    private readonly List<MemoryLimit> _cgroups = [];
    private readonly List<ClusterNode> _started = [];
    private Process? _command;
    private long _filledRevision, _revision;
    private volatile bool _isInterrupted;

    private ClusterNode First => _cluster.Nodes[0];

    private long DataBytes => _keys * (16L + ((ValueBytesMin + ValueBytesMax) / 2));

    public async Task<string?> FindSkipReasonAsync()
    {
        // Allow for two members' data, their WALs, the backup file with its bbolt overhead, and the restored node's
        // data. Also allow for the space that the nodes keep free.
        var needed = (DataBytes * (_restore ? 6 : 5)) + (2L << 30);
        var artifacts = Directory.CreateDirectory(Path.Combine(Checkout.Root, "artifacts")).FullName;
        var free = new DriveInfo(artifacts).AvailableFreeSpace;
        return await Prerequisites.LinuxAsync()
            ?? (free < needed ? $"needs {needed / 1e9:F1} GB in {artifacts}, but {free / 1e9:F1} GB are free." : null);
    }

    public async Task<bool> RunAsync()
    {
        using var onInterrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
        using var onTerminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
        var passed = false;
        try
        {
            await RunStepsAsync();
            passed = true;
        }
        catch (Exception e) when (e is RpcException or InvalidOperationException or TimeoutException or IOException)
        {
            _report.Line();
            _report.Line($"Error: {e.Message}");
        }
        finally
        {
            _command?.Kill();
            await (_command?.WaitForExitAsync() ?? Task.CompletedTask);
            await _cluster.DisposeAsync();
            var oomKills = _cgroups.Sum(cgroup => cgroup.OomKills);
            _cgroups.ForEach(cgroup => cgroup.Dispose());
            Directory.Delete(context.Folder, recursive: true);
            passed &= oomKills == 0;
            _report.Line();
            _report.Line($"{(passed ? "Passed" : "FAILED")}.{(_cgroups.Count > 0 ? $" OOM kills: {oomKills}." : "")}");
            _report.End();
        }

        return passed;
    }

    private async Task RunStepsAsync()
    {
        var (member, restored) = (_cluster.MakeSpare(), _cluster.MakeSpare());
        foreach (var node in (ClusterNode[])[First, member, restored])
        {
            node.Build = Limited(node.Name);
            _clients[node] = new KV.KVClient(_cluster.OpenChannel(node));
        }

        var tool = Limited("command");
        _report.Line("# A store larger than memory");
        _report.Line();
        var version = await context.Build.ReadVersionAsync();
        _report.Line($"`eng/check large-store {string.Join(' ', context.Words)}` on {version}.");
        _report.Line();
        _report.Line($"{_keys:N0} keys, {DataBytes / 1e9:F2} GB. Each process may use {_limitBytes >> 20:N0} MiB"
            + (_cgroups.Count > 0 ? ", enforced by a cgroup. " : " of anonymous memory; there is no cgroup. ")
            + $"{RuntimeInformation.OSDescription}, {Environment.ProcessorCount} processors. Memory is sampled every "
            + "100 ms. Disk use includes the WAL.");
        _report.Line();
        _report.Line("| step | seconds | peak anonymous memory, MiB | disk, MB |");
        _report.Line("|---|--:|---|---|");
        await StartAsync(First, () => _cluster.Start(First));
        await StepAsync("fill", FillAsync);
        await ColdStepAsync($"{Overwritten().Count():N0} puts", OverwriteAsync);
        await ColdStepAsync("10,000 random gets", () => CheckGetsAsync(First));
        await ColdStepAsync("100 ranges of 1,000 keys", () => CheckRangesAsync(First));
        await ColdStepAsync("watch from the first revision", CheckWatchAsync);
        await ColdStepAsync("snapshot save", () =>
            QuorateAsync(tool, "snapshot", "save", _backup, "--endpoints", First.Url, "--command-timeout", "30m"));
        await StepAsync($"snapshot status of {new FileInfo(_backup).Length / 1e6:N0} MB", () => CheckBackupAsync(tool));

        // The history starts only now, because the steps above count every key and revision.
        var hasSurvived = await context.RunStepsAsync(
            _cluster, [new Registers(_cluster)], new Step("kill and restart", KillAndRestartAsync));
        Require(hasSurvived, "The history across the restart is wrong.");
        await ColdStepAsync($"catch-up of {member.Name}", () =>
            StartAsync(member, () => member.Start(["--join", $"127.0.0.1:{First.ClientPort}"])));
        await StepAsync($"read every key from {member.Name}", () => CheckEveryKeyAsync(member));
        if (_restore)
        {
            string[] alone = ["--initial-cluster", $"{restored.Name}={restored.PeerUrl}"];
            await StepAsync("snapshot restore", () => QuorateAsync(
                tool,
                ["snapshot", "restore", _backup, "--name", restored.Name, "--data-dir", restored.Data, .. alone]));
            await StepAsync($"start {restored.Name} from it", () => StartAsync(restored, () => restored.Start(alone)));
            await StepAsync($"read every key from {restored.Name}", () => CheckEveryKeyAsync(restored));
        }
    }

    private async Task KillAndRestartAsync()
    {
        _started.Remove(First);
        await First.KillAsync();
        await ColdStepAsync("restart after kill -9", () => StartAsync(First, () => _cluster.Start(First)));
        await StepAsync("gets and ranges", () => Task.WhenAll(CheckGetsAsync(First), CheckRangesAsync(First)));
    }

    private Build Limited(string name)
    {
        if (_noCgroup || MemoryLimit.TryCreate(name, _limitBytes) is not { } cgroup)
        {
            Require(_cgroups.Count == 0, $"Failed to create the cgroup for {name}.");
            return context.Build;
        }

        _cgroups.Add(cgroup);
        return cgroup.Apply(context.Build);
    }

    private void Interrupt(PosixSignalContext signal)
    {
        signal.Cancel = true;
        _isInterrupted = true;
    }

    private Task ColdStepAsync(string name, Func<Task> step)
    {
        MemoryLimit.EvictFromPageCache(First.Data);
        return StepAsync(name, step);
    }

    private async Task StepAsync(string name, Func<Task> step)
    {
        var (clock, peaks) = (Stopwatch.StartNew(), new SortedDictionary<string, long>(StringComparer.Ordinal));
        var running = step();
        do
        {
            await Task.WhenAny(running, Task.Delay(100));
            Require(!_isInterrupted, "Interrupted.");
            Sample("command", _command is null ? 0 : MemoryLimit.AnonymousBytes(_command));
            foreach (var node in _started)
            {
                Require(node.IsRunning, $"{node.Name} exited during \"{name}\".");
                Sample(node.Name, node.AnonymousBytes);
            }
        }
        while (!running.IsCompleted);
        await running;
        _report.Line($"| {name} | {clock.Elapsed.TotalSeconds:F1} "
            + $"| {string.Join(", ", peaks.Select(peak => $"{peak.Key} {peak.Value >> 20:N0}"))} "
            + $"| {string.Join(", ", _started.Select(node => $"{node.Name} {node.DataBytes / 1e6:N0}"))} |");

        void Sample(string process, long bytes)
        {
            Require(context.IsShort || bytes <= _limitBytes, $"{process} used {bytes >> 20} MiB during \"{name}\".");
            if (bytes > peaks.GetValueOrDefault(process))
            {
                peaks[process] = bytes;
            }
        }
    }

    // Starts a node, and waits until it has applied every write and serves linearizable reads.
    private Task StartAsync(ClusterNode node, Action start)
    {
        start();
        _started.Add(node);
        return Cluster.WaitAsync($"read from {node.Name}", Patience, async () =>
        {
            Require(node.IsRunning && !_isInterrupted, $"{node.Name} did not start.");
            try
            {
                // A new channel, because one that failed to connect backs off for seconds.
                using var channel = _cluster.OpenChannel(node);
                var response = await new KV.KVClient(channel).RangeAsync(
                    new RangeRequest { Key = Dataset.Key(0) }, deadline: DateTime.UtcNow.AddSeconds(1));
                Require(response.Header.Revision >= _revision, $"{node.Name} served a stale linearizable read.");
                return true;
            }
            catch (RpcException)
            {
                await Task.Delay(50);
                return false;
            }
        });
    }

    private async Task<string> QuorateAsync(Build tool, params string[] arguments)
    {
        var line = tool.CommandLine(arguments);
        var process = _command = Process.Start(
            new ProcessStartInfo(line[0], line[1..]) { RedirectStandardOutput = true })!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Require(process.ExitCode == 0, $"`quorate {arguments[0]} {arguments[1]}` exited with {process.ExitCode}.");
        return output;
    }

    private async Task FillAsync()
    {
        await _data.PutAllAsync(_clients[First], Enumerable.Range(0, _keys), generation: 0);
        _filledRevision = (await RangeAsync(First, new RangeRequest { Key = Dataset.Key(0) })).Header.Revision;
    }

    private IEnumerable<int> Overwritten() => Enumerable.Range(0, _keys).Where(key => Generation(key) == 1);

    private int Generation(int key) => key % Math.Max(3, _keys / 10_000) == 0 ? 1 : 0;

    private async Task OverwriteAsync()
    {
        await ForEachAsync(Overwritten(), concurrency: 64, async key =>
        {
            var put = _data.Put(key, generation: 1);
            put.PrevKv = true;
            var response = await _clients[First].PutAsync(put, deadline: DateTime.UtcNow + Patience);
            Check(response.PrevKv, key, generation: 0);
        });
        _revision = _filledRevision + Overwritten().Count();
    }

    // Half of the gets are historical reads, at the revision from before any key was overwritten.
    private Task CheckGetsAsync(ClusterNode node) => ForEachAsync(Enumerable.Range(0, 10_000), 64, async number =>
    {
        var (key, isOld) = (Random.Shared.Next(_keys), number % 2 == 0);
        var request = new RangeRequest { Key = Dataset.Key(key), Revision = isOld ? _filledRevision : 0 };
        Check((await RangeAsync(node, request)).Kvs.SingleOrDefault(), key, isOld ? 0 : Generation(key));
    });

    private Task CheckRangesAsync(ClusterNode node) => ForEachAsync(
        Enumerable.Range(0, 100), concurrency: 4,
        _ => CheckRangeAsync(node, Random.Shared.Next(_keys - RangeKeys + 1)));

    private async Task CheckEveryKeyAsync(ClusterNode node)
    {
        var end = Dataset.Key(int.MaxValue);
        var all = await RangeAsync(node, new RangeRequest { Key = Dataset.Key(0), RangeEnd = end, CountOnly = true });
        Require(all.Count == _keys, $"{node.Name} has {all.Count} keys instead of {_keys}.");
        await ForEachAsync(
            Enumerable.Sequence(0, _keys - 1, RangeKeys), concurrency: 4, key => CheckRangeAsync(node, key));
    }

    private async Task CheckRangeAsync(ClusterNode node, int from)
    {
        var count = Math.Min(RangeKeys, _keys - from);
        var range = await RangeAsync(node, new() { Key = Dataset.Key(from), RangeEnd = Dataset.Key(from + count) });
        Require(range.Kvs.Count == count, $"The range from key {from} has {range.Kvs.Count} keys instead of {count}.");
        foreach (var (at, pair) in range.Kvs.Index())
        {
            Check(pair, from + at, Generation(from + at));
        }
    }

    // Watches from revision 1. The watched keys were written halfway through the fill, so the node must skip half of
    // the history before the first event.
    private async Task CheckWatchAsync()
    {
        var (from, count) = (_keys / 2, Math.Min(10_000, _keys / 2));
        var expected = count + Enumerable.Range(from, count).Sum(Generation);
        var (seen, last) = (new HashSet<(int, int)>(), 0L);
        using var channel = _cluster.OpenChannel(First);
        using var watch = new Watch.WatchClient(channel).Watch(deadline: DateTime.UtcNow + Patience);
        await watch.RequestStream.WriteAsync(new WatchRequest
        {
            CreateRequest = new() { Key = Dataset.Key(from), RangeEnd = Dataset.Key(from + count), StartRevision = 1 },
        });
        while (seen.Count < expected)
        {
            Require(
                await watch.ResponseStream.MoveNext() && !watch.ResponseStream.Current.Canceled, "The watch ended.");
            foreach (var pair in watch.ResponseStream.Current.Events.Select(change => change.Kv))
            {
                var (key, generation) = (int.Parse(pair.Key.Span[1..]), pair.ModRevision > _filledRevision ? 1 : 0);
                Check(pair, key, generation);
                Require(
                    key >= from && key < from + count && pair.ModRevision >= last && seen.Add((key, generation)),
                    $"The event for key {key} at revision {pair.ModRevision} is unexpected, repeated or out of order.");
                last = pair.ModRevision;
            }
        }
    }

    private async Task CheckBackupAsync(Build tool)
    {
        var status = JsonNode.Parse(await QuorateAsync(tool, "snapshot", "status", _backup, "--json"))!;
        Require(
            (long?)status["revision"] == _revision && (long?)status["totalKey"] == _keys,
            $"The backup should have {_keys} keys at revision {_revision}, but its status is {status.ToJsonString()}.");
    }

    private Task<RangeResponse> RangeAsync(ClusterNode node, RangeRequest request) =>
        _clients[node].RangeAsync(request, deadline: DateTime.UtcNow + Patience).ResponseAsync;

    private void Check(KeyValue? pair, int key, int generation)
    {
        if (pair?.Key != Dataset.Key(key) || pair.Value != _data.Value(key, generation)
            || pair.Version != generation + 1)
        {
            throw new InvalidOperationException($"Version {generation + 1} of key {key} is missing or wrong.");
        }
    }

    private static Task ForEachAsync(IEnumerable<int> items, int concurrency, Func<int, Task> action) =>
        Parallel.ForEachAsync(
            items, new ParallelOptions { MaxDegreeOfParallelism = concurrency }, async (item, _) => await action(item));

    private static void Require(bool condition, string failure)
    {
        if (!condition)
        {
            throw new InvalidOperationException(failure);
        }
    }
}

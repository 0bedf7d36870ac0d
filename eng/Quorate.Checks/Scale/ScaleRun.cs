using System.Text.Json.Nodes;
using Google.Protobuf;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>
/// The operations of <see cref="Scale"/> on a store of one size. The keys are in 100 folders. Other clients use keys in
/// the first half of the folders, and the second half is deleted at the end.
/// </summary>
internal sealed class ScaleRun(CheckContext context, int keys)
{
    public const int ValueBytes = 256;

    /// <summary>A tenth of this is more than one revert may write.</summary>
    public const int KeysMin = 300_000;

    /// <summary>How often a short command runs, so that enough requests overlap it for a p99.</summary>
    public const int ShortRepeats = 30;

    private const int Folders = 100, BusyKeys = 10_000;

    // A prime stride visits every key once. At the default sizes, that loads them in seven ascending passes, so the
    // deletes leave whole segment files unused.
    private const long Stride = 1_000_000_007;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10), ProbeInterval = TimeSpan.FromMilliseconds(80);

    private readonly Cluster _cluster = context.NewCluster(nodes: 3, subfolder: $"{keys}");
    private readonly string _folder = Path.Combine(context.Folder, $"{keys}");
    private readonly List<StepResult> _results = [];

    private StepMeter Meter => field ??= new(_cluster, BusyData, BusyKeys);

    private Dataset BusyData => field ??= new(ValueBytes, ValueBytes)
    {
        KeyOf = number => KeyOf(number * (keys / 2 / BusyKeys)),
    };

    private string Backup => Path.Combine(_folder, "backup.db");

    private string Endpoint => $"--endpoints={_cluster.Nodes[0].Url}";

    public async Task<List<StepResult>> RunAsync()
    {
        await using (_cluster)
        {
            await LoadAsync();
            await RestartAsync();
            await AddMemberAsync();
            await BackUpAsync();
            await ReadAsync();
            await DeleteAsync();
            context.Require(await _cluster.HashesAgreeAsync(Patience), "The members' hashes differ.");
        }

        Directory.Delete(_folder, recursive: true);
        return _results;
    }

    private ByteString KeyOf(int number) =>
        ByteString.CopyFromUtf8($"f{(long)number * Folders / keys:D2}/{number:D12}");

    private async Task LoadAsync()
    {
        using var channel = _cluster.OpenChannel(await _cluster.StartAllAsync());
        var kv = new KV.KVClient(channel);
        await _cluster.WaitForHealthAsync(Patience);
        await BusyData.PutAllAsync(kv, Enumerable.Range(0, BusyKeys), generation: 0);

        // The first requests wait for this process's compiler.
        await Meter.MeasureAsync("warm-up", _cluster.Nodes, static () => Task.FromResult<MeasuredCommand?>(null));
        var data = new Dataset(ValueBytes, ValueBytes) { KeyOf = KeyOf };
        var numbers = Enumerable.Range(0, keys).Select(turn => (int)(turn * Stride % keys));
        await MeasureAsync("load", _cluster.Nodes, () => data.PutAllAsync(kv, numbers, generation: 0));
        await MeasureAsync("no operation", _cluster.Nodes, static () => Task.Delay(2 * StepMeter.WindowMin));
    }

    private async Task RestartAsync()
    {
        var leader = await _cluster.WaitForLeaderAsync(Patience);
        var follower = _cluster.Nodes.First(node => node != leader);
        await follower.KillAsync();
        await MeasureAsync("restart of one", [.. _cluster.Nodes.Where(node => node != follower)], () =>
            RestartAsync(follower));
        await _cluster.KillAllAsync();
        await MeasureAsync("restart of all", [], () => Task.WhenAll(_cluster.Nodes.Select(RestartAsync)));
    }

    private Task RestartAsync(ClusterNode node)
    {
        _cluster.Start(node);
        return WaitForReadAsync(node);
    }

    private async Task AddMemberAsync()
    {
        var member = _cluster.MakeSpare();
        await MeasureAsync("new member", _cluster.Nodes, () =>
        {
            member.Start(["--join", $"127.0.0.1:{_cluster.Nodes[0].ClientPort}"]);
            return WaitForReadAsync(member);
        });
        await member.KillAsync();
        (await RunAsync("member", "remove", member.Name, "--wait=30s", Endpoint)).Succeeded();
        Directory.Delete(member.Data, recursive: true);
    }

    private async Task BackUpAsync()
    {
        var (merged, restored) = (Path.Combine(_folder, "merged.db"), Path.Combine(_folder, "restored"));
        await MeasureCommandAsync("snapshot save", "snapshot", "save", Backup, Endpoint);
        await MeasureOfflineAsync("snapshot merge", "snapshot", "merge", Backup, merged);
        File.Delete(Backup);
        await MeasureOfflineAsync("snapshot restore", "snapshot", "restore", merged, "--data-dir", restored);
        File.Delete(merged);
        await MeasureOfflineAsync("db verify", "db", "verify", restored);
        Directory.Delete(restored, recursive: true);
    }

    private async Task ReadAsync()
    {
        // The dump stays, because deleting it would stall the members' disk during the next operation.
        await MeasureCommandAsync("export", "export", Path.Combine(_folder, "dump.jsonl"), Endpoint);
        await MeasureShortAsync("ls", () => RunCheckedAsync(["ls", Endpoint]));
    }

    private async Task DeleteAsync()
    {
        // One delete of several million keys would stop other requests for longer than their timeout.
        List<StepResult> deletes = [];
        foreach (var folders in (string[])["f5", "f6", "f7", "f8", "f9"])
        {
            deletes.Add(await Meter.MeasureAsync("delete of a tenth", _cluster.Nodes, () =>
                RunCheckedAsync(["del", folders, "--prefix", "--yes", Endpoint])));
            Console.WriteLine($"{keys:N0} keys, {folders}: {deletes[^1]}");
        }

        Add(StepResult.MedianOf(deletes));
        var deleted = KeyOf(keys - 1).ToStringUtf8();
        var history = (await RunAsync("history", deleted, "--limit=1", "--json", Endpoint)).Succeeded();
        var revision = JsonNode.Parse(history.Output)!["changes"]![0]!["revision"];
        await MeasureShortAsync("rejected revert", async () =>
        {
            var revert = await RunAsync("revert", $"--revision={revision}", "--yes", Endpoint);
            context.Require(revert.Output.Contains("in parts", StringComparison.Ordinal), $"revert: {revert.Output}");
            return revert;
        });
        await MeasureCommandAsync("compaction of half", "compact", "--physical", "--timeout=10m", Endpoint);
    }

    private async Task MeasureAsync(string name, IReadOnlyList<ClusterNode> serving, Func<Task> operation) =>
        Add(await Meter.MeasureAsync(name, serving, async () =>
        {
            await operation();
            return null;
        }));

    private async Task MeasureCommandAsync(string name, params string[] arguments) =>
        Add(await Meter.MeasureAsync(name, _cluster.Nodes, () => RunCheckedAsync(arguments)));

    private async Task MeasureShortAsync(string name, Func<Task<MeasuredCommand?>> command)
    {
        var result = await Meter.MeasureAsync(name, _cluster.Nodes, async () =>
        {
            for (var repeat = 1; repeat < ShortRepeats; repeat++)
            {
                await command();
            }

            return await command();
        });
        Add(result with { Seconds = result.Seconds / ShortRepeats });
    }

    private async Task MeasureOfflineAsync(string name, params string[] arguments) =>
        Add(await Meter.MeasureAsync(name, _cluster.Nodes, () => RunCheckedAsync(arguments), isOffline: true));

    // The run continues after a failed command, because the other figures may explain the failure.
    private async Task<MeasuredCommand?> RunCheckedAsync(string[] arguments)
    {
        var command = await RunAsync(arguments);
        context.Require(command.ExitCode == 0, $"`quorate {arguments[0]}` failed: {command.Output.Split('\n')[^1]}");
        return command;
    }

    private Task<MeasuredCommand> RunAsync(params string[] arguments) =>
        MeasuredCommand.RunAsync(context.Build.CommandLine(arguments));

    private void Add(StepResult result)
    {
        Console.WriteLine($"{keys:N0} keys: {result}");
        _results.Add(result);
    }

    // The health check is a linearizable read. The probes overlap, because one that comes too early can wait for long.
    private async Task WaitForReadAsync(ClusterNode node)
    {
        List<Task<bool>> probes = [];
        await Cluster.WaitAsync($"read from {node.Name}", Patience, async () =>
        {
            probes.Add(node.IsRunning
                ? _cluster.Client.IsHealthyAsync(node.Url)
                : throw new IOException($"{node.Name} has exited."));
            await Task.Delay(ProbeInterval);
            return probes.Exists(static probe => probe is { IsCompletedSuccessfully: true, Result: true });
        });
    }
}

using System.Diagnostics;
using Quorate.Client;

namespace Quorate.Checks;

/// <summary>
/// Overwrites keys on one build until the quota, the memory and the smallest disk have each been reached several times,
/// beside an application, a backup and a standby. Outside a rolling restart, every error and warning is a problem.
/// </summary>
internal sealed class OrdinaryRun(CheckContext context, string name, Build build, int rounds) : IOrdinaryRun
{
    private const int QuotaMiB = 96, CompactionsMin = 3, Writers = 4, LargeValueBytes = 100_000, LongKeyBytes = 7000;
    private const int BytesPerSecond = 24 << 20, LongKeysMiB = 128;

    // Comparing these values over the slow link takes longer than the history lasts at the rate above.
    private const int MirroredValues = 400, MirroredValueBytes = 10_000, LinkBytesPerSecond = 500_000;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly Timeline _timeline = new();
    private readonly Cluster _cluster = context.NewCluster(OrdinaryMachines.Count, name, build: build);
    private readonly Cluster _standby = context.NewCluster(1, $"{name}-standby", portOffset: 50, build);
    private readonly WriteCounter _written = new();
    private int _rejected;
    private long? _writtenBytes;

    public string Name => name;

    public OrderedDictionary<string, double> Figures { get; } = [];

    public RunCost Cost => new(_rejected, _writtenBytes);

    public bool IsQuiet => _timeline.Violations.IsEmpty;

    private string Folder => Path.Combine(context.Folder, name);

    public async Task RunAsync()
    {
        await OrdinaryMachines.AttachAsync(_cluster);
        try
        {
            SetQuota(QuotaMiB);
            await Task.WhenAll(_cluster.StartAllAsync(), _standby.StartAllAsync());
            await WaitUntilHealthyAsync();
            await RunStepsAsync();

            // A run in which puts failed has done less work.
            var isComplete = _timeline.Calls.All(static call => call.Error is null);
            _writtenBytes = isComplete ? _written.Measure(_cluster) : null;
            _timeline.Require(!IsQuiet || await _cluster.HashesAgreeAsync(Patience), "The members' hashes differ.");
        }
        catch (Exception e) when (e is TimeoutException or QuorateException)
        {
            _timeline.Fail(e.Message);
        }
        finally
        {
            await _standby.DisposeAsync();
            await OrdinaryMachines.DetachAsync(_cluster);
        }
    }

    private async Task RunStepsAsync()
    {
        await using var client = new QuorateClient(_cluster.Urls);
        await using var loads = new Workloads(_timeline);
        EverydayClients.Start(loads, client, _timeline);
        for (var number = 0; number < MirroredValues; number++)
        {
            await client.Kv.PutAsync($"{EverydayClients.Prefix}{number}", new byte[MirroredValueBytes]);
        }

        await ReachAsync("quota", () => ReconnectStandbyAsync(() => OverwriteAsync(3 * QuotaMiB, 1, LargeValueBytes)));
        await RestartWithLargerQuotaAsync(loads);
        await ReachAsync("memory", () => OverwriteAsync(LongKeysMiB, LongKeyBytes, valueBytes: 1));
        await ReachAsync("disk", () => Task.WhenAll(
            OverwriteAsync(2 * OrdinaryMachines.SmallestDiskMiB, keyBytes: 1, LargeValueBytes),
            RunCommandAsync("snapshot", "save", Path.Combine(Folder, "backup.db")),
            RunCommandAsync("top")));
        await loads.WaitForRecoveryAsync();
    }

    private async Task ReachAsync(string resource, Func<Task> work)
    {
        var start = _timeline.Now;
        Console.WriteLine($"{start,6:F0} s  {name}: reach the limit of the {resource}");
        var health = new HealthObserver(_cluster, build);
        await health.ObserveAsync(Path.Combine(Folder, resource), work);

        var calls = _timeline.Calls.Where(call => call.Start >= start).OrderBy(static call => call.Seconds).ToList();
        Figures[$"{resource}: peak use, %"] = health.Peaks[resource];
        Figures[$"{resource}: compactions"] = health.Compactions;
        Figures[$"{resource}: p99 latency, ms"] = 1000 * calls[calls.Count * 99 / 100].Seconds;
        RequireNone($"{resource}: failed requests", [.. calls.Select(static call => call.Error).OfType<string>()]);
        RequireNone($"{resource}: failed health checks", health.FailedChecks);
        RequireNone($"{resource}: alerts", health.Alerts);

        // Our own warning ignores history, but etcd's alerts do not.
        const int QuotaPercentMax = 80;
        _timeline.Require(health.Peaks["quota"] <= QuotaPercentMax, "The store came close to its quota.");
        var isCause = _cluster.Nodes.SelectMany(static node => node.ReadLog())
            .Any(line => line.Contains($"is running out of {resource}", StringComparison.Ordinal));
        _timeline.Require(isCause && health.Compactions >= CompactionsMin, $"Too few compactions for the {resource}.");
    }

    // These puts are not retried, so that every rejection shows.
    private Task OverwriteAsync(long totalMiB, int keyBytes, int valueBytes) =>
        Task.WhenAll(Enumerable.Range(0, Writers).Select(async writer =>
        {
            var url = _cluster.Nodes[writer % _cluster.Nodes.Count].Url;
            var key = $"cache/{writer}".PadRight(keyBytes, 'k');
            var value = new string('v', valueBytes);
            var bytesPerTurn = Writers * (keyBytes + valueBytes);
            var turn = TimeSpan.FromSeconds((double)bytesPerTurn / BytesPerSecond);
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(Math.Ceiling(turn.TotalMilliseconds)));
            for (var left = (rounds * totalMiB) << 20; left > 0; left -= bytesPerTurn)
            {
                await pace.WaitForNextTickAsync();
                var start = _timeline.Now;
                var outcome = await _cluster.Client.PutAsync(url, key, value);
                Interlocked.Add(ref _rejected, outcome == Outcome.Refused ? 1 : 0);
                var error = outcome == Outcome.Acknowledged ? null : $"put at {url}: {outcome}";
                _timeline.Calls.Enqueue(new("put", start, _timeline.Now - start, error));
            }
        }));

    // Resets the connection of a standby, and does some work while it checks its source over a slow link.
    private async Task ReconnectStandbyAsync(Func<Task> work)
    {
        const string PositionKey = EverydayClients.Prefix + "__quorate_mirror__";
        var source = new Uri(_cluster.Nodes[0].Url).Authority;
        using var link = new FaultyLink(source);
        using var mirror = new ChildProcess(build.CommandLine(
            "make-mirror", _standby.Urls, "--standby", "--endpoints", link.Endpoint, "--prefix",
            EverydayClients.Prefix));
        await using var copy = new QuorateClient(_standby.Urls);
        await AwaitOutputAsync("following changes", times: 1);
        var first = (await copy.Kv.GetAsync(PositionKey)).Header.Revision;

        link.BytesPerSecond = LinkBytesPerSecond;
        link.Reconnect(source);
        var clock = Stopwatch.StartNew();
        await AwaitOutputAsync("comparing all keys", times: 2);
        var working = work();
        await AwaitOutputAsync("following changes", times: 2);
        Figures["standby: seconds to resume"] = clock.Elapsed.TotalSeconds;
        await working;

        List<string> positions = [];
        for (var at = (await copy.Kv.GetAsync(PositionKey)).Header.Revision; at >= first; at--)
        {
            positions.Add($"{(await copy.Kv.GetAsync(PositionKey, new() { Revision = at })).First!.Value}");
        }

        RequireNone(
            "standby: inconsistent revisions",
            positions.FindAll(static one => !one.Contains("\"consistent\":true", StringComparison.Ordinal)));

        Task AwaitOutputAsync(string text, int times) =>
            Cluster.WaitAsync($"'{text}' from the mirror", Patience, () => mirror.Output.AsSpan().Count(text) >= times);
    }

    private async Task RestartWithLargerQuotaAsync(Workloads loads)
    {
        Console.WriteLine($"{_timeline.Now,6:F0} s  {name}: restart each member with a larger quota");
        SetQuota(8 * OrdinaryMachines.SmallestDiskMiB);
        foreach (var node in _cluster.Nodes)
        {
            _written.Measure(_cluster);
            _timeline.Require(await node.StopAsync(), $"{node.Name} did not stop cleanly.");
            _cluster.Start(node);
            await _cluster.WaitForHealthAsync(Patience);
        }

        await WaitUntilHealthyAsync();
        await loads.WaitForRecoveryAsync();
    }

    private Task WaitUntilHealthyAsync() => Cluster.WaitAsync("healthy cluster", Patience, async () =>
    {
        using var check = new ChildProcess(build.CommandLine("status", "--check", "--endpoints", _cluster.Urls));
        return await check.AwaitExitAsync() == 0;
    });

    private async Task RunCommandAsync(params string[] words)
    {
        using var command = new ChildProcess(build.CommandLine([.. words, "--endpoints", _cluster.Nodes[0].Url]));
        var isClean = await command.AwaitExitAsync(Patience) == 0
            && !command.Output.Contains("warning", StringComparison.Ordinal);
        _timeline.Require(isClean, $"quorate {words[0]} printed:\n{command.Output}");
    }

    private void SetQuota(int mebibytes) =>
        _cluster.Flags = [.. context.StableLeaderFlags, "--quota-backend-bytes", $"{(long)mebibytes << 20}"];

    private void RequireNone(string figure, IReadOnlyList<string> problems)
    {
        Figures[figure] = problems.Count;
        _timeline.Require(problems is [], $"{figure}: {string.Join(" | ", problems.Distinct().Take(3))}");
    }
}

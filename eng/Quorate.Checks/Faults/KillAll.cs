using System.Collections.Concurrent;
using System.Diagnostics;

namespace Quorate.Checks;

/// <summary>
/// Kills all three nodes at once under load, and checks that every acknowledged write is still there. --rollback shows
/// that the check can fail: it restores older copies of two of the three directories before the last restart.
/// </summary>
internal sealed class KillAll(CheckContext context) : ICheck
{
    private readonly int _rounds = context.Number("--rounds", 3, whenShort: 2);
    private readonly int _writes = context.Number("--writes", 20_000, whenShort: 2000);
    private readonly int _connections = context.Number("--connections", 32);
    private readonly int _valueBytes = context.Number("--value-bytes", 0);
    private readonly bool _rollback = context.Switch("--rollback");
    private readonly Cluster _cluster = context.NewCluster(nodes: 3);
    private readonly ConcurrentDictionary<string, string> _acknowledged = [];

    public async Task<bool> RunAsync()
    {
        await StartAsync();
        if (_rollback)
        {
            await RoundAsync(round: 1);
            CopyDirectories(from: "", to: ".older");
            await StartAsync();
            await RoundAsync(round: 2);
            CopyDirectories(from: ".older", to: "");
            Console.WriteLine("two of three directories are older copies now; these two are started, a majority");
            return await CheckAsync(_cluster.Nodes.Take(2));
        }

        for (var round = 1; round <= _rounds; round++)
        {
            await RoundAsync(round);
            if (!await CheckAsync(_cluster.Nodes))
            {
                return false;
            }
        }

        Console.WriteLine(
            $"{_rounds} rounds: all {_acknowledged.Count:N0} acknowledged writes are there; hashes agree");
        return true;
    }

    private async Task StartAsync()
    {
        var clock = Stopwatch.StartNew();
        var leader = await _cluster.StartAllAsync();
        Console.WriteLine($"started, {leader.Name} leads after {clock.Elapsed.TotalSeconds:F1} s");
    }

    // Writes until the target number of writes is acknowledged, then kills all three nodes with writes in flight.
    private async Task RoundAsync(int round)
    {
        var writers = new Writers(_cluster, _connections, $"round{round}") { ValueBytes = _valueBytes };
        var clock = Stopwatch.StartNew();
        writers.Start();
        await Cluster.WaitAsync(
            $"{_writes} acknowledged writes",
            TimeSpan.FromMinutes(5),
            () => writers.Acknowledged >= _writes);
        await _cluster.KillAllAsync();
        await writers.StopAsync();
        foreach (var (key, value) in writers.List)
        {
            _acknowledged[key] = value;
        }

        Console.WriteLine(
            $"round {round}: {writers.Counts} in {clock.Elapsed.TotalSeconds:F1} s, then kill -9 of all three");
    }

    private async Task<bool> CheckAsync(IEnumerable<ClusterNode> nodes)
    {
        var clock = Stopwatch.StartNew();
        foreach (var node in nodes)
        {
            _cluster.Start(node);
        }

        var leader = await _cluster.WaitForLeaderAsync(TimeSpan.FromMinutes(1));
        var startedAfter = clock.Elapsed;
        var lost = await Checker.FindLostAsync(_cluster, _acknowledged);
        Console.WriteLine(
            $"{leader.Name} leads {startedAfter.TotalSeconds:F1} s after the start; "
            + $"{_acknowledged.Count:N0} acknowledged writes looked up, {lost.Count:N0} lost");
        if (lost.Count > 0)
        {
            Console.WriteLine($"lost: {string.Join(' ', lost.Take(10))}{(lost.Count > 10 ? " ..." : "")}");
            return false;
        }

        if (_cluster.Nodes.All(node => node.IsRunning) && !await _cluster.HashesAgreeAsync(TimeSpan.FromMinutes(1)))
        {
            Console.WriteLine("the hashes differ at an equal index");
            return false;
        }

        return true;
    }

    private void CopyDirectories(string from, string to)
    {
        foreach (var node in _cluster.Nodes.Take(2))
        {
            var target = new DirectoryInfo(node.Data + to);
            if (target.Exists)
            {
                target.Delete(recursive: true);
            }

            Copy(new DirectoryInfo(node.Data + from), target.FullName);
        }
    }

    private static void Copy(DirectoryInfo source, string target)
    {
        Directory.CreateDirectory(target);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(target, source.UnixFileMode);
        }

        foreach (var file in source.EnumerateFiles())
        {
            file.CopyTo(Path.Combine(target, file.Name));
        }

        foreach (var below in source.EnumerateDirectories())
        {
            Copy(below, Path.Combine(target, below.Name));
        }
    }
}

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

    public async Task<bool> RunAsync()
    {
        await _cluster.StartAllAsync();
        var writers = new Writers(_cluster, _connections, "write") { ValueBytes = _valueBytes };
        Step[] rollback =
        [
            new("kill all nodes, and copy two directories", async () =>
            {
                await KillAsync(writers);
                CopyDirectories(from: "", to: ".older");
                await _cluster.StartAllAsync();
            }),
            new("kill all nodes, and start a majority from the older copies", async () =>
            {
                await KillAsync(writers);
                CopyDirectories(from: ".older", to: "");
                _cluster.Start(_cluster.Nodes[0]);
                _cluster.Start(_cluster.Nodes[1]);
                await _cluster.WaitForLeaderAsync(TimeSpan.FromMinutes(1));
                _cluster.Replace(gone: _cluster.Nodes[2], come: null);
            }),
        ];
        return await context.RunStepsAsync(
            _cluster, [writers, new Registers(_cluster)],
            _rollback ? rollback : Step.Times(_rounds, "kill all nodes", round => RunRoundAsync(writers, round)));
    }

    // Kills all three nodes with writes in flight, once the target number of writes is acknowledged.
    private async Task KillAsync(Writers writers)
    {
        writers.Resume();
        await writers.WaitForMoreAsync(_writes, TimeSpan.FromMinutes(5));
        await _cluster.KillAllAsync();
        writers.Pause();
    }

    private async Task RunRoundAsync(Writers writers, int round)
    {
        await KillAsync(writers);
        var clock = Stopwatch.StartNew();
        await _cluster.StartAllAsync(TimeSpan.FromMinutes(1));
        Console.WriteLine($"{writers.Counts}; a leader is back after {clock.Elapsed.TotalSeconds:F1} s");

        // RunStepsAsync verifies the last round.
        if (round < _rounds)
        {
            var lost = await Checker.FindLostAsync(_cluster, writers.List);
            context.Require(lost.Count == 0, $"{lost.Count:N0} writes are lost: {string.Join(' ', lost.Take(10))}");
            await context.RequireEqualHashesAsync(_cluster);
        }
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

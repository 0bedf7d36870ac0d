using System.Diagnostics;

namespace Quorate.Checks;

/// <summary>
/// Grows a cluster from one node to five under load, replaces a follower and the leader, and then removes one leader
/// after another. No write may be lost, the history must be linearizable, and writes may stop for at most 2 s.
/// </summary>
internal sealed class GrowAndShrink(CheckContext context) : ICheck
{
    private const int Largest = 5;
    private static readonly TimeSpan GapMax = TimeSpan.FromSeconds(2);
    private readonly int _connections = context.Number("--connections", 8);
    private readonly int _clients = context.Number("--clients", 4);
    private readonly int _writesPerStep = context.Size(500, whenShort: 100);
    private readonly Cluster _cluster = context.NewCluster(nodes: 1);
    private TimeSpan _longest;

    public Task<string?> FindSkipReasonAsync() => Prerequisites.UnixAsync();

    public async Task<bool> RunAsync()
    {
        await _cluster.StartAllAsync();
        using var membership = new Membership(_cluster);
        var writers = new Writers(_cluster, _connections, "write");
        var registers = new Registers(_cluster, _clients);
        writers.Start();
        registers.Start();

        Console.WriteLine("| step | members | took, s | longest gap, ms |");
        Console.WriteLine("|---|---|---|---|");
        while (_cluster.Nodes.Count < Largest)
        {
            var spare = await _cluster.StartSpareAsync();
            await StepAsync(writers, $"add {spare.Name}", () => membership.AddAsync(spare));
        }

        foreach (var isLeader in new[] { false, true })
        {
            var leader = await _cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));
            var old = isLeader ? leader : _cluster.Nodes.First(node => node != leader);
            var spare = await _cluster.StartSpareAsync();
            await StepAsync(
                writers,
                $"replace {old.Name}{(isLeader ? " (leader)" : "")} by {spare.Name}",
                () => membership.ReplaceAsync(old, spare));
            await old.StopAsync();
        }

        while (_cluster.Nodes.Count > 1)
        {
            var leader = await _cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));
            await StepAsync(writers, $"remove {leader.Name} (leader)", () => membership.RemoveAsync(leader));
            await leader.StopAsync();
        }

        await writers.WaitForMoreAsync(_writesPerStep);
        await Task.WhenAll(writers.StopAsync(), registers.StopAsync());
        var lost = await Checker.FindLostAsync(_cluster, writers.List);
        var wrong = registers.FindWrong();
        Console.WriteLine();
        Console.WriteLine($"{writers.Counts}; {lost.Count:N0} lost");
        Console.WriteLine(
            $"{registers.Operations:N0} operations on shared keys; "
            + (wrong.Count == 0 ? "linearizable" : $"NOT LINEARIZABLE: {string.Join(", ", wrong)}"));
        var refusals = membership.Refusals.Select(pair => $"{pair.Key} {pair.Value}");
        Console.WriteLine($"changes refused for a while: {string.Join(", ", refusals)}");
        Console.WriteLine($"longest gap in writes {_longest.TotalMilliseconds:F0} ms");
        return lost.Count == 0 && wrong.Count == 0 && (context.IsShort || _longest <= GapMax);
    }

    private async Task StepAsync(Writers writers, string what, Func<Task> change)
    {
        await writers.WaitForMoreAsync(_writesPerStep);
        writers.ForgetTimes();
        var moment = Stopwatch.GetTimestamp();
        await change();
        var took = Stopwatch.GetElapsedTime(moment);
        await writers.WaitForMoreAsync(_writesPerStep);
        var gap = writers.LongestGapSince(moment);
        _longest = gap > _longest ? gap : _longest;
        Console.WriteLine(
            $"| {what} | {_cluster.Nodes.Count} | {took.TotalSeconds:F1} | {gap.TotalMilliseconds:F0} |");
    }
}

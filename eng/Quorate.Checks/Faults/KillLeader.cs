using System.Diagnostics;

namespace Quorate.Checks;

/// <summary>
/// Kills the leader repeatedly under load. The killed node must catch up after each restart, no write may be lost, and
/// writes may stop for at most 500 ms. With --in-order, the leader gets SIGTERM instead and the limit is 200 ms.
/// </summary>
internal sealed class KillLeader(CheckContext context) : ICheck
{
    private readonly int _times = Math.Max(1, context.Number("--times", 20, whenShort: 2));
    private readonly int _connections = context.Number("--connections", 8);
    private readonly bool _inOrder = context.Switch("--in-order");
    private readonly Cluster _cluster = context.NewCluster(nodes: 3);

    public async Task<string?> FindSkipReasonAsync() => _inOrder ? await Prerequisites.UnixAsync() : null;

    public async Task<bool> RunAsync()
    {
        await _cluster.StartAllAsync();
        var writers = new Writers(_cluster, _connections, "write");
        writers.Start();

        var gaps = new List<TimeSpan>();
        var differed = false;
        Console.WriteLine("| kill | leader | then | gap, ms | caught up after, s | hashes |");
        Console.WriteLine("|---|---|---|---|---|---|");
        for (var kill = 1; kill <= _times; kill++)
        {
            await writers.WaitForMoreAsync(writes: 500);
            var leader = await _cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));
            var moment = Stopwatch.GetTimestamp();
            await (_inOrder ? leader.StopAsync() : leader.KillAsync());

            await writers.WaitForMoreAsync(writes: 500);
            var gap = writers.LongestGapSince(moment);
            gaps.Add(gap);
            var next = await _cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));

            var clock = Stopwatch.StartNew();
            _cluster.Start(leader);
            await _cluster.WaitForCaughtUpAsync(leader, next, TimeSpan.FromMinutes(1));
            var caughtUpAfter = clock.Elapsed;

            writers.Pause();
            var agree = await _cluster.HashesAgreeAsync(TimeSpan.FromMinutes(1));
            differed |= !agree;
            writers.ForgetTimes();
            writers.Resume();
            Console.WriteLine(
                $"| {kill} | {leader.Name} | {next.Name} | {gap.TotalMilliseconds:F0} "
                + $"| {caughtUpAfter.TotalSeconds:F1} "
                + $"| {(agree ? "equal" : "DIFFERENT")} |");
        }

        await writers.StopAsync();
        var lost = await Checker.FindLostAsync(_cluster, writers.List);
        gaps.Sort();
        var median = gaps[gaps.Count / 2];
        Console.WriteLine();
        Console.WriteLine($"{writers.Counts}; {lost.Count:N0} lost");
        Console.WriteLine($"gap: median {median.TotalMilliseconds:F0} ms, longest {gaps[^1].TotalMilliseconds:F0} ms");
        var gapMax = TimeSpan.FromMilliseconds(_inOrder ? 200 : 500);
        return !differed && lost.Count == 0 && (context.IsShort || gaps[^1] <= gapMax);
    }
}

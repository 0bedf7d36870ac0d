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

    private Writers Writers => field ??= new(_cluster, _connections, "write");

    public Task<string?> FindSkipReasonAsync() => Prerequisites.UnixAsync();

    public async Task<bool> RunAsync()
    {
        await _cluster.StartAllAsync();
        using var membership = new Membership(_cluster);
        var passed = await context.RunStepsAsync(
            _cluster, [Writers, new Registers(_cluster, _clients, pauseMs: 0)],
            [
                .. Step.Times(Largest - 1, "add a member", _ => AddAsync(membership)),
                new("replace a follower", () => ReplaceAsync(membership, isLeader: false)),
                new("replace the leader", () => ReplaceAsync(membership, isLeader: true)),
                .. Step.Times(Largest - 1, "remove the leader", _ => RemoveLeaderAsync(membership)),
                new("write to the last member", () => Writers.WaitForMoreAsync(_writesPerStep)),
            ]);
        var refusals = membership.Refusals.Select(pair => $"{pair.Key} {pair.Value}");
        Console.WriteLine($"changes refused for a while: {string.Join(", ", refusals)}");
        Console.WriteLine($"longest gap in writes {_longest.TotalMilliseconds:F0} ms");
        return passed && (context.IsShort || _longest <= GapMax);
    }

    private async Task AddAsync(Membership membership)
    {
        var spare = await _cluster.StartSpareAsync();
        await MeasureAsync(() => membership.AddAsync(spare));
    }

    private async Task ReplaceAsync(Membership membership, bool isLeader)
    {
        var leader = await _cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));
        var old = isLeader ? leader : _cluster.Nodes.First(node => node != leader);
        var spare = await _cluster.StartSpareAsync();
        await MeasureAsync(() => membership.ReplaceAsync(old, spare));
        await old.StopAsync();
    }

    private async Task RemoveLeaderAsync(Membership membership)
    {
        var leader = await _cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));
        await MeasureAsync(() => membership.RemoveAsync(leader));
        await leader.StopAsync();
    }

    private async Task MeasureAsync(Func<Task> change)
    {
        await Writers.WaitForMoreAsync(_writesPerStep);
        Writers.ForgetTimes();
        var moment = Stopwatch.GetTimestamp();
        await change();
        var took = Stopwatch.GetElapsedTime(moment);
        await Writers.WaitForMoreAsync(_writesPerStep);
        var gap = Writers.LongestGapSince(moment);
        _longest = gap > _longest ? gap : _longest;
        Console.WriteLine($"took {took.TotalSeconds:F1} s; the longest gap was {gap.TotalMilliseconds:F0} ms");
    }
}

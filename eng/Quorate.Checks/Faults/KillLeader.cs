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
    private readonly List<double> _gapsMs = [];

    public async Task<string?> FindSkipReasonAsync() => _inOrder ? await Prerequisites.UnixAsync() : null;

    public async Task<bool> RunAsync()
    {
        await _cluster.StartAllAsync();
        var (writers, registers) = (new Writers(_cluster, _connections, "write"), new Registers(_cluster));
        var passed = await context.RunStepsAsync(
            _cluster, [writers, registers],
            Step.Times(_times, $"{(_inOrder ? "stop" : "kill")} the leader", _ => KillAsync(writers, registers)));
        Console.WriteLine($"gap: median {_gapsMs.Median(static gap => gap):F0} ms, longest {_gapsMs.Max():F0} ms");
        return passed && (context.IsShort || _gapsMs.Max() <= (_inOrder ? 200 : 500));
    }

    private async Task KillAsync(Writers writers, Registers registers)
    {
        await writers.WaitForMoreAsync(writes: 500);
        var leader = await _cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));
        var moment = Stopwatch.GetTimestamp();
        await (_inOrder ? leader.StopAsync() : leader.KillAsync());
        await writers.WaitForMoreAsync(writes: 500);
        _gapsMs.Add(writers.LongestGapSince(moment).TotalMilliseconds);
        var next = await _cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));

        var clock = Stopwatch.StartNew();
        _cluster.Start(leader);
        await _cluster.WaitForCaughtUpAsync(leader, next, TimeSpan.FromMinutes(1));
        Console.WriteLine($"{next.Name} leads after a gap of {_gapsMs[^1]:F0} ms; "
            + $"{leader.Name} caught up in {clock.Elapsed.TotalSeconds:F1} s");
        await context.RequireEqualHashesAsync(_cluster, writers, registers);
        writers.ForgetTimes();
    }
}

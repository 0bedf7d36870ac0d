using System.Diagnostics;
using Quorate.Eng;

namespace Quorate.Compare;

/// <summary>What a store with many keys costs, and how soon it is back. One contender runs at a time.</summary>
internal sealed class LargeStore(Settings settings, Report report)
{
    private const string AKey = """{"key":"YQ=="}""";

    // A put that went to the old leader is not waited for: the next one may already be taken.
    private const int PutLimitMs = 100;

    private readonly List<(string What, string Who, double Value)> _figures = [];

    /// <summary>Measures and prints; false when requests failed.</summary>
    public async Task<bool> MeasureAsync()
    {
        var errors = 0L;
        for (var number = 0; number < settings.Contenders.Count; number++)
        {
            await using var side = new Side(settings, number);
            await side.StartAsync();
            errors += (await side.FillAsync()).Errors;
            await side.SettleAsync();
            _figures.Add(("memory of a node, MiB", side.Name, side.ResidentMebibytes));
            for (var round = 0; round < settings.Rounds; round++)
            {
                await PauseLeaderAsync(side);
                await KillLeaderAsync(side);
            }

            await AddMemberAsync(side);
        }

        Print();
        return errors == 0;
    }

    private async Task PauseLeaderAsync(Side side)
    {
        var leader = await side.FindLeaderAsync();
        await leader.PauseAsync();
        await TimeFailoverAsync("writes again after SIGSTOP of the leader, s", side, leader);
        await leader.ContinueAsync();
        await side.StartAsync();
    }

    private async Task KillLeaderAsync(Side side)
    {
        var leader = await side.FindLeaderAsync();
        leader.Kill();
        await TimeFailoverAsync("writes again after kill -9 of the leader, s", side, leader);
        await leader.WaitForEndAsync();
        side.Cluster.Start(leader);
        await TimeFirstReadAsync("restart until a linearizable read, s", side, leader);
        await side.SettleAsync();
    }

    private async Task AddMemberAsync(Side side)
    {
        var (leader, fresh) = (await side.FindLeaderAsync(), side.Cluster.MakeSpare());

        // Refused until all members have been in touch for a while.
        await Cluster.WaitAsync("added member", Side.Patience, async () =>
            await side.AskAsync(leader, "cluster/member/add", $$"""{"peerURLs":["{{fresh.PeerUrl}}"]}""") is not null);
        var list = string.Join(',', side.Cluster.Nodes.Append(fresh).Select(node => $"{node.Name}={node.PeerUrl}"));
        fresh.Start(["--initial-cluster", list, "--initial-cluster-state", "existing", .. side.Cluster.Flags]);
        await TimeFirstReadAsync("fresh member until a linearizable read, s", side, fresh);
    }

    private Task TimeFailoverAsync(string what, Side side, ClusterNode leader) => TimeAsync(what, side, async () =>
        await side.AskAsync(side.Cluster.Nodes.First(node => node != leader), "kv/put", AKey, PutLimitMs) is not null);

    private Task TimeFirstReadAsync(string what, Side side, ClusterNode node) =>
        TimeAsync(what, side, async () => await side.AskAsync(node, "kv/range", AKey, limitMs: 500) is not null);

    private async Task TimeAsync(string what, Side side, Func<Task<bool>> isDone)
    {
        var clock = Stopwatch.StartNew();
        await Cluster.WaitAsync($"answer of {side.Name}", Side.Patience, isDone);
        _figures.Add((what, side.Name, clock.Elapsed.TotalSeconds));
    }

    private void Print()
    {
        report.Line("The keys are put 100 at a time. Less is better.");
        report.Line();
        report.Line("| | who | median | of etcd's | each time |");
        report.Line("|---|---|--:|--:|---|");
        foreach (var row in _figures.GroupBy(figure => figure.What))
        {
            var all = row.GroupBy(figure => figure.Who, figure => figure.Value).ToList();
            foreach (var own in all)
            {
                var median = own.Median(value => value);
                report.Line($"| {(own == all[0] ? row.Key : "")} | {own.Key} | {median:F2} "
                    + $"| {median / all[0].Median(value => value):F2} "
                    + $"| {string.Join(' ', own.Select(value => $"{value:F2}"))} |");
            }
        }
    }
}

using System.Diagnostics;
using Quorate.TestKit;

namespace Quorate.Compare;

/// <summary>Measures the resource use and recovery time of a large store, one contender at a time.</summary>
internal sealed class LargeStore(Settings settings, Report report)
{
    private const string AKey = """{"key":"YQ=="}""";
    private const string AfterFill = "anonymous memory after the fill, MB";
    private const string AfterGets = "anonymous memory after random gets, MB";
    private const string Restart = "restart until a linearizable read, s";
    private const string Disk = "disk without the WAL after compaction, times the live data";
    private const double MegabytesMax = 200, DiskRatioMax = 2, RestartShareMax = 0.1, RestartSecondsMax = 1.5;
    private const int BytesPerKey = 16 + 256;

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(25);

    private readonly List<(string What, Contender Who, double Value)> _figures = [];
    private long _errors;

    /// <summary>Measures and prints. Returns false if requests failed or a limit was missed.</summary>
    public async Task<bool> MeasureAsync()
    {
        for (var number = 0; number < settings.Contenders.Count; number++)
        {
            await using var side = new Side(settings, number);
            await side.StartAsync();
            await MeasureMemoryAsync(side);
            for (var round = 0; round < settings.Rounds; round++)
            {
                await PauseLeaderAsync(side);
                await KillLeaderAsync(side);
            }

            await MeasureDiskAsync(side);
            await AddMemberAsync(side);
        }

        Print();
        return CheckLimits() && _errors == 0;
    }

    private async Task MeasureMemoryAsync(Side side)
    {
        _errors += (await side.FillAsync()).Errors;
        await side.SettleAsync();
        Add("resident memory after the fill, MiB", side, side.ResidentMebibytes);
        Add(AfterFill, side, side.AnonymousMegabytes);
        _errors += (await side.RunAsync(Workload.Gets, 5 * settings.Seconds)).Errors;
        Add(AfterGets, side, side.AnonymousMegabytes);
    }

    private async Task MeasureDiskAsync(Side side)
    {
        _errors += (await side.FillAsync()).Errors;
        _errors += await side.CompactAsync(await side.ReadRevisionAsync(), isPhysical: true) ? 0 : 1;
        await side.SettleAsync();
        var nodes = side.Cluster.Nodes;
        Add(Disk, side, nodes.Max(node => node.DataBytes - node.LogBytes) / ((double)settings.Keys * BytesPerKey));
        Add("WAL after compaction, MB", side, nodes.Max(node => node.LogBytes) / 1e6);
        Add("anonymous memory after compaction, MB", side, side.AnonymousMegabytes);
    }

    private async Task PauseLeaderAsync(Side side)
    {
        var leader = await side.FindLeaderAsync();
        leader.Pause();
        await TimeFailoverAsync("writes again after SIGSTOP of the leader, s", side, leader);
        leader.Continue();
        await side.StartAsync();
    }

    private async Task KillLeaderAsync(Side side)
    {
        var leader = await side.FindLeaderAsync();
        leader.Kill();
        await TimeFailoverAsync("writes again after kill -9 of the leader, s", side, leader);
        await leader.WaitForEndAsync();
        side.Cluster.Start(leader);
        await TimeFirstReadAsync(Restart, side, leader);
        await side.SettleAsync();
    }

    private async Task AddMemberAsync(Side side)
    {
        var (leader, fresh) = (await side.FindLeaderAsync(), side.Cluster.MakeSpare());

        // The cluster rejects a new member until all members have been connected for a while, so retry.
        await Cluster.WaitAsync("added member", Side.Patience, async () =>
            await side.AskAsync(leader, "cluster/member/add", $$"""{"peerURLs":["{{fresh.PeerUrl}}"]}""") is not null);
        var list = string.Join(',', side.Cluster.Nodes.Append(fresh).Select(node => $"{node.Name}={node.PeerUrl}"));
        fresh.Start(["--initial-cluster", list, "--initial-cluster-state", "existing", .. side.Cluster.Flags]);
        await TimeFirstReadAsync("fresh member until a linearizable read, s", side, fresh);
    }

    private Task TimeFailoverAsync(string what, Side side, ClusterNode leader) =>
        TimeAsync(what, side, side.Cluster.Nodes.First(node => node != leader), "kv/put");

    private Task TimeFirstReadAsync(string what, Side side, ClusterNode node) =>
        TimeAsync(what, side, node, "kv/range");

    // Measures the time until a request to the node first succeeds. Each probe is sent without waiting for the previous
    // one, which may hang at a starting node or at the old leader.
    private async Task TimeAsync(string what, Side side, ClusterNode node, string path)
    {
        var (clock, first, probes) = (Stopwatch.StartNew(), new TaskCompletionSource<TimeSpan>(), new List<Task>());
        while (!first.Task.IsCompleted)
        {
            probes.Add(clock.Elapsed < Side.Patience
                ? ProbeAsync()
                : throw new TimeoutException($"{side.Name} did not respond within {Side.Patience}: {what}."));
            await Task.Delay(ProbeInterval);
        }

        await Task.WhenAll(probes);
        Add(what, side, (await first.Task).TotalSeconds);

        async Task ProbeAsync()
        {
            if (await side.AskAsync(node, path, AKey, limitMs: 500) is not null)
            {
                first.TrySetResult(clock.Elapsed);
            }
        }
    }

    private void Add(string what, Side side, double value) => _figures.Add((what, side.Contender, value));

    private double Median(string what, Contender who) =>
        _figures.Where(figure => figure.What == what && figure.Who == who).Median(figure => figure.Value);

    private bool CheckLimits()
    {
        List<(string What, double Max)> limits =
            [(AfterFill, MegabytesMax), (AfterGets, MegabytesMax), (Disk, DiskRatioMax)];
        if (settings.Contenders[0] is { IsEtcd: true } etcd)
        {
            limits.Add((Restart, Median(Restart, etcd) * RestartShareMax));
        }
        else if (settings.IsAlone)
        {
            limits = [(Restart, RestartSecondsMax)];
        }

        report.Line();
        var areMet = true;
        foreach (var who in settings.Forms.Where(who => who.IsNative || settings.IsAlone))
        {
            foreach (var (what, max) in limits)
            {
                var isMet = Median(what, who) <= max;
                report.Line($"- {who.Name}, {what}: {Median(what, who):F2}, limit {max:F2}: "
                    + (isMet ? "met" : "MISSED"));
                areMet &= isMet;
            }
        }

        report.Line($"- Failed requests: {_errors}");
        return areMet;
    }

    private void Print()
    {
        report.Line("The keys are put 100 at a time. Memory and disk use are the largest of the three nodes, and "
            + $"anonymous memory includes swap. Random gets run for {5 * settings.Seconds} s. Disk use is measured "
            + "after overwriting every key once and a physical compaction, without defragmentation; the fresh member "
            + $"joins after that. Times have a resolution of {ProbeInterval.TotalMilliseconds} ms. Less is better.");
        report.Line();
        report.Line($"| | who | median | ratio to {settings.Contenders[0].Name} | each time |");
        report.Line("|---|---|--:|--:|---|");
        foreach (var row in _figures.GroupBy(figure => figure.What))
        {
            var all = row.GroupBy(figure => figure.Who, figure => figure.Value).ToList();
            foreach (var own in all)
            {
                var median = own.Median(value => value);
                report.Line($"| {(own == all[0] ? row.Key : "")} | {own.Key.Name} | {median:F2} "
                    + $"| {median / all[0].Median(value => value):F2} "
                    + $"| {string.Join(' ', own.Select(value => $"{value:F2}"))} |");
            }
        }
    }
}

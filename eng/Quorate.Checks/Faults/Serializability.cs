namespace Quorate.Checks;

/// <summary>
/// Runs the simulator's transactions at random nodes while leaders are killed and nodes are partitioned. Commits are
/// retried under their request ids until their outcome is known. The history must be strictly serializable, the hashes
/// must agree, and at least 5 % of the commits must conflict (one, in the short form).
/// </summary>
internal sealed class Serializability(CheckContext context) : ICheck
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private readonly int _faults = context.Number("--faults", 12, whenShort: 3);
    private readonly int _clients = context.Number("--clients", 8);
    private readonly Cluster _cluster = context.NewCluster(nodes: 3);

    public async Task<bool> RunAsync()
    {
        _cluster.Flags = ["--snapshot-count", "200"];
        using var relays = new PeerRelays(_cluster.Nodes);
        await _cluster.StartAllAsync();
        var load = new TransactionLoad(_cluster, _clients);
        await load.PrepareAsync();
        var passed = await context.RunStepsAsync(
            _cluster, [load, new Registers(_cluster)],
            [
                .. Step.Times(_faults, "kill or cut off a member", number => InjectAsync(load, relays, number - 1)),
                new("wait for a conflict", () => Cluster.WaitAsync("conflict", Patience, () => load.Conflicts > 0)),
            ]);
        return passed && (context.IsShort || load.ConflictShare >= 0.05);
    }

    private async Task InjectAsync(TransactionLoad load, PeerRelays relays, int fault)
    {
        await load.WaitForMoreAsync(context.Size(500, whenShort: 200));
        var leader = await FindLeaderAsync(but: null);
        var victim = fault % 3 == 2 ? _cluster.Nodes.First(node => node != leader) : leader;
        var isKilled = fault % 3 == 0;
        relays.CutOff = isKilled ? null : victim;
        if (isKilled)
        {
            await victim.KillAsync();
        }

        var next = await FindLeaderAsync(but: victim);
        await load.WaitForMoreAsync(context.Size(100, whenShort: 20));
        Console.WriteLine(
            $"{leader.Name} led, {victim.Name} was {(isKilled ? "killed" : "cut off")}, {next.Name} leads");
        relays.CutOff = null;
        if (isKilled)
        {
            _cluster.Start(victim);
        }

        await _cluster.WaitForCaughtUpAsync(victim, next, Patience);
    }

    // Finds the leader by polling the status. A test write would be missing from the recorded history, so the
    // serializability check would report it as an anomaly.
    private async Task<ClusterNode> FindLeaderAsync(ClusterNode? but)
    {
        ClusterNode? found = null;
        await Cluster.WaitAsync("leader", Patience, async () =>
        {
            foreach (var node in _cluster.Nodes.Where(node => node != but))
            {
                found ??= await _cluster.Client.StatusAsync(node.Url) is { IsLeader: true } ? node : null;
            }

            return found is not null;
        });
        return found!;
    }
}

using Quorate.Simulator;

namespace Quorate.Checks;

/// <summary>
/// Runs the simulator's transactions at random nodes while leaders are killed and nodes are partitioned. Commits are
/// retried under their request ids until their outcome is known. The history must be strictly serializable, the hashes
/// must agree, and at least 5 % of the commits must conflict.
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
        var load = new TransactionLoad(_cluster);
        var first = await load.AuditAsync(Patience);
        using var stop = new CancellationTokenSource();
        var running = Task.WhenAll(Enumerable.Range(0, _clients).Select(_ => load.RunAsync(stop.Token)));
        for (var fault = 0; fault < _faults; fault++)
        {
            await UnderLoadAsync(load, commits: context.Size(500, whenShort: 200));
            var leader = await FindLeaderAsync(but: null);
            var victim = fault % 3 == 2 ? _cluster.Nodes.First(node => node != leader) : leader;
            var isKilled = fault % 3 == 0;
            relays.CutOff = isKilled ? null : victim;
            if (isKilled)
            {
                await victim.KillAsync();
            }

            var next = await FindLeaderAsync(but: victim);
            await UnderLoadAsync(load, commits: context.Size(100, whenShort: 20));
            Console.WriteLine(
                $"{leader.Name} led, {victim.Name} was {(isKilled ? "killed" : "cut off")}, {next.Name} leads");
            relays.CutOff = null;
            if (isKilled)
            {
                _cluster.Start(victim);
            }

            await _cluster.WaitForCaughtUpAsync(victim, next, Patience);
        }

        await stop.CancelAsync();
        await running.WaitAsync(Patience);
        await load.AuditAsync(Patience);
        var agree = await _cluster.HashesAgreeAsync(Patience);
        var anomaly = SerializabilityChecker.FindAnomaly(load.History, first);
        var (committed, lost) = (load.Count(TxnEnd.Committed), load.Count(TxnEnd.Conflict));
        var share = (double)lost / (committed + lost);
        Console.WriteLine(
            $"{committed:N0} committed ({load.Replayed:N0} answered by request id), {lost:N0} conflicts ({share:P1}), "
            + $"{load.Count(TxnEnd.Read):N0} only read; hashes {(agree ? "equal" : "DIFFERENT")}");
        Console.WriteLine(anomaly ?? "strictly serializable");
        return anomaly is null && agree && share >= 0.05;
    }

    private static Task UnderLoadAsync(TransactionLoad load, int commits)
    {
        var wanted = load.Count(TxnEnd.Committed) + commits;
        return Cluster.WaitAsync("commits", Patience, () => load.Count(TxnEnd.Committed) >= wanted);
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

namespace Quorate.Simulator;

/// <summary>
/// Pauses a member's process, and meanwhile starts an exact copy that does not have the member's address. No peer may
/// accept that copy, however long the pause lasts. The workload must not break connections, because a process whose
/// connections have closed counts as gone.
/// </summary>
internal sealed class PausedOriginals(SimCluster cluster, SimRandom random) : IDisposable
{
    private const long RestUs = 4_000_000;
    private const long PauseUsMax = 12_000_000;
    private readonly List<CopiedMachine> _copies = [];

    public void Begin()
    {
        if (cluster.Plan.Has(FaultKind.CopyBesidePaused))
        {
            cluster.Network.Observer ??= new CopyChecker(cluster.Table);
            cluster.Network.AcceptsWhilePaused = true;
            cluster.AfterIfFaulty(RestUs, PauseAndCopy);
        }
    }

    public void End() => _copies.ForEach(static copy => copy.Stop(isTold: true));

    public void Dispose() => _copies.ForEach(static copy => copy.Dispose());

    private void PauseAndCopy()
    {
        cluster.Table.Count(FaultKind.CopyBesidePaused);
        var node = random.Pick(cluster.Nodes);
        var pauseUs = random.Between(0, PauseUsMax);
        node.Pause(pauseUs);
        var copy = new CopiedMachine(cluster, node, random.Fork($"copy {_copies.Count}"), node.Url)
        {
            Accepted = () => throw new CheckerException("Copy", $"a copy displaces the paused node {node.Number}"),
        };
        _copies.Add(copy);
        cluster.AfterIfFaulty(random.Between(0, pauseUs), copy.Run);
        cluster.AfterIfFaulty(pauseUs + RestUs, End);
        cluster.AfterIfFaulty(pauseUs + RestUs, PauseAndCopy);
    }
}

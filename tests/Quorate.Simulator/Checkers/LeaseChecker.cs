using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>
/// Checks that no lease expires early, even under a paused, deposed or new leader. The TTL is counted from the commit
/// of the last renewal, which is stricter than counting from when it was sent.
/// </summary>
internal sealed class LeaseChecker(AwakeClock clock, HistoryChecker history, FaultTable table)
{
    private const string Name = "Leases";

    // Clocks run up to 5 % too fast.
    private const double FastestClock = 1.05;
    private readonly Dictionary<ulong, long> _renewedUs = [];

    /// <summary>Called for each committed entry, after the model has applied it.</summary>
    public void Committed(ulong index, Operation? operation)
    {
        if (operation?.Kind is OperationKind.LeaseGrant or OperationKind.LeaseRenew)
        {
            _renewedUs[index] = clock.Now;
        }
        else if (operation is { Kind: OperationKind.LeaseRevoke, Client: < 0 })
        {
            JudgeEnd(index, operation);
        }
    }

    /// <summary>Checks that a node that has applied the whole log has the same leases as the model.</summary>
    public void DemandTable(int node, ReadView view)
    {
        if (!view.Leases.Leases.SequenceEqual(history.Model.Leases))
        {
            throw new CheckerException(
                Name,
                $"machine {node} has {{{string.Join(", ", view.Leases.Leases)}}}, not "
                + $"{{{string.Join(", ", history.Model.Leases)}}}");
        }
    }

    private void JudgeEnd(ulong index, Operation end)
    {
        var ended = history.AnswerAt(index).Ended;
        if (ended.Id == 0)
        {
            table.Count(FaultKind.LeaseSaved);
            return;
        }

        table.Count(FaultKind.LeaseEnded);
        var livedUs = clock.Now - _renewedUs[ended.RenewedAt];
        if (livedUs * FastestClock < ended.TimeToLive * 1_000_000)
        {
            throw new CheckerException(
                Name, $"{ended} is ended at {index}, {livedUs / 1000} ms after it was renewed: {end}");
        }
    }
}

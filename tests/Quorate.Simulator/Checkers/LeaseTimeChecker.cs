using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>
/// Checks leases against the time with a leader. No early expiry: an outage does not count against a lease. Prompt
/// expiry: once the faults are over, a lease expires within half a second of its TTL.
/// </summary>
internal sealed class LeaseTimeChecker(EventQueue events, HistoryChecker history)
{
    // Clocks are up to 5 % off.
    private const double FastestClock = 1.05;
    private const double SlowestClock = 0.95;
    private const long LateUs = 500_000;

    // Members notice an outage late, most of all one that resumes and finds old heartbeats in its sockets.
    private readonly LeaderClock _atMost = new(events, allowanceUs: 1_500_000);
    private readonly LeaderClock _atLeast = new(events, allowanceUs: 20_000);
    private readonly Dictionary<ulong, (long AtMost, long AtLeast)> _renewed = [];
    private long _calmSinceUs;

    /// <summary>A leader has ticked.</summary>
    public void LeaderRuns()
    {
        _atMost.LeaderRuns();
        _atLeast.LeaderRuns();
    }

    /// <summary>Called for each committed entry, after the model has applied it.</summary>
    public void Committed(ulong index, Operation? operation)
    {
        if (operation?.Kind is OperationKind.LeaseGrant or OperationKind.LeaseRenew)
        {
            _renewed[index] = (_atMost.Now, _atLeast.Now);
        }
        else if (operation is { Kind: OperationKind.LeaseRevoke, Client: < 0 }
            && history.AnswerAt(index).Ended is { Id: not 0 } ended
            && _atMost.Now - _renewed[ended.RenewedAt].AtMost is var ledUs
            && ledUs * FastestClock < ended.TimeToLive * 1_000_000)
        {
            throw new CheckerException(
                "NoEarlyExpiry", $"{ended} expires at {index}, after only {ledUs / 1000} ms with a leader");
        }
    }

    /// <summary>The faults are over. Older leases are counted from now.</summary>
    public void BeginCalm() => _calmSinceUs = _atLeast.Now;

    /// <summary>No lease is overdue by more than half a second, plus what disturbances have cost.</summary>
    public void DemandPrompt(long disturbedUs)
    {
        foreach (var lease in history.Model.Leases)
        {
            var ledUs = _atLeast.Now - Math.Max(_calmSinceUs, _renewed[lease.RenewedAt].AtLeast);
            if (ledUs > LimitUs(lease) + disturbedUs)
            {
                throw new CheckerException("PromptExpiry", $"{lease} is alive after {ledUs / 1000} ms with a leader");
            }
        }
    }

    private static double LimitUs(Lease lease) => (lease.TimeToLive * 1_000_000 / SlowestClock) + LateUs;
}

using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>
/// Checks that leases expire on time. Only time during which the cluster has a leader counts toward a lease's TTL.
/// After fault injection ends, a lease may expire at most half a second late.
/// </summary>
internal sealed class LeaseTimeChecker(EventQueue events, HistoryChecker history)
{
    // Clocks are up to 5 % off.
    private const double FastestClock = 1.05;
    private const double SlowestClock = 0.95;
    private const long LateUs = 500_000;

    // Upper and lower bounds on how long the cluster has had a leader. The upper bound also counts the first 1.5 s of
    // each outage, because members notice a lost leader late. This is especially true of a member that resumes from a
    // pause and reads old heartbeats from its sockets.
    private readonly LeaderClock _atMost = new(events, allowanceUs: 1_500_000);
    private readonly LeaderClock _atLeast = new(events, allowanceUs: 20_000);
    private readonly Dictionary<ulong, (long AtMost, long AtLeast)> _renewed = [];
    private long _calmSinceUs;

    /// <summary>Called on each tick of a leader.</summary>
    public void LeaderRuns()
    {
        _atMost.LeaderRuns();
        _atLeast.LeaderRuns();
    }

    /// <summary>Called for each committed entry, after the model has applied it.</summary>
    public void Committed(ulong index, Operation? operation)
    {
        // A commit shows that a leader or a sole voter runs. A leader may fail before its first tick, and its followers
        // then notice that late too.
        _atMost.LeaderRuns();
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

    /// <summary>
    /// Called when the faults end. The expiry deadline of existing leases is counted from this moment.
    /// </summary>
    public void BeginCalm() => _calmSinceUs = _atLeast.Now;

    /// <summary>
    /// Checks that no lease has outlived its TTL by more than half a second plus <c>disturbedUs</c>, which allows for
    /// restarts and leadership transfers.
    /// </summary>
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

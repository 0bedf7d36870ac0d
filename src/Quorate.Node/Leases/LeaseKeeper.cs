using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Ends the leases that nobody has renewed in time: the leader proposes it, with the last renewal that it knows of.
/// Owned by the node loop.
/// </summary>
internal sealed class LeaseKeeper(LeaseClock clock) : IProposalWaiter
{
    // As in etcd: thousands that end together must not hold up everything else.
    private const int EndsPerSecond = 1000;
    private int _underWay;
    private long _nextTick;

    /// <summary>The commands to propose now.</summary>
    /// <param name="store">The state in use.</param>
    /// <param name="leads">Whether this member leads.</param>
    /// <param name="now">Now.</param>
    public List<byte[]> Next(StateInUse store, bool leads, long now)
    {
        List<byte[]> ends = [];
        if (now < _nextTick)
        {
            return ends;
        }

        _nextTick = now + clock.TicksPerSecond;
        using var view = store.OpenView();
        clock.Note(view.Applied.Index, now);
        if (!leads || view.Alarms.StopsWrites || Volatile.Read(ref _underWay) > 0)
        {
            return ends;
        }

        foreach (var lease in view.Leases.Leases)
        {
            if (ends.Count < EndsPerSecond && clock.SecondsLeft(lease, now) < 0)
            {
                ends.Add(CommandCodec.ToBytes(new LeaseRevokeCommand(lease.Id, lease.RenewedAt)));
            }
        }

        Interlocked.Add(ref _underWay, ends.Count);
        return ends;
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome) => Interlocked.Decrement(ref _underWay);
}

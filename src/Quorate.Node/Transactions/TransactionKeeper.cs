using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Ends the claims, and forgets the request ids, whose time is over: the leader proposes it. Every member keeps the
/// time, so a new leader does not begin it anew. Owned by the node loop.
/// </summary>
/// <param name="clock">When entries were applied here.</param>
internal sealed class TransactionKeeper(LeaseClock clock) : IProposalWaiter
{
    private const int LooksPerSecond = 20;

    // Request ids go in batches, so that a steady load adds few entries, and none that holds up apply.
    private const int ForgetSlackMs = 10_000;
    private const int ForgottenMax = 4096;

    private ClaimTable _seen = ClaimTable.Empty;
    private int _underWay;
    private long _nextTick;

    /// <summary>The commands to propose now.</summary>
    /// <param name="store">The state in use.</param>
    /// <param name="leads">Whether this member leads.</param>
    /// <param name="now">Now.</param>
    public byte[][] Next(StateInUse store, bool leads, long now)
    {
        if (now < _nextTick)
        {
            return [];
        }

        _nextTick = now + (clock.TicksPerSecond / LooksPerSecond);
        using var view = store.OpenView();
        if (view.Claims != _seen)
        {
            // The clock's usual note a second is too coarse for a reservation.
            _seen = view.Claims;
            clock.Note(view.Applied.Index, now);
        }

        byte[][] due = leads && Volatile.Read(ref _underWay) == 0
            ? [.. FindDue(view, now).Select(CommandCodec.ToBytes)]
            : [];
        Interlocked.Add(ref _underWay, due.Length);
        return due;
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome) => Interlocked.Decrement(ref _underWay);

    private IEnumerable<Command> FindDue(ReadView view, long now)
    {
        foreach (var (terms, grantedAt) in view.Claims.Claims)
        {
            if (clock.MsSince(grantedAt, now) >= terms.TimeToLiveMs)
            {
                yield return new ReleaseCommand(terms.TransactionId, grantedAt);
            }
        }

        var requests = view.Sessions.Indexes;
        if (requests.FirstOrDefault() is var oldest and > 0
            && clock.MsSince(oldest, now) >= TransactionLimits.RequestIdMs + ForgetSlackMs)
        {
            yield return new ForgetCommand(requests
                .Take(ForgottenMax)
                .TakeWhile(index => clock.MsSince(index, now) >= TransactionLimits.RequestIdMs)
                .Last());
        }
    }
}

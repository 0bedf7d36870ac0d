using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// On the leader, proposes the expiry of compaction pins, key reservations and request ids. Every member tracks their
/// ages, so a leader change does not restart the timers. Owned by the node loop.
/// </summary>
/// <param name="time">The clock.</param>
internal sealed class TransactionExpirer(MemberTime time) : IProposalWaiter
{
    private const int IntervalMs = 50;

    // Request ids expire in batches. Waiting until the oldest is ForgetSlackMs overdue keeps the number of log entries
    // low. Limiting a batch to ForgottenMax ids keeps each entry quick to apply.
    private const int ForgetSlackMs = 10_000;
    private const int ForgottenMax = 4096;

    private readonly EntryAges _ages = new();
    private int _inFlight;
    private long _nextMs;

    /// <summary>Returns the encoded expiry commands to propose now; empty if this member is not the leader.</summary>
    /// <param name="store">This member's current store.</param>
    /// <param name="leads">Whether this member leads.</param>
    public byte[][] Next(StateInUse store, bool leads)
    {
        if (time.NowMs < _nextMs)
        {
            return [];
        }

        using var view = store.OpenView();
        var now = time.NowMs;
        _nextMs = now + IntervalMs;
        _ages.Record(view.Applied.Index, now);
        byte[][] due = leads && Volatile.Read(ref _inFlight) == 0
            ? [.. FindDue(view, now).Select(CommandCodec.ToBytes)]
            : [];
        Interlocked.Add(ref _inFlight, due.Length);
        return due;
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome) => Interlocked.Decrement(ref _inFlight);

    private IEnumerable<Command> FindDue(ReadView view, long now)
    {
        foreach (var (terms, grantedAt) in view.Claims.Claims)
        {
            if (_ages.AgeMs(grantedAt, now) >= terms.TimeToLiveMs)
            {
                yield return new ReleaseCommand(terms.TransactionId, grantedAt);
            }
        }

        var requests = view.Sessions.Indexes;
        var oldest = requests.FirstOrDefault();
        if (oldest > 0 && _ages.AgeMs(oldest, now) >= TransactionLimits.RequestIdMs + ForgetSlackMs)
        {
            yield return new ForgetCommand(requests
                .Take(ForgottenMax)
                .TakeWhile(index => _ages.AgeMs(index, now) >= TransactionLimits.RequestIdMs)
                .Last());
        }
    }
}

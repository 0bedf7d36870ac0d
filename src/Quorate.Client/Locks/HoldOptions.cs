namespace Quorate.Client;

/// <summary>What a lock or a leadership hangs on.</summary>
public sealed record HoldOptions
{
    /// <summary>How long it is kept for a holder that is not heard of. Unused with a <see cref="Lease"/>.</summary>
    public TimeSpan TimeToLive { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// A lease of the caller's, for several locks at once. Whoever asks twice with the same lease has the lock already.
    /// A call that got no answer may have taken a place in the line: ask again, or dispose of the lease.
    /// None: the lock gets one of its own.
    /// </summary>
    public IKeptLease? Lease { get; init; }
}

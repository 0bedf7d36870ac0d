using System.Diagnostics;

namespace Quorate.Client;

/// <summary>
/// A lease that <see cref="LeaseKeeper"/> renews. The client counts the TTL from when it sent a renewal and the server
/// from when it received it, so the client's deadline comes first.
/// </summary>
internal sealed class KeptLease : IKeptLease
{
    // The client relies on a lease for this share of its TTL. The rest allows for clock drift, and gives the holder
    // time to stop.
    private const double TrustedShare = 0.9;
    private const double DeadlineSecondsMax = 40 * 86_400;

    private static readonly TimeSpan RenewalIntervalMax = TimeSpan.FromHours(1);

    private readonly LeaseClient _leases;
    private readonly Release _release;
    private readonly LeaseKeeper _keeper;
    private readonly CancellationSignal _lost;
    private readonly IDisposable _warning;
    private long _renewedAt;
    private long _sentAt;

    /// <summary>Creates the handle for a lease whose grant was requested at <paramref name="askedAt"/>.</summary>
    public KeptLease(LeaseId id, TimeSpan timeToLive, long askedAt, LeaseClient leases, LeaseKeeper keeper)
    {
        (Id, TimeToLive, _leases, _keeper) = (id, timeToLive, leases, keeper);
        _release = leases.NewRelease($"lease {id}", RevokeAsync);
        _lost = new CancellationSignal(leases.Logger);
        _warning = _lost.OnSet(() =>
        {
            if (!keeper.Closed.IsCancellationRequested)
            {
                leases.Logger.LeaseLost(id);
            }
        });
        Extend(askedAt, timeToLive);
    }

    /// <inheritdoc/>
    public LeaseId Id { get; }

    /// <inheritdoc/>
    public TimeSpan TimeToLive { get; }

    /// <inheritdoc/>
    public CancellationToken Lost => _lost.Token;

    /// <summary>Whether a renewal has had no response for a whole renewal interval.</summary>
    public bool IsOverdue => Volatile.Read(ref _sentAt) is not 0 and var at && Stopwatch.GetElapsedTime(at) > Interval;

    /// <summary>Whether a renewal has been sent and has no response yet.</summary>
    public bool IsRenewing => Volatile.Read(ref _sentAt) != 0;

    private TimeSpan Interval => TimeToLive / 3 < RenewalIntervalMax ? TimeToLive / 3 : RenewalIntervalMax;

    /// <summary>
    /// Returns a signal that is set when the lease is <see cref="Lost"/>. If the lease is not a <c>KeptLease</c>, the
    /// signal is created from its <c>Lost</c> token.
    /// </summary>
    public static CancellationSignal SignalOf(IKeptLease lease) =>
        (lease as KeptLease)?._lost ?? CancellationSignal.Adapt(lease, lease.Lost);

    /// <summary>Returns whether a renewal is due, in which case the caller must send it.</summary>
    public bool TryBeginRenewal()
    {
        if (Volatile.Read(ref _sentAt) != 0 || Stopwatch.GetElapsedTime(Volatile.Read(ref _renewedAt)) < Interval)
        {
            return false;
        }

        Volatile.Write(ref _sentAt, Stopwatch.GetTimestamp());
        return true;
    }

    /// <summary>Records that the pending renewal will get no response.</summary>
    public void ForgetRenewal() => Volatile.Write(ref _sentAt, 0);

    /// <summary>Handles the response to the pending renewal. A TTL of zero means that the lease is gone.</summary>
    public void OnRenewed(TimeSpan timeToLive)
    {
        if (Interlocked.Exchange(ref _sentAt, 0) is not 0 and var at)
        {
            Extend(at, timeToLive);
        }
    }

    /// <summary>Reports the lease as lost because it is no longer renewed.</summary>
    public void Lose() => _lost.Set();

    /// <inheritdoc/>
    public Task ReleaseAsync(CancellationToken cancellationToken = default) => _release.RunAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _release.RunOrReportAsync();

    /// <summary>
    /// Stops renewing the lease and makes one attempt to revoke it. Even a lease that the client considers lost may
    /// still exist, because the server does not count time without a leader against the TTL.
    /// </summary>
    public async Task RevokeAsync(CancellationToken cancellationToken)
    {
        _warning.Dispose();
        _keeper.Remove(this);
        await _lost.SetAsync().ConfigureAwait(false);
        await _leases.EnsureRevokedAsync(Id, cancellationToken).ConfigureAwait(false);
    }

    private void Extend(long from, TimeSpan timeToLive)
    {
        Volatile.Write(ref _renewedAt, from);
        var seconds = Math.Min(timeToLive.TotalSeconds * TrustedShare, DeadlineSecondsMax);
        _lost.SetAt(from + (long)(seconds * Stopwatch.Frequency));
    }
}

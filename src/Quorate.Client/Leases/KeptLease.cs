using System.Diagnostics;

namespace Quorate.Client;

/// <summary>
/// A lease that <see cref="LeaseRenewer"/> renews. The client counts the TTL from when it sent a renewal and the server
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
    private readonly LeaseRenewer _renewer;
    private readonly CancellationSignal _lost;
    private readonly IDisposable _warning;
    private readonly Lock _gate = new();
    private long _renewedAt;

    /// <summary>Creates the handle for a lease whose grant was requested at <paramref name="askedAt"/>.</summary>
    public KeptLease(LeaseId id, TimeSpan timeToLive, long askedAt, LeaseClient leases, LeaseRenewer renewer)
    {
        (Id, TimeToLive, _leases, _renewer) = (id, timeToLive, leases, renewer);
        _release = leases.NewRelease($"lease {id}", RevokeAsync);
        _lost = new CancellationSignal(leases.Logger);
        _warning = _lost.OnSet(() =>
        {
            if (!renewer.Closed.IsCancellationRequested)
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

    /// <summary>When the last confirmed grant or renewal was sent, as a <see cref="Stopwatch"/> timestamp.</summary>
    public long RenewedAt => Volatile.Read(ref _renewedAt);

    /// <summary>Whether it is time to renew the lease.</summary>
    public bool IsDue => Stopwatch.GetElapsedTime(RenewedAt) >= Interval;

    /// <summary>The time between renewals.</summary>
    public TimeSpan Interval => TimeToLive / 3 < RenewalIntervalMax ? TimeToLive / 3 : RenewalIntervalMax;

    /// <summary>
    /// Returns a signal that is set when the lease is <see cref="Lost"/>. If the lease is not a <c>KeptLease</c>, the
    /// signal is created from its <c>Lost</c> token.
    /// </summary>
    public static CancellationSignal SignalOf(IKeptLease lease) =>
        (lease as KeptLease)?._lost ?? CancellationSignal.Adapt(lease, lease.Lost);

    /// <summary>
    /// Handles the response to a request that was sent at <paramref name="sentAt"/>, unless a later request already has
    /// its response. A TTL of zero means that the lease is gone.
    /// </summary>
    public void Extend(long sentAt, TimeSpan timeToLive)
    {
        lock (_gate)
        {
            if (sentAt >= _renewedAt)
            {
                Volatile.Write(ref _renewedAt, sentAt);
                var seconds = Math.Min(timeToLive.TotalSeconds * TrustedShare, DeadlineSecondsMax);
                _lost.SetAt(sentAt + (long)(seconds * Stopwatch.Frequency));
            }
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
        _renewer.Remove(this);
        await _lost.SetAsync().ConfigureAwait(false);
        await _leases.EnsureRevokedAsync(Id, cancellationToken).ConfigureAwait(false);
    }
}

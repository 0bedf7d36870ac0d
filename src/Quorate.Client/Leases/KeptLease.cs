using System.Diagnostics;

namespace Quorate.Client;

/// <summary>
/// A lease that <see cref="LeaseKeeper"/> renews. It counts from when a renewal was sent, since the server counts from
/// when it came there: so it knows of its end first.
/// </summary>
internal sealed class KeptLease : IKeptLease
{
    // Clocks do not run alike, and whoever is told needs a moment to stop.
    private const double TrustedShare = 0.9;

    private static readonly TimeSpan RenewalIntervalMax = TimeSpan.FromHours(1);
    private static readonly TimeSpan TimerMax = TimeSpan.FromDays(40);

    private readonly LeaseClient _leases;
    private readonly Release _release;
    private readonly LeaseKeeper _keeper;
    private readonly CancellationTokenSource _lost = new();
    private long _renewedAt;
    private long _sentAt;

    /// <summary>A lease that was just granted.</summary>
    /// <param name="id">The lease.</param>
    /// <param name="timeToLive">How long it lives.</param>
    /// <param name="askedAt">When it was asked for.</param>
    /// <param name="leases">Revoke it.</param>
    /// <param name="keeper">Renews it.</param>
    public KeptLease(LeaseId id, TimeSpan timeToLive, long askedAt, LeaseClient leases, LeaseKeeper keeper)
    {
        Id = id;
        TimeToLive = timeToLive;
        _leases = leases;
        _keeper = keeper;
        _release = leases.NewRelease($"lease {id}", RevokeAsync);
        Live(askedAt, timeToLive);
    }

    /// <inheritdoc/>
    public LeaseId Id { get; }

    /// <inheritdoc/>
    public TimeSpan TimeToLive { get; }

    /// <inheritdoc/>
    public CancellationToken Lost => _lost.Token;

    /// <summary>Whether its owner has given it up.</summary>
    public bool IsReleased { get; private set; }

    /// <summary>Whether a renewal was sent so long ago that there should be an answer.</summary>
    public bool IsOverdue => Volatile.Read(ref _sentAt) is not 0 and var at && Stopwatch.GetElapsedTime(at) > Interval;

    /// <summary>Whether a renewal has been sent and has no response yet.</summary>
    public bool IsRenewing => Volatile.Read(ref _sentAt) != 0;

    private TimeSpan Interval => TimeToLive / 3 < RenewalIntervalMax ? TimeToLive / 3 : RenewalIntervalMax;

    /// <summary>Whether it is time for a renewal, which is then sent.</summary>
    public bool TryBeginRenewal()
    {
        if (Volatile.Read(ref _sentAt) != 0 || Stopwatch.GetElapsedTime(Volatile.Read(ref _renewedAt)) < Interval)
        {
            return false;
        }

        Volatile.Write(ref _sentAt, Stopwatch.GetTimestamp());
        return true;
    }

    /// <summary>The renewal under way will not be answered any more.</summary>
    public void ForgetRenewal() => Volatile.Write(ref _sentAt, 0);

    /// <summary>The renewal under way is answered: it lives so long again, or no longer.</summary>
    public void Answered(TimeSpan timeToLive)
    {
        if (Interlocked.Exchange(ref _sentAt, 0) is not 0 and var at)
        {
            Live(at, timeToLive);
        }
    }

    /// <summary>Nobody renews it any more.</summary>
    public void Lose() => _lost.CancelAfter(TimeSpan.Zero);

    /// <inheritdoc/>
    public Task ReleaseAsync(CancellationToken cancellationToken = default) => _release.RunAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _release.RunOrReportAsync();

    /// <summary>
    /// Stops renewing and makes one attempt to revoke. A lease that is lost is revoked too: time without a leader does
    /// not count at the server, so it may still exist there.
    /// </summary>
    public async Task RevokeAsync(CancellationToken cancellationToken)
    {
        IsReleased = true;
        _keeper.Remove(this);
        await _lost.CancelAsync().ConfigureAwait(false);
        await _leases.EnsureRevokedAsync(Id, cancellationToken).ConfigureAwait(false);
    }

    private void Live(long from, TimeSpan timeToLive)
    {
        Volatile.Write(ref _renewedAt, from);
        var left = (timeToLive * TrustedShare) - Stopwatch.GetElapsedTime(from);
        _lost.CancelAfter(left < TimeSpan.Zero ? TimeSpan.Zero : left < TimerMax ? left : TimerMax);
    }
}

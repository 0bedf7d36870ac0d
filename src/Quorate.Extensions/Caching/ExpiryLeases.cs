using System.Numerics;
using Quorate.Client;

namespace Quorate.Extensions;

/// <summary>Shares leases between cache entries that expire at about the same time.</summary>
/// <remarks>
/// A lease is used only to delete expired cache entries. It outlives all of its entries and is never renewed. Lease
/// expiry times are rounded up so that many writes can share a lease. Rounding adds at most an eighth of the entry's
/// lifetime or one second, whichever is longer.
/// </remarks>
internal sealed class ExpiryLeases(ILeaseClient leases)
{
    // Limits the keys per lease. When a lease expires, all its keys are deleted in one revision, which must be small
    // enough to send to watchers.
    private const int WritesPerLease = 4096;

    /// <summary>An entry that lives longer than a century gets no lease.</summary>
    public const long SecondsMax = 100L * 365 * 86_400;

    private readonly Lock _gate = new();
    private readonly Dictionary<long, (Task<LeaseAnswer> Grant, int Writes)> _byEnd = [];

    /// <summary>
    /// Calls <c>write</c> with a lease that expires after the cache entry does. <c>expiresAt</c> and <c>now</c> are in
    /// UTC ticks.
    /// </summary>
    public async Task<T> WriteAsync<T>(
        long expiresAt, long now, Func<PutOptions?, Task<T>> write, CancellationToken cancellationToken)
    {
        var (due, present) = ((expiresAt / TimeSpan.TicksPerSecond) + 1, now / TimeSpan.TicksPerSecond);
        if (due - present > SecondsMax)
        {
            return await write(null).ConfigureAwait(false);
        }

        // Round the expiry up to a multiple of a power of two, so that entries with different lifetimes share a lease.
        var step = 1L << BitOperations.Log2((ulong)Math.Max(1, (due - present) / 8));
        var end = (due + step - 1) / step * step;
        for (var attempt = 1; ; attempt++)
        {
            var grant = Take(end, present);
            var lease = await grant.WaitAsync(cancellationToken).ConfigureAwait(false);
            var options = new PutOptions { Lease = lease.Id };
            try
            {
                return await write(options).ConfigureAwait(false);
            }
            catch (QuorateException error) when (error.Reason == QuorateErrorReason.LeaseNotFound && attempt < 3)
            {
                Forget(end, grant);
            }
        }
    }

    private Task<LeaseAnswer> Take(long end, long present)
    {
        lock (_gate)
        {
            if (!_byEnd.TryGetValue(end, out var shared) || shared.Writes == WritesPerLease
                || shared.Grant is { IsCompleted: true, IsCompletedSuccessfully: false })
            {
                foreach (var past in _byEnd.Keys.Where(other => other < present).ToList())
                {
                    _byEnd.Remove(past);
                }

                // Do not let this caller cancel the lease grant: other cache writes may be waiting for the same lease.
                shared = (Task.Run(() => leases.GrantAsync(TimeSpan.FromSeconds(end - present))), 0);
            }

            _byEnd[end] = (shared.Grant, shared.Writes + 1);
            return shared.Grant;
        }
    }

    private void Forget(long end, Task<LeaseAnswer> grant)
    {
        lock (_gate)
        {
            if (_byEnd.GetValueOrDefault(end).Grant == grant)
            {
                _byEnd.Remove(end);
            }
        }
    }
}

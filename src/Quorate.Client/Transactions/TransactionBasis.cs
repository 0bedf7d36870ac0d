using System.Diagnostics;
using Quorate.Protocol.V1;

namespace Quorate.Client;

/// <summary>
/// Tracks the revision that one transaction reads, its pin (which protects that revision from compaction) and its
/// reservation (which makes other writers wait).
/// </summary>
internal sealed class TransactionBasis(TransactionCalls calls, TransactionOptions options, ulong id)
{
    // Serializes the choice of the snapshot, so that concurrent reads all use the same one. The semaphore needs no
    // disposal, because its wait handle is never used.
    private readonly SemaphoreSlim _turn = new(1);
    private IntervalSet _reserved = IntervalSet.Empty;
    private (long At, TimeSpan Time)? _pin;

    /// <summary>The snapshot that the transaction reads; null until it is chosen.</summary>
    public BasisAnswer? Current { get; private set; }

    /// <summary>Whether the cluster may hold a compaction pin or a key reservation for the transaction.</summary>
    public bool HasClaims { get; private set; }

    private bool IsPinDue => options.PinTime > TimeSpan.Zero
        && (_pin is not { } pin || Stopwatch.GetElapsedTime(pin.At) > pin.Time / 2);

    /// <summary>Chooses the snapshot if necessary, and updates the compaction pin and the key reservation.</summary>
    /// <param name="toRead">The keys that are about to be read with conflict checking, if any.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<BasisAnswer> SettleAsync(Interval? toRead, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            Current ??= await calls.BeginAsync(options, cancellationToken).ConfigureAwait(false);
            var limits = await calls.GetLimitsAsync(cancellationToken).ConfigureAwait(false);
            if (IsPinDue)
            {
                await PinAsync(Current, limits, cancellationToken).ConfigureAwait(false);
            }

            if (options.HasPriority && toRead is { } keys && !_reserved.Covers(keys))
            {
                Current = await ReserveAsync(Current, keys, limits, cancellationToken).ConfigureAwait(false);
            }

            return Current;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Waits for any <c>SettleAsync</c> calls in progress to finish.</summary>
    public async Task DrainAsync(CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        _turn.Release();
    }

    /// <summary>Records that a commit has released the compaction pin and the key reservation.</summary>
    public void OnVerdict() => HasClaims = false;

    /// <summary>
    /// Releases the compaction pin and the key reservation. If that fails or takes too long, they expire with their
    /// TTL.
    /// </summary>
    public async Task ReleaseAsync() =>
        await ReleaseClaimsAsync().WaitAsync(calls.CleanupTimeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task ReleaseClaimsAsync()
    {
        if (options.HasPriority || options.PinTime > TimeSpan.Zero)
        {
            await DrainAsync(CancellationToken.None).ConfigureAwait(false);
        }

        if (HasClaims)
        {
            HasClaims = false;
            await calls.ReleaseAsync(id).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task PinAsync(BasisAnswer basis, TransactionLimits limits, CancellationToken cancellationToken)
    {
        // Cap the compaction pin's TTL at the transaction's time limit, so that an abandoned transaction does not keep
        // blocking compaction.
        TimeSpan[] bounds = [options.PinTime, limits.PinTime, options.TimeLimit];
        var time = bounds.Where(static bound => bound != Timeout.InfiniteTimeSpan).Min();
        var asked = Stopwatch.GetTimestamp();
        HasClaims = true;
        await calls.PinAsync(id, options.Label, basis.Revision, time, cancellationToken).ConfigureAwait(false);
        _pin = (asked, time);
    }

    // Reserves more keys, so that other writers of those keys wait. From then on the transaction reads at the new
    // reservation's revision, because the keys may have changed until then. Throws a conflict if a key that was
    // reserved earlier has changed, which can happen if its reservation or its lease expired.
    private async Task<BasisAnswer> ReserveAsync(
        BasisAnswer basis, Interval keys, TransactionLimits limits, CancellationToken cancellationToken)
    {
        var wanted = _reserved.Add(keys);
        if (wanted.Items.Count > limits.ReservationRanges)
        {
            wanted = wanted.Add(wanted.Items[0].Hull(wanted.Items[^1]));
        }

        HasClaims = true;
        var moved = await calls.ReserveAsync(id, options.Label, wanted, cancellationToken).ConfigureAwait(false);
        var check = new CheckRequest { BaseRevision = basis.Revision, Counted = true, Label = options.Label };
        if (moved.Revision != basis.Revision && !_reserved.Items.IsEmpty
            && await calls.CheckAsync(check, _reserved.Items, cancellationToken).ConfigureAwait(false) is { } conflict)
        {
            throw conflict.ToException();
        }

        _reserved = wanted;
        return moved;
    }
}

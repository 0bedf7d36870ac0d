using Lock = System.Threading.Lock;

namespace Quorate.Client.Calls.Tls;

/// <summary>
/// The time limit of an endpoint's TLS handshakes. A handshake that times out continues in the background, and the
/// limit grows only if it then completes. So a slow endpoint gets more time, and a dead one does not.
/// </summary>
internal sealed class HandshakeLimit(TimeProvider time)
{
    private const int Headroom = 2;

    // How much longer a handshake runs after it has timed out, and how long its duration then affects the limit.
    private static readonly TimeSpan Overtime = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan MeasurementLifetime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private volatile Measurement? _latest;

    // Cancels the handshake that continues in the background. There is at most one.
    private CancellationTokenSource? _late;
    private bool _isClosed;

    /// <summary>Extends a time limit if a recent handshake was too slow for it.</summary>
    public TimeSpan Extend(TimeSpan limit)
    {
        if (_latest is not { IsSlow: true } slow || time.GetElapsedTime(slow.StartedAt) > MeasurementLifetime)
        {
            return limit;
        }

        return TimeSpan.FromTicks(Math.Max(limit.Ticks, Headroom * slow.Duration.Ticks));
    }

    /// <summary>Runs a handshake, which must close its connection if it fails or is canceled.</summary>
    /// <exception cref="DialException">The handshake timed out.</exception>
    public async Task<Stream> RunAsync(
        Func<CancellationToken, Task<Stream>> handshake, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var abandon = new CancellationTokenSource();
        var running = MeasureAsync(handshake, timeout, abandon.Token);

        // The limit may grow during the wait, when an earlier handshake completes.
        var waited = TimeSpan.Zero;
        while (Extend(timeout) is var limit && limit > waited)
        {
            await ((Task)running).WaitAsync(limit - waited, time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            waited = limit;
        }

        if (running.IsCompleted)
        {
            abandon.Dispose();
            return await running.ConfigureAwait(false);
        }

        var continues = !cancellationToken.IsCancellationRequested && TryKeep(abandon);
        _ = DiscardAsync(running, abandon, continues ? Overtime : TimeSpan.Zero);
        cancellationToken.ThrowIfCancellationRequested();
        throw new DialException("the TLS handshake timed out");
    }

    /// <summary>Cancels the handshake in the background, and keeps no further one.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            _late?.CancelAfter(TimeSpan.Zero);
        }
    }

    private bool TryKeep(CancellationTokenSource abandon)
    {
        lock (_gate)
        {
            _late ??= _isClosed ? null : abandon;
            return _late == abandon;
        }
    }

    private async Task<Stream> MeasureAsync(
        Func<CancellationToken, Task<Stream>> handshake, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var startedAt = time.GetTimestamp();
        var stream = await handshake(cancellationToken).ConfigureAwait(false);
        var duration = time.GetElapsedTime(startedAt);
        lock (_gate)
        {
            // After a pause of the member, a newer handshake may complete first, and shows that it is fast again.
            if (_latest is null || startedAt >= _latest.StartedAt)
            {
                _latest = new(startedAt, duration, IsSlow: duration > timeout);
            }
        }

        return stream;
    }

    // The connection is not kept for a later call, because the server may have closed it by then.
    private async Task DiscardAsync(Task<Stream> running, CancellationTokenSource abandon, TimeSpan delay)
    {
        await ((Task)running).WaitAsync(delay, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await abandon.CancelAsync().ConfigureAwait(false);
        await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _late = _late == abandon ? null : _late;
        }

        abandon.Dispose();
        if (running.IsCompletedSuccessfully)
        {
            var stream = await running.ConfigureAwait(false);
            await stream.DisposeAsync().ConfigureAwait(false);
        }
    }

    private sealed record Measurement(long StartedAt, TimeSpan Duration, bool IsSlow);
}

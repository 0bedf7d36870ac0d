using Quorate.Client;

namespace Quorate.DistributedLock;

/// <summary>
/// A validated timeout for acquiring a lock. As in the DistributedLock library, zero means try once, and null means
/// wait forever.
/// </summary>
internal readonly struct WaitLimit
{
    private static readonly TimeSpan FirstAttemptMin = TimeSpan.FromSeconds(1);

    private readonly int _milliseconds;

    /// <summary>Validates a timeout.</summary>
    public WaitLimit(TimeSpan? timeout) =>
        _milliseconds = (long?)timeout?.TotalMilliseconds switch
        {
            null => Timeout.Infinite,
            >= Timeout.Infinite and <= int.MaxValue and var valid => (int)valid,
            _ => throw new ArgumentOutOfRangeException(
                nameof(timeout), timeout, "The timeout must be infinite, or from 0 to Int32.MaxValue milliseconds."),
        };

    /// <summary>Whether the caller waits for a lock that is taken, instead of giving up at once.</summary>
    public bool Waits => _milliseconds != 0;

    /// <summary>
    /// Like <see cref="Start"/>, but extends a very short timeout so that there is time to acquire a free lock.
    /// </summary>
    public CancellationTokenSource StartFirstAttempt(ILeaseClient leases, CancellationToken cancellationToken)
    {
        var neededMs = (int)LeaseClient.AllowForDistance(leases, FirstAttemptMin).TotalMilliseconds;
        var source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        source.CancelAfter(_milliseconds > 0 ? Math.Max(_milliseconds, neededMs) : Timeout.Infinite);
        return source;
    }

    /// <summary>Creates a source that is canceled when the time is up, or with the caller's token.</summary>
    public CancellationTokenSource Start(CancellationToken cancellationToken)
    {
        var source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        if (_milliseconds == 0)
        {
            source.Cancel();
        }

        source.CancelAfter(_milliseconds);
        return source;
    }
}

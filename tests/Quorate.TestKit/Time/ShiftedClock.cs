namespace Quorate.TestKit;

/// <summary>
/// The system's clock, with an offset to the time of day, and timestamps that a test controls. Its timers are real, so
/// a running node can use it. For anything else, use <c>FakeTimeProvider</c>.
/// </summary>
public sealed class ShiftedClock(TimeSpan offset = default) : TimeProvider
{
    private readonly Lock _gate = new();
    private long _timestampOffset;
    private long? _pausedAt;

    /// <summary>Whether timestamps are paused, so that no lease or deadline expires.</summary>
    public bool IsPaused
    {
        get => _pausedAt is not null;
        set
        {
            lock (_gate)
            {
                var now = base.GetTimestamp();
                _timestampOffset -= now - (_pausedAt ?? now);
                _pausedAt = value ? now : null;
            }
        }
    }

    /// <summary>Moves the timestamps forward, even while paused. The time of day and timers are not affected.</summary>
    public void AdvanceTimestamp(TimeSpan by)
    {
        lock (_gate)
        {
            _timestampOffset += (long)(by.TotalSeconds * TimestampFrequency);
        }
    }

    public override long GetTimestamp()
    {
        lock (_gate)
        {
            return (_pausedAt ?? base.GetTimestamp()) + _timestampOffset;
        }
    }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + offset;
}

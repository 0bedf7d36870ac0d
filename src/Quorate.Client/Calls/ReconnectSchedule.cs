namespace Quorate.Client.Calls;

/// <summary>
/// Decides when failed calls justify a new connection. All clients see an election at the same moment, and a new
/// connection would not help them, so failures must outlast an ordinary election. This class is not thread-safe.
/// </summary>
internal sealed class ReconnectSchedule(TimeProvider time)
{
    // The interval is a share of the outage so far, within these bounds. It stays short while leases can still be
    // saved, and grows if the whole cluster is down.
    private const double OutageShare = 0.25;
    private static readonly TimeSpan DefaultIntervalMin = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan IntervalMax = TimeSpan.FromSeconds(8);

    // Each interval is extended by up to this share, so that clients do not reconnect in step.
    private const double JitterShare = 0.25;

    // An outage is over after this long without a failure. A successful call does not end it, because a member without
    // a quorum still serves stale reads.
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(20);

    private readonly long _createdAt = time.GetTimestamp();

    // These times count from _createdAt.
    private TimeSpan? _lastFailureAt;
    private TimeSpan _outageStartedAt;
    private TimeSpan _dueAt;

    /// <summary>The shortest time between two new connections.</summary>
    public TimeSpan IntervalMin { get; init; } = DefaultIntervalMin;

    /// <summary>
    /// Whether a failure suggests that another member would do better. Overload does not count, because new connections
    /// would add to it.
    /// </summary>
    public static bool IsMemberUnavailable(ICallFault fault) => fault.Reason switch
    {
        QuorateErrorReason.NoLeader or QuorateErrorReason.Timeout or QuorateErrorReason.Unreachable => true,

        // For example, the member is a learner.
        QuorateErrorReason.Refused => fault.IsTransient,
        _ => false,
    };

    /// <summary>Records a failure, and returns whether to reconnect now.</summary>
    /// <param name="waited">How long the call had waited for its response.</param>
    /// <param name="isUrgent">Whether it is known that no election can help.</param>
    public bool OnFailed(TimeSpan waited, bool isUrgent)
    {
        var now = time.GetElapsedTime(_createdAt);
        var sentAt = now - waited;
        var isNewOutage = _lastFailureAt is not { } last || sentAt - last > QuietTime;
        if (isNewOutage)
        {
            _outageStartedAt = sentAt;
            _dueAt = isUrgent ? now : sentAt + AddJitter(IntervalMin);
        }

        _lastFailureAt = now;
        if (now < _dueAt)
        {
            return false;
        }

        var share = (now - _outageStartedAt) * OutageShare;
        _dueAt = now + AddJitter(TimeSpan.FromTicks(Math.Clamp(share.Ticks, IntervalMin.Ticks, IntervalMax.Ticks)));
        return true;
    }

    private static TimeSpan AddJitter(TimeSpan interval) => interval * (1 + (Random.Shared.NextDouble() * JitterShare));
}

namespace Quorate.Server.Services;

/// <summary>A request's deadline. It uses monotonic time, so wall clock changes do not affect it.</summary>
internal readonly struct Deadline
{
    private const int InternalReadRoundTrips = 4;
    private const int InternalReadSecondsMin = 2;
    private const int InternalReadSecondsMax = 10;

    private readonly TimeProvider _time;
    private readonly long _startedAt;
    private readonly TimeSpan _total;

    private Deadline(TimeProvider time, TimeSpan total)
    {
        _time = time;
        _startedAt = time.GetTimestamp();
        _total = total;
    }

    /// <summary>
    /// The remaining time, but never less than 1 ms, so that it is always a valid timeout. Even an overdue request can
    /// then be passed to the member, which decides the request's outcome.
    /// </summary>
    public TimeSpan Left
    {
        get
        {
            var left = _total - Elapsed;
            return left > TimeSpan.FromMilliseconds(1) ? left : TimeSpan.FromMilliseconds(1);
        }
    }

    /// <summary>The timestamp at which the request began.</summary>
    public long StartedAt => _startedAt;

    /// <summary>Whether the deadline has passed.</summary>
    public bool IsOver => Elapsed >= _total;

    /// <summary>Time since the request began.</summary>
    public TimeSpan Elapsed => _time.GetElapsedTime(_startedAt);

    /// <summary>Creates a deadline that is <paramref name="total"/> from now.</summary>
    public static Deadline After(TimeProvider time, TimeSpan total) => new(time, total);

    /// <summary>Creates a deadline that allows as much time as this one did, from now.</summary>
    public Deadline Restart() => new(_time, _total);

    /// <summary>
    /// The time limit for a linearizable read that the node makes for itself. At a follower the read takes two round
    /// trips and may wait for an earlier one, and a round trip is shorter than the election timeout.
    /// </summary>
    public static TimeSpan ForInternalRead(TimeSpan electionTimeout) =>
        TimeSpan.FromSeconds(Math.Clamp(
            InternalReadRoundTrips * electionTimeout.TotalSeconds, InternalReadSecondsMin, InternalReadSecondsMax));
}

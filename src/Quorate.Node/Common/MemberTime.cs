namespace Quorate.Node;

/// <summary>
/// The clock that expires leases, and the compaction pins and key reservations of transactions. It prefers real elapsed
/// time to counting ticks. After a process pause, the tick count lags until the missed ticks are replayed, so a
/// tick-based clock would give the entries applied meanwhile a time in the past.
/// </summary>
/// <param name="time">The clock; null for a member that is driven by ticks alone.</param>
/// <param name="ticks">The member's ticks.</param>
/// <param name="tickInterval">The length of a tick.</param>
internal sealed class MemberTime(TimeProvider? time, LoopClock ticks, TimeSpan tickInterval)
{
    private readonly long _startedAt = time?.GetTimestamp() ?? 0;

    /// <summary>Monotonic milliseconds since the member started.</summary>
    public long NowMs => (long)(time?.GetElapsedTime(_startedAt) ?? ticks.Now * tickInterval).TotalMilliseconds;

    /// <summary>The wall clock in Unix milliseconds, which may jump; 0 without a clock.</summary>
    public long WallMs => time?.GetUtcNow().ToUnixTimeMilliseconds() ?? 0;
}

namespace Quorate.Node;

/// <summary>
/// The clock for expiring leases, and the claims with which transactions block compaction or reserve keys. It uses real
/// elapsed time if available, because the tick count lags after a process pause. Until the missed ticks were replayed,
/// a tick-based clock would give newly applied entries a time in the past.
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

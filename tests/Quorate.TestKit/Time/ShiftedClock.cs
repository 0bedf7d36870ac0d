namespace Quorate.TestKit;

/// <summary>
/// The system's clock, with an offset that a test controls. Its timers are real, so a running node can use it. For
/// anything else, use <c>FakeTimeProvider</c>.
/// </summary>
public sealed class ShiftedClock(TimeSpan offset = default) : TimeProvider
{
    private long _offsetTicks = offset.Ticks;

    /// <summary>Moves the time of day. Timestamps and timers are not affected.</summary>
    public void Advance(TimeSpan by) => Interlocked.Add(ref _offsetTicks, by.Ticks);

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddTicks(Interlocked.Read(ref _offsetTicks));
}

namespace Quorate.Server.Tests.Nodes;

/// <summary>No lease or deadline on this clock expires until it is resumed. Only monotonic time is paused.</summary>
internal sealed class PausedClock : TimeProvider
{
    private long _resumedAt = long.MaxValue;

    public void Resume() => Volatile.Write(ref _resumedAt, base.GetTimestamp());

    public override long GetTimestamp() => Math.Max(0, base.GetTimestamp() - Volatile.Read(ref _resumedAt));
}

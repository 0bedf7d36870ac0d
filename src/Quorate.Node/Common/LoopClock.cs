namespace Quorate.Node;

/// <summary>Counts the ticks since a group started. Advanced by the node loop, read by any thread.</summary>
internal sealed class LoopClock
{
    private long _now;

    /// <summary>Ticks that have passed.</summary>
    public long Now => Volatile.Read(ref _now);

    public void Advance() => Volatile.Write(ref _now, _now + 1);

    /// <inheritdoc/>
    public override string ToString() => $"tick {Now}";
}

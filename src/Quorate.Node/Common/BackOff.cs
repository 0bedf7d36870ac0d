namespace Quorate.Node;

/// <summary>When to try again what has failed: after twice as long each time, up to a bound. In ticks.</summary>
internal sealed class BackOff(int firstTicks)
{
    private const int DoublingsMax = 5;
    private int _failures;
    private long _ticksLeft;

    /// <summary>Whether it may be tried.</summary>
    public bool IsOver => _ticksLeft == 0;

    /// <summary>How often it has failed in a row.</summary>
    public int Failures => _failures;

    /// <summary>A tick has passed.</summary>
    public void Tick() => _ticksLeft = Math.Max(0, _ticksLeft - 1);

    /// <summary>It has failed.</summary>
    public void Failed() => _ticksLeft = (long)firstTicks << Math.Min(_failures++, DoublingsMax);

    /// <summary>The cause of the failure may be gone: ends the wait.</summary>
    public void Skip() => _ticksLeft = 0;

    /// <summary>It was done.</summary>
    public void Succeeded() => (_failures, _ticksLeft) = (0, 0);
}

namespace Quorate.Node;

/// <summary>Capped exponential backoff, measured in ticks.</summary>
internal sealed class BackOff(int firstTicks, int doublingsMax = 5)
{
    private int _failures;
    private long _ticksLeft;

    /// <summary>Whether the next attempt is due.</summary>
    public bool IsOver => _ticksLeft == 0;

    /// <summary>The number of consecutive failures.</summary>
    public int Failures => _failures;

    public void Tick() => _ticksLeft = Math.Max(0, _ticksLeft - 1);

    /// <summary>Records a failure and starts the next delay.</summary>
    public void Failed() => _ticksLeft = (long)firstTicks << Math.Min(_failures++, doublingsMax);

    /// <summary>Ends the current delay early, for use when the cause of the failure may be gone.</summary>
    public void Skip() => _ticksLeft = 0;

    /// <summary>Resets the backoff.</summary>
    public void Succeeded()
    {
        _failures = 0;
        _ticksLeft = 0;
    }
}

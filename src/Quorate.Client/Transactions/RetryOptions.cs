namespace Quorate.Client;

/// <summary>How often a transaction is tried, and the back-off between the tries.</summary>
public sealed record RetryOptions
{
    /// <summary>How many tries there are at most, the first one included.</summary>
    public int Tries { get; init; } = 6;

    /// <summary>The pause after the first try; it doubles. Up to a quarter is taken off each at random.</summary>
    public TimeSpan FirstPause { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The longest pause.</summary>
    public TimeSpan PauseMax { get; init; } = TimeSpan.FromMilliseconds(2500);

    /// <summary>The pause after so many tries, before jitter.</summary>
    internal TimeSpan PauseAfter(int tries) =>
        TimeSpan.FromTicks((long)Math.Min(Math.ScaleB(FirstPause.Ticks, tries - 1), PauseMax.Ticks));
}

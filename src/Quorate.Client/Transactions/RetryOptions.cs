using System.ComponentModel;

namespace Quorate.Client;

/// <summary>Configures the number of attempts of a transaction and the backoff between them.</summary>
public sealed record RetryOptions
{
    /// <summary>Gets the maximum number of attempts, including the first.</summary>
    /// <value>The default is 6.</value>
    public int MaxAttempts { get => Tries; init => Tries = value; }

    /// <summary>Gets the same setting as <see cref="MaxAttempts"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int Tries { get; init; } = 6;

    /// <summary>
    /// Gets the delay after the first attempt. It doubles after each attempt, and random jitter shortens each delay by
    /// up to 25%.
    /// </summary>
    /// <value>The default is 100 milliseconds.</value>
    public TimeSpan InitialDelay { get => FirstPause; init => FirstPause = value; }

    /// <summary>Gets the same setting as <see cref="InitialDelay"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan FirstPause { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Gets the maximum delay between attempts.</summary>
    /// <value>The default is 2.5 seconds.</value>
    public TimeSpan MaxDelay { get => PauseMax; init => PauseMax = value; }

    /// <summary>Gets the same setting as <see cref="MaxDelay"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan PauseMax { get; init; } = TimeSpan.FromMilliseconds(2500);

    /// <summary>The backoff after a given number of attempts, before jitter.</summary>
    internal TimeSpan PauseAfter(int tries) =>
        TimeSpan.FromTicks((long)Math.Min(Math.ScaleB(FirstPause.Ticks, tries - 1), PauseMax.Ticks));
}

namespace Quorate.Cli.Terminal;

/// <summary>
/// Averages the rate of progress over the last few seconds, to smooth out bursts but still follow changes in speed.
/// </summary>
internal sealed class ProgressRate
{
    private const int SamplesMax = 10;
    private static readonly TimeSpan Apart = TimeSpan.FromMilliseconds(500);

    // An estimate beyond this is not worth showing.
    private static readonly TimeSpan Longest = TimeSpan.FromDays(30);
    private readonly List<(long Done, TimeSpan At)> _samples = [];

    /// <summary>Units per second; null until it is known, and while the work does not advance.</summary>
    public double? PerSecond => _samples is [var first, .., var last] && last.Done > first.Done
        ? (last.Done - first.Done) / (last.At - first.At).TotalSeconds
        : null;

    /// <summary>Records how much was done by a point in time.</summary>
    public void Observe(long done, TimeSpan at)
    {
        if (_samples.Count == 0 || at - _samples[^1].At >= Apart)
        {
            _samples.Add((done, at));
            _samples.RemoveRange(0, Math.Max(0, _samples.Count - SamplesMax));
        }
    }

    /// <summary>Estimates the time that the remaining work takes at the current rate; null if it is unknown.</summary>
    public TimeSpan? TimeFor(long rest) =>
        rest / PerSecond is { } seconds && seconds <= Longest.TotalSeconds ? TimeSpan.FromSeconds(seconds) : null;
}

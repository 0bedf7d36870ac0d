namespace Quorate.Checks;

/// <summary>What one operation of a <see cref="ScaleRun"/> cost. A p99 is NaN if no member could serve.</summary>
internal sealed record StepResult(string Name, double Seconds, long PeakBytes, double PutP99Ms, double GetP99Ms)
{
    public int FailedRequests { get; init; }

    public long Elections { get; init; }

    /// <summary>The longest time for which the operation's command printed nothing.</summary>
    public TimeSpan Silence { get; init; }

    /// <summary>Combines repetitions of one operation: the median of each time, and the worst of the rest.</summary>
    public static StepResult MedianOf(List<StepResult> runs) => new(
        runs[0].Name, runs.Median(static run => run.Seconds), runs.Max(static run => run.PeakBytes),
        runs.Median(static run => run.PutP99Ms), runs.Median(static run => run.GetP99Ms))
    {
        FailedRequests = runs.Sum(static run => run.FailedRequests),
        Elections = runs.Sum(static run => run.Elections),
        Silence = runs.Max(static run => run.Silence),
    };
}

/// <summary>One operation on the smaller and the larger store, with the ratios of its figures.</summary>
internal sealed record StepGrowth(StepResult Small, StepResult Large)
{
    public string Name => Small.Name;

    public double Time => Large.Seconds / Small.Seconds;

    public double Memory => (double)Large.PeakBytes / Small.PeakBytes;

    public double PutP99 => Large.PutP99Ms / Small.PutP99Ms;

    public double GetP99 => Large.GetP99Ms / Small.GetP99Ms;
}

namespace Quorate.Checks;

/// <summary>What a run of <see cref="Ordinary"/> cost. It must be no more than on an earlier release.</summary>
/// <param name="Rejected">The requests that a member rejected at least once.</param>
/// <param name="WrittenBytes">What all members wrote to files; null if the run did not finish its work.</param>
internal sealed record RunCost(int Rejected, long? WrittenBytes)
{
    // Timing decides how many versions a compaction discards before a checkpoint saves them, and what is still unsaved
    // at the end. Repeated runs differ by about 2%.
    private const int WrittenMarginPercent = 10;

    /// <summary>Describes each way in which this run was worse. Rejections have no margin.</summary>
    public IEnumerable<string> FindRegressions(RunCost earlier)
    {
        // A run that was cut short, as by a member's death, has had less work to reject or write.
        if (earlier.WrittenBytes is not { } before)
        {
            yield break;
        }

        if (Rejected > earlier.Rejected)
        {
            yield return $"{Rejected} requests were rejected instead of {earlier.Rejected}.";
        }

        if (WrittenBytes is { } bytes && bytes > before / 100 * (100 + WrittenMarginPercent))
        {
            yield return $"{bytes >> 20} MiB were written instead of {before >> 20}, "
                + $"which is over {WrittenMarginPercent}% more.";
        }
    }
}

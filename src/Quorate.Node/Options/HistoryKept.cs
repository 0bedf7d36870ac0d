namespace Quorate.Node;

/// <summary>How much history is retained before the leader compacts it automatically.</summary>
/// <param name="Period">The retention period; null to retain a number of revisions instead.</param>
/// <param name="Revisions">The number of revisions to retain if there is no period; 0 retains all.</param>
public sealed record HistoryKept(TimeSpan? Period, long Revisions = 0)
{
    /// <summary>Disables automatic compaction.</summary>
    public static readonly HistoryKept All = new(Period: null);

    /// <summary>Whether automatic compaction is disabled.</summary>
    public bool IsAll => Period is null && Revisions == 0;
}

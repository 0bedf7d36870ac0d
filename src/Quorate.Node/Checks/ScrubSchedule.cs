namespace Quorate.Node;

/// <summary>Divides time into periods of the scrub interval. One scrub runs in each period.</summary>
/// <remarks>
/// The periods follow the wall clock, so a restart does not postpone a scrub. All members of a cluster also start at
/// the same time, and so at the same compact revision, which makes their hashes comparable. The cluster id shifts the
/// periods, so that clusters on shared storage start at different times.
/// </remarks>
/// <param name="options">The settings of the member.</param>
/// <param name="time">The member's clock.</param>
/// <param name="clusterId">The id of the member's cluster.</param>
internal sealed class ScrubSchedule(MemberOptions options, MemberTime time, UInt128 clusterId)
{
    // The wall clock may jump, so it is read again after this time.
    private const long WaitMsMax = 60_000;

    private readonly long _periodMs = Math.Max(1, (long)options.ScrubInterval.TotalMilliseconds);

    /// <summary>The number of the current period.</summary>
    public long Period => ShiftedNowMs / _periodMs;

    /// <summary>The wall clock in Unix seconds; 0 if the member has none.</summary>
    public long UnixSeconds => time.WallMs / 1000;

    /// <summary>How long to wait before asking again whether a scrub is due.</summary>
    public int TicksToWait =>
        options.Ticks(TimeSpan.FromMilliseconds(Math.Min(_periodMs - (ShiftedNowMs % _periodMs), WaitMsMax)));

    private long ShiftMs => (long)(clusterId % (ulong)_periodMs);

    private long ShiftedNowMs
    {
        get
        {
            var wallMs = time.WallMs;
            var nowMs = wallMs > 0 ? wallMs : time.NowMs;
            return nowMs + ShiftMs;
        }
    }

    /// <summary>The period that contains a Unix time.</summary>
    public long PeriodOf(long unixSeconds) => ((unixSeconds * 1000) + ShiftMs) / _periodMs;

    /// <summary>Whether a scrub is due, given the period in which the last one ended, if any.</summary>
    public bool IsDueAfter(long? period) => options.ScrubInterval <= options.ScrubRest || Period != period;
}

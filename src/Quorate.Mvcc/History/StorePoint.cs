namespace Quorate.Mvcc;

/// <summary>A point in history, with at most one field set. The default value is the current revision.</summary>
internal readonly record struct StorePoint(long? Revision, long? UnixMs, long? AgoMs)
{
    // Clocks that differ by no more than this count as equal.
    private const long ToleranceMs = 1000;

    public bool IsValid => !(Revision <= 0 || UnixMs < 0 || AgoMs < 0);

    public static StorePoint AtRevision(long revision) => new(revision, null, null);

    public static StorePoint AtTime(long unixMs) => new(null, unixMs, null);

    public static StorePoint Ago(long ms) => new(null, null, ms);

    /// <summary>Whether the clock was set back. Until it catches up, new revisions repeat the last timestamp.</summary>
    public static bool IsClockBehind(StoreRoot root, long nowMs) => root.LastStampMs > nowMs + ToleranceMs;

    /// <summary>The absolute time of this point, if it is given as a time or an age.</summary>
    public long? TimeAt(long nowMs) => AgoMs > 0 ? Math.Max(0, nowMs - AgoMs.Value) : UnixMs;

    /// <summary>
    /// Converts this point to a revision at which the given keys can be read. Returns the error, or null on success.
    /// </summary>
    public HistoryFault? Resolve(ReadView view, KeySpan keys, long nowMs, out long revision)
    {
        var oldest = Math.Max(1, view.History.FloorOf(keys.Key.Span, keys.RangeEnd.Span));
        var time = TimeAt(nowMs);

        // A time that the history no longer covers becomes revision 0, which is rejected below as too old.
        revision = time is null
            ? Revision ?? view.Revision.Value
            : view.History.RevisionAt(time.Value, keys.Key.Span, keys.RangeEnd.Span) ?? 0;
        if (revision > view.Revision.Value)
        {
            return new(HistoryError.Future, revision);
        }

        if (time > Math.Max(nowMs, view.Root.LastStampMs) + ToleranceMs)
        {
            return new(HistoryError.FutureTime) { NowMs = nowMs };
        }

        // After the clock was set back, an age would be measured on a different clock than the stored timestamps.
        if (AgoMs > 0 && IsClockBehind(view.Root, nowMs))
        {
            return new(HistoryError.ClockBehind) { NowMs = nowMs };
        }

        if (revision < oldest)
        {
            return new(time is null ? HistoryError.NotKept : HistoryError.TimeNotKept, revision) { Oldest = oldest };
        }

        return null;
    }
}

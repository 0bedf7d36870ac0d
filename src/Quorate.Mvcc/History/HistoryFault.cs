namespace Quorate.Mvcc;

/// <summary>Why history cannot be read, or why a revert, undo, copy or move cannot be planned.</summary>
internal enum HistoryError
{
    Future,
    FutureTime,

    /// <summary>An age cannot be resolved, because the clock is behind the newest revision's timestamp.</summary>
    ClockBehind,
    NotKept,

    /// <summary>
    /// The requested time is before the retained history, or falls among revisions that have no timestamp.
    /// </summary>
    TimeNotKept,

    /// <summary>
    /// A revision cannot be undone, because compaction may have removed some of its changes. If <c>HistoryFault.Key</c>
    /// is set, it is a prefix under which all changes are still available.
    /// </summary>
    NotAllKept,

    /// <summary>A revision cannot be undone, because it changed keys that the caller may not read.</summary>
    HiddenKeys,
    InvalidCursor,
    InvalidPreview,
    ChangedSincePreview,

    /// <summary>A revision cannot be undone, because one of its keys has been changed again since.</summary>
    Overwritten,
    NoSource,
    DestinationExists,
    TooLarge,
}

/// <summary>An error, with the revision and key that caused it. It names only keys that the caller may read.</summary>
internal sealed record HistoryFault(HistoryError Error, long Revision = 0, byte[]? Key = null)
{
    /// <summary>The oldest revision at which the requested keys can be read.</summary>
    public long Oldest { get; init; }

    /// <summary>The cluster's time, if the error is about it.</summary>
    public long NowMs { get; init; }
}

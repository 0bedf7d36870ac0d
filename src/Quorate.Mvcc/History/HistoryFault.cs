namespace Quorate.Mvcc;

/// <summary>Why history cannot be read, or an edit cannot be planned.</summary>
internal enum HistoryError
{
    Future,
    NotKept,

    /// <summary>The time is before the kept history, or among revisions without a stamp.</summary>
    TimeNotKept,

    /// <summary>Some changes of the revision to undo may be gone. The key is a prefix that is complete.</summary>
    NotAllKept,

    /// <summary>The revision to undo has changed keys that the caller may not read.</summary>
    HiddenKeys,
    InvalidCursor,
    InvalidPreview,
    ChangedSincePreview,

    /// <summary>A key no longer has the state that the revision to undo has left.</summary>
    Overwritten,
    NoSource,
    DestinationExists,
    TooLarge,
}

/// <summary>An error, with the revision and the key that it concerns. The caller may read that key.</summary>
internal sealed record HistoryFault(HistoryError Error, long Revision = 0, byte[]? Key = null)
{
    /// <summary>The oldest revision at which the requested keys can be read.</summary>
    public long Oldest { get; init; }
}

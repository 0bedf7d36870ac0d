namespace Quorate.Mvcc;

/// <summary>Why a range could not be read.</summary>
public enum ReadError : byte
{
    /// <summary>The read succeeded.</summary>
    None = 0,

    /// <summary>The revision lies below the compact revision.</summary>
    Compacted = 1,

    /// <summary>The requested revision does not exist yet.</summary>
    FutureRevision = 2,

    /// <summary>The pagination cursor does not come from an earlier page of this query at this revision.</summary>
    UnknownCursor = 3,
}

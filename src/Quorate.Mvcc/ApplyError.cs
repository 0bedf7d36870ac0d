namespace Quorate.Mvcc;

/// <summary>Why a committed command changed nothing. The same on every node.</summary>
public enum ApplyError : byte
{
    /// <summary>It was done.</summary>
    None = 0,

    /// <summary>The revision asked for is compacted already.</summary>
    Compacted = 1,

    /// <summary>The revision asked for is not there yet.</summary>
    FutureRevision = 2,

    /// <summary>The lease does not exist.</summary>
    LeaseNotFound = 3,

    /// <summary>A put that keeps the value or the lease found no key.</summary>
    KeyNotFound = 4,

    /// <summary>The command's bytes break the format.</summary>
    Malformed = 5,

    /// <summary>The table of members is full.</summary>
    TooManyMembers = 6,

    /// <summary>An alarm says that the state is too large for another put.</summary>
    NoSpace = 7,

    /// <summary>There is a lease of that id already.</summary>
    LeaseExists = 8,

    /// <summary>Something that a transaction has read has changed since.</summary>
    Conflict = 9,

    /// <summary>The revision that a transaction has read is compacted: nobody can say what has changed.</summary>
    BaseCompacted = 10,

    /// <summary>A condition of a commit does not hold.</summary>
    ConditionFailed = 11,

    /// <summary>A key that is adjusted holds other than 8 bytes.</summary>
    NotACounter = 12,

    /// <summary>The request id belongs to another command.</summary>
    RequestIdReused = 13,

    /// <summary>Another transaction has reserved a key; the same command may be done a little later.</summary>
    Reserved = 14,

    /// <summary>A transaction has pinned a revision that the compaction would give up.</summary>
    Pinned = 15,

    /// <summary>There are as many pins, or reservations, as there may be.</summary>
    TooManyClaims = 16,

    /// <summary>An earlier try of the commit may have been applied, and its request id forgotten.</summary>
    RequestIdForgotten = 17,

    /// <summary>An alarm says that the states of members differ.</summary>
    Corrupt = 25,
}

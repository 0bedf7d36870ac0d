namespace Quorate.Client;

/// <summary>Specifies what made a change.</summary>
public enum ChangeAuthorKind
{
    /// <summary>The author was not recorded, for example because an older version wrote the revision.</summary>
    Unknown,

    /// <summary>An authenticated user.</summary>
    User,

    /// <summary>A client without a user, which is identified by its address.</summary>
    Address,

    /// <summary>The expiry of a lease.</summary>
    Lease,

    /// <summary>The server, or the application that embeds it.</summary>
    System,
}

namespace Quorate.TestKit;

/// <summary>The outcome of a write, as the client sees it.</summary>
public enum Outcome
{
    /// <summary>The write succeeded and must never be lost.</summary>
    Acknowledged,

    /// <summary>The request definitely had no effect.</summary>
    Refused,

    /// <summary>The write may have been applied, or may still be.</summary>
    Unknown,
}

namespace Quorate.Client.Admin;

/// <summary>The order of the rows in a <see cref="TopReport"/>.</summary>
public enum TopOrder
{
    /// <summary>The most requests first.</summary>
    Requests,

    /// <summary>The most bytes first.</summary>
    Bytes,

    /// <summary>The most time first.</summary>
    Time,
}

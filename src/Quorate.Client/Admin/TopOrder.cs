namespace Quorate.Client.Admin;

/// <summary>The order of the rows in a <see cref="TopReport"/>.</summary>
public enum TopOrder
{
    /// <summary>Sorts by number of requests, highest first.</summary>
    Requests,

    /// <summary>Sorts by bytes transferred, highest first.</summary>
    Bytes,

    /// <summary>Sorts by total request latency, highest first.</summary>
    Time,
}

namespace Quorate.Client.Admin;

/// <summary>The request statistics of one of the busiest users, client addresses or key prefixes.</summary>
public sealed class TopRow
{
    /// <summary>The user, address or prefix. It may contain control characters.</summary>
    public string Name { get => field ?? ""; init; }

    /// <summary>The number of requests, including those that failed.</summary>
    public long Requests { get; init; }

    /// <summary>The size of the requests and responses.</summary>
    public long Bytes { get; init; }

    /// <summary>The sum of the requests' latencies.</summary>
    public double Seconds { get; init; }

    /// <summary>The number of requests that exceeded the limit of a policy.</summary>
    public long Rejected { get; init; }
}

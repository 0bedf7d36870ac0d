namespace Quorate.Server.Services;

/// <summary>The total cost of a group of requests.</summary>
/// <param name="Requests">The number of requests, including those that failed.</param>
/// <param name="Bytes">The size of the requests and responses.</param>
/// <param name="Time">The sum of their latencies.</param>
/// <param name="Rejected">How many exceeded the limit of a policy.</param>
internal readonly record struct Cost(long Requests = 0, long Bytes = 0, TimeSpan Time = default, long Rejected = 0)
{
    /// <summary>
    /// The cost as one positive number, in which a request, a kilobyte and a millisecond weigh the same.
    /// </summary>
    public long Weight => Math.Max(1, (Requests * 1000) + Bytes + (Time.Ticks / TimeSpan.TicksPerMicrosecond));

    public static Cost operator +(in Cost a, in Cost b) =>
        new(a.Requests + b.Requests, a.Bytes + b.Bytes, a.Time + b.Time, a.Rejected + b.Rejected);

    public Cost Scale(double share) => new(
        (long)Math.Round(Requests * share), (long)Math.Round(Bytes * share), Time * share,
        (long)Math.Round(Rejected * share));
}

/// <summary>How request costs are grouped: by user, client address or key prefix.</summary>
internal enum LoadGroup
{
    Users,
    Addresses,
    Prefixes,
}

/// <summary>
/// The cost of some requests of one user, address or key prefix. Several instances may have the same group and name;
/// add them up to get the total.
/// </summary>
internal readonly record struct LoadRow(LoadGroup Group, string Name, Cost Load);

namespace Quorate.Server.Services;

/// <summary>The body of a request to stop a node.</summary>
/// <param name="ClusterId">The cluster that the node must belong to; null for any.</param>
/// <param name="MemberId">The member id that the node must have; null for any.</param>
/// <param name="OnBehalf">The original requester, for the log; null if that is the caller.</param>
internal sealed record StopOrder(string? ClusterId, string? MemberId, string? OnBehalf)
{
    /// <summary>
    /// The request with which the coordinator of a cluster shutdown stops itself, after stopping the other nodes.
    /// </summary>
    public static StopOrder OfAll { get; } = new(ClusterId: null, MemberId: null, "a cluster shutdown");

    /// <summary>Describes the requester, for the log.</summary>
    public string Describe(Caller caller) => OnBehalf is null ? $"{caller}" : $"{caller}, for {OnBehalf}";
}

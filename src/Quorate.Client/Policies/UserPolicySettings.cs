namespace Quorate.Client;

/// <summary>The limits of a user. Each member enforces them separately.</summary>
/// <remarks>
/// In a request, null leaves a limit unchanged and zero removes it. In a response, null means that the limit is not
/// set.
/// </remarks>
public sealed record UserPolicySettings
{
    /// <summary>Gets the limit on the request rate.</summary>
    public long? MaxRequestsPerSecond { get; init; }

    /// <summary>Gets the limit on open watchers.</summary>
    public long? MaxWatchers { get; init; }

    /// <summary>Gets the limit on leases.</summary>
    public long? MaxLeases { get; init; }
}

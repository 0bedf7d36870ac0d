namespace Quorate.Client;

/// <summary>The limits of a user. Each member enforces them separately.</summary>
/// <remarks>In a change, null keeps a setting and zero clears it. In a response, null means not set.</remarks>
public sealed record UserPolicySettings
{
    /// <summary>Gets the limit on the request rate.</summary>
    public long? MaxRequestsPerSecond { get; init; }

    /// <summary>Gets the limit on open watchers.</summary>
    public long? MaxWatchers { get; init; }

    /// <summary>Gets the limit on leases.</summary>
    public long? MaxLeases { get; init; }
}

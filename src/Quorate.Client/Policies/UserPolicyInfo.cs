namespace Quorate.Client;

/// <summary>A user's policy and usage.</summary>
/// <param name="User">The user's name, or the address of clients without a user name.</param>
/// <param name="Settings">The user's limits.</param>
/// <param name="UsedWatchers">The user's watchers on the responding member.</param>
/// <param name="UsedLeases">The user's leases, as the responding member counts them.</param>
public sealed record UserPolicyInfo(string User, UserPolicySettings Settings, long UsedWatchers, long UsedLeases);

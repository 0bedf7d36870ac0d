using System.Collections.Immutable;

namespace Quorate.Simulator;

/// <summary>The auth settings and values that <see cref="AuthChecker"/> expects at one log index.</summary>
/// <param name="IsEnabled">Whether authentication is enabled.</param>
/// <param name="ChangedAt">The log index of the last change to the enabled flag, a user or a role.</param>
/// <param name="Users">Each user's password revision and permitted key prefixes. Root has the empty prefix.</param>
/// <param name="Values">The expected value of each key.</param>
internal sealed record AuthState(
    bool IsEnabled, ulong ChangedAt, Dictionary<string, (ulong Password, string[] Prefixes)> Users,
    ImmutableDictionary<string, string> Values)
{
    public static AuthState Empty { get; } = new(IsEnabled: false, ChangedAt: 0, [], []);

    /// <summary>Whether a client may read and write all keys that start with a prefix.</summary>
    public bool Allows(Login login, string prefix) => !IsEnabled
        || (Users.TryGetValue(login.User ?? "", out var user)
            && (login.Token is null || login.Password == user.Password)
            && user.Prefixes.Any(granted => prefix.StartsWith(granted, StringComparison.Ordinal)));
}

/// <summary>The credentials that a simulated client sends with its requests.</summary>
/// <param name="User">The user name; null if the client is anonymous.</param>
/// <param name="Token">The auth token; null if the client uses a certificate.</param>
/// <param name="Password">The revision of the password that the token was issued for.</param>
internal sealed record Login(string? User, string? Token = null, ulong Password = 0);

namespace Quorate.Client;

/// <summary>Identifies the client to a cluster that has authentication enabled.</summary>
/// <remarks>The password or token cannot be read back, and <see cref="ToString"/> does not show it.</remarks>
public sealed class ClientCredentials
{
    private ClientCredentials(string? user, string secret) => (User, Secret) = (user, secret);

    /// <summary>Gets the user name, or <see langword="null"/> for a token or a callback.</summary>
    public string? User { get; }

    /// <summary>The password if there is a user name, and otherwise the token.</summary>
    internal string Secret { get; }

    /// <summary>The callback that returns the current credentials; null for a fixed password or token.</summary>
    internal Func<CancellationToken, ValueTask<ClientCredentials>>? Callback { get; private init; }

    /// <summary>
    /// Creates credentials with which the client logs in on first use, and again whenever its token is rejected.
    /// </summary>
    /// <param name="user">The user name.</param>
    /// <param name="password">The user's password.</param>
    /// <exception cref="ArgumentException">The user name is empty.</exception>
    public static ClientCredentials FromPassword(string user, string password)
    {
        ArgumentException.ThrowIfNullOrEmpty(user);
        ArgumentNullException.ThrowIfNull(password);
        return new ClientCredentials(user, password);
    }

    /// <summary>Creates credentials from an existing token, such as a JWT. The client cannot renew it.</summary>
    /// <param name="token">The token. Surrounding white space is ignored.</param>
    /// <exception cref="ArgumentException">The token is empty or contains invalid characters.</exception>
    public static ClientCredentials FromToken(string token)
    {
        ArgumentNullException.ThrowIfNull(token);
        var trimmed = token.Trim();
        return trimmed.Length > 0 && !trimmed.AsSpan().ContainsAnyExceptInRange('!', '~')
            ? new ClientCredentials(user: null, trimmed)
            : throw new ArgumentException("a token must be one word of printable ASCII characters");
    }

    /// <summary>Creates credentials that can be rotated while the client is running.</summary>
    /// <param name="callback">
    /// Returns the current password or token credentials. The client calls it on first use and whenever its token is
    /// rejected, possibly concurrently. Its cancellation token is canceled after the call timeout. If it throws, the
    /// client calls it again: calls fail with <see cref="QuorateErrorReason.Unauthenticated"/> after a few seconds,
    /// while established watches keep retrying, and so do leases and locks until their TTL expires.
    /// </param>
    /// <returns>The credentials.</returns>
    public static ClientCredentials FromCallback(Func<CancellationToken, ValueTask<ClientCredentials>> callback)
    {
        ArgumentNullException.ThrowIfNull(callback);
        return new ClientCredentials(user: null, secret: "") { Callback = callback };
    }

    /// <summary>Describes the credentials without the password or token.</summary>
    public override string ToString() => Callback is not null ? "callback" : User is null ? "token" : $"user {User}";
}

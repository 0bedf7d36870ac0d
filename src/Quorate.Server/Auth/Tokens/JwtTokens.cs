using System.Collections.Concurrent;

namespace Quorate.Server;

/// <summary>Issues JWTs, and caches the claims of those whose signature has been verified.</summary>
internal sealed class JwtTokens(JwtKeys keys, TimeSpan ttl, TimeProvider time)
{
    private const int CachedMax = 20_000;

    // Enough for the longest user name and the signature of an RSA key of 16,384 bits.
    private const int TokenLengthMax = 8192;

    private readonly JwtCodec _codec = new(keys);
    private readonly ConcurrentDictionary<string, JwtClaims> _verified = new(StringComparer.Ordinal);
    private int _added;

    /// <summary>Whether this member has a private key.</summary>
    public bool CanIssue => keys.CanSign;

    /// <summary>Signs a token on the thread pool.</summary>
    public Task<string> IssueAsync(string user, ulong revision) => Task.Run(
        () => _codec.Sign(user, revision, time.GetUtcNow().ToUnixTimeSeconds() + (long)Math.Ceiling(ttl.TotalSeconds)));

    /// <summary>The claims of a token that has been verified before, or null.</summary>
    public JwtClaims? Find(string token) => _verified.GetValueOrDefault(token);

    /// <summary>Verifies a token on the thread pool; null if it is invalid.</summary>
    public async Task<JwtClaims?> VerifyAsync(string token)
    {
        if (token.Length > TokenLengthMax || token.AsSpan().Count('.') != 2
            || await Task.Run(() => _codec.VerifyAsync(token)) is not { } claims)
        {
            return null;
        }

        if (Interlocked.Increment(ref _added) % CachedMax == 0)
        {
            _verified.Clear();
        }

        return _verified[token] = claims;
    }

    /// <summary>Whether the current time is between the token's "not before" time and its expiry.</summary>
    public bool IsCurrent(JwtClaims claims) =>
        time.GetUtcNow().ToUnixTimeSeconds() is var now && now >= claims.NotBefore && now < claims.Expires;
}

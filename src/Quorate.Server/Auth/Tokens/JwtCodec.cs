using System.Text.Json.Nodes;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Quorate.Server;

/// <summary>The claims of a JWT. Times are Unix seconds.</summary>
/// <param name="User">The claim <c>username</c>.</param>
/// <param name="Revision">The auth revision at which the token was issued.</param>
/// <param name="Expires">The claim <c>exp</c>. As in etcd, a token without it does not expire.</param>
/// <param name="NotBefore">The claim <c>nbf</c>, which only other issuers set.</param>
internal sealed record JwtClaims(string User, ulong Revision, double Expires, double NotBefore)
{
    /// <summary>
    /// The member's auth revision after it last caught up with the leader to check this token. If the token's revision
    /// is higher still, this value keeps the member from catching up again on every use of the token.
    /// </summary>
    public ulong CaughtUpAt { get; set; }

    /// <summary>
    /// Whether the member must catch up with the leader before it checks this token. True if the token's auth revision
    /// is newer than the member's <c>revision</c>, unless an earlier catch-up already ended at <c>revision</c>.
    /// </summary>
    public bool IsAheadOf(ulong revision) => Revision > revision && CaughtUpAt != revision;
}

/// <summary>Signs and verifies JWTs with etcd's claims. Both operations are too slow to run on an I/O thread.</summary>
internal sealed class JwtCodec(JwtKeys keys)
{
    private readonly JsonWebTokenHandler _handler = new();

    // Expiry is not validated here, because the caller checks it on every use of a token.
    private readonly TokenValidationParameters _validation = new()
    {
        IssuerSigningKey = keys.Key,
        ValidAlgorithms = [keys.Method],
        RequireSignedTokens = true,
        ValidateIssuer = false,
        ValidateAudience = false,
        ValidateLifetime = false,
    };

    /// <summary>Creates a token.</summary>
    public string Sign(string user, ulong revision, long expires) => _handler.CreateToken(
        new JsonObject { ["exp"] = expires, ["revision"] = revision, ["username"] = user }.ToJsonString(),
        new SigningCredentials(keys.Key, keys.Method));

    /// <summary>The claims of a token, or null if its format, algorithm or signature is wrong.</summary>
    public async Task<JwtClaims?> VerifyAsync(string token)
    {
        var result = await _handler.ValidateTokenAsync(token, _validation);
        return result is { IsValid: true, SecurityToken: JsonWebToken jwt }
            && jwt.TryGetPayloadValue<object>("username", out var name) && name is string { Length: > 0 } user
            && NumberOf(jwt, "revision", double.NaN) is >= 0 and var revision
            ? new JwtClaims(
                user, ulong.CreateSaturating(revision), NumberOf(jwt, "exp", double.PositiveInfinity),
                NumberOf(jwt, "nbf", 0))
            : null;
    }

    // Reads a numeric claim. A non-numeric one yields NaN, which fails every comparison and so invalidates the token.
    private static double NumberOf(JsonWebToken jwt, string claim, double ifMissing) =>
        !jwt.TryGetPayloadValue<object>(claim, out var value) ? ifMissing
        : value is int or long or uint or ulong or double or decimal or float ? ((IConvertible)value).ToDouble(null)
        : double.NaN;
}

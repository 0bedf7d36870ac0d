using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Quorate.Mvcc;

namespace Quorate.Server;

/// <summary>
/// Checks simple tokens against the replicated table, and tracks when each was last used at this member. A token is 16
/// random letters, a dot, and the log index of the entry that issued it.
/// </summary>
/// <remarks>
/// The TTL counts from a token's last use at this member or its last use recorded in the table, whichever is later.
/// </remarks>
internal sealed class SimpleTokenTracker(TimeSpan ttl, TimeProvider time)
{
    private const string Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    private const int SecretLength = 16;

    // The last use of each token. This stays bounded: only tokens from the replicated table are added, that table has a
    // limit, and CollectRenewals removes the stale ones.
    private readonly ConcurrentDictionary<string, Use> _uses = new(StringComparer.Ordinal);

    /// <summary>Creates the random part of a token.</summary>
    public static string NewSecret() => RandomNumberGenerator.GetString(Letters, SecretLength);

    /// <summary>Hashes a token's random part. The replicated token table is keyed by this hash.</summary>
    public static TokenHash HashOf(string secret) => TokenHash.Read(SHA256.HashData(Encoding.UTF8.GetBytes(secret)));

    /// <summary>Builds a token from its random part and the log index of the entry that issued it.</summary>
    public static string Format(string secret, ulong index) =>
        string.Create(CultureInfo.InvariantCulture, $"{secret}.{index}");

    /// <summary>Parses the log index at the end of a token. Returns null if the token is malformed.</summary>
    public static ulong? IndexOf(string token) =>
        token.Length > SecretLength + 1 && token[SecretLength] == '.' && token[SecretLength + 1] != '0'
        && char.IsAsciiDigit(token[^1])
        && ulong.TryParse(token.AsSpan(SecretLength + 1), NumberStyles.None, provider: null, out var index)
            ? index
            : null;

    /// <summary>Returns the token's user and restarts the token's TTL. Returns null if the token is invalid.</summary>
    public string? Touch(string token, AuthTable table)
    {
        var now = time.GetTimestamp();
        if (!_uses.TryGetValue(token, out var use) || !IsActive(use, now))
        {
            if (Find(token, table) is not { } issued || AgeOf(issued) > ttl.TotalSeconds)
            {
                return null;
            }

            use = _uses.GetOrAdd(token, new Use(issued.Hash) { LastAt = now });
        }

        use.LastAt = now;
        return table.Tokens.Find(use.Hash)?.User;
    }

    /// <summary>
    /// Whether the replicated token table has this token, with a last-use time that is older than the TTL.
    /// </summary>
    public bool HasExpired(string token, AuthTable table) =>
        Find(token, table) is { } issued && AgeOf(issued) > ttl.TotalSeconds;

    /// <summary>
    /// Keeps the caller's token from expiring until the result is disposed. Returns null if the caller has no valid
    /// token.
    /// </summary>
    public IDisposable? Hold(Caller caller) =>
        caller.Credentials.Token is { } token && _uses.TryGetValue(token, out var use)
        && IsActive(use, time.GetTimestamp())
            ? new Holder(use, time)
            : null;

    /// <summary>
    /// Returns the tokens whose replicated last-use time should be updated: that time is at least a third of the TTL
    /// old, and the token has since been used at this member. Also stops tracking expired and revoked tokens.
    /// </summary>
    /// <param name="table">Returns the current table.</param>
    public List<TokenUse> CollectRenewals(Func<AuthTable> table)
    {
        var due = new List<TokenUse>();
        foreach (var (token, use) in _uses)
        {
            if (!IsActive(use, time.GetTimestamp()) || table().Tokens.Find(use.Hash) is not { } issued)
            {
                _uses.TryRemove(token, out _);
                continue;
            }

            var idle = use.IsHeld ? TimeSpan.Zero : time.GetElapsedTime(use.LastAt);
            var usedAt = (time.GetUtcNow() - idle).ToUnixTimeSeconds();
            if (usedAt > issued.IssuedAt && AgeOf(issued) >= ttl.TotalSeconds / 3)
            {
                due.Add(new TokenUse(use.Hash, usedAt));
            }
        }

        return due;
    }

    private static SimpleToken? Find(string token, AuthTable table) =>
        IndexOf(token) is { } index && table.Tokens.Find(HashOf(token[..SecretLength])) is { } issued
        && issued.Index == index
            ? issued
            : null;

    private bool IsActive(Use use, long now) => use.IsHeld || time.GetElapsedTime(use.LastAt, now) <= ttl;

    // The token's age. It uses whole seconds to match the replicated token table, which rounds times down.
    private long AgeOf(SimpleToken token) => time.GetUtcNow().ToUnixTimeSeconds() - token.IssuedAt;

    private sealed class Use(TokenHash hash)
    {
        private int _holders;

        public TokenHash Hash => hash;

        public bool IsHeld => Volatile.Read(ref _holders) > 0;

        public long LastAt { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public void AddHolders(int count) => Interlocked.Add(ref _holders, count);
    }

    private sealed class Holder : IDisposable
    {
        private readonly Use _use;
        private readonly TimeProvider _time;

        public Holder(Use use, TimeProvider time)
        {
            (_use, _time) = (use, time);
            use.AddHolders(1);
        }

        public void Dispose()
        {
            _use.LastAt = _time.GetTimestamp();
            _use.AddHolders(-1);
        }
    }
}

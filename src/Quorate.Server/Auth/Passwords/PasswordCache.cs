using System.Net;
using System.Security.Cryptography;
using System.Text;

namespace Quorate.Server;

/// <summary>
/// Caches the passwords that bcrypt has verified. Thread-safe. After a wrong password, that user and source address
/// bypass the cache for a while. Otherwise an attacker could test guesses without waiting for bcrypt, because any guess
/// that is not accepted immediately would be wrong.
/// </summary>
internal sealed class PasswordCache(TimeProvider time)
{
    /// <summary>
    /// If wrong passwords for a user recently came from this many source addresses, all logins of that user bypass the
    /// cache.
    /// </summary>
    public const int SourcesMax = 16;

    private const int CachedMax = 10_000;

    private static readonly TimeSpan Penalty = TimeSpan.FromSeconds(2);

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Entry> _users = new(StringComparer.Ordinal);

    /// <summary>Whether a password can be accepted from the cache, without queuing for a bcrypt check.</summary>
    public bool Accepts(IPAddress? address, string user, string password, ReadOnlySpan<byte> hash)
    {
        var (source, digest, now) = (HashingThreads.SourceOf(address), DigestOf(hash, password), time.GetTimestamp());
        lock (_gate)
        {
            if (Find(user, hash) is not { } entry)
            {
                return false;
            }

            while (entry.Misses.TryPeek(out var oldest) && time.GetElapsedTime(oldest.At, now) >= Penalty)
            {
                entry.Misses.Dequeue();
            }

            if (entry.Misses.Count == SourcesMax || entry.Misses.Any(miss => miss.Source.Equals(source)))
            {
                return false;
            }

            if (entry.Digest != digest)
            {
                entry.Misses.Enqueue((source, now));
            }

            return entry.Digest == digest;
        }
    }

    /// <summary>Whether the cache holds this password. If not, the caller must verify it with bcrypt.</summary>
    public bool Contains(string user, string password, ReadOnlySpan<byte> hash)
    {
        var digest = DigestOf(hash, password);
        lock (_gate)
        {
            return Find(user, hash)?.Digest == digest;
        }
    }

    /// <summary>Records a password that bcrypt has verified.</summary>
    public void Add(string user, string password, ReadOnlySpan<byte> hash)
    {
        var entry = new Entry(hash.ToArray(), DigestOf(hash, password));
        lock (_gate)
        {
            if (_users.Count >= CachedMax)
            {
                _users.Clear();
            }

            _users[user] = entry;
        }
    }

    // Finds a user's cache entry, unless the stored hash differs because the password has changed since.
    private Entry? Find(string user, ReadOnlySpan<byte> hash) =>
        _users.TryGetValue(user, out var entry) && hash.SequenceEqual(entry.Hash) ? entry : null;

    private (UInt128, UInt128) DigestOf(ReadOnlySpan<byte> salt, string password)
    {
        Span<byte> digest = stackalloc byte[HMACSHA256.HashSizeInBytes];
        HMACSHA256.HashData(_key, [.. salt, .. Encoding.UTF8.GetBytes(Bcrypt.Significant(password))], digest);
        return (BitConverter.ToUInt128(digest), BitConverter.ToUInt128(digest[16..]));
    }

    private sealed record Entry(byte[] Hash, (UInt128, UInt128) Digest)
    {
        public Queue<(object Source, long At)> Misses { get; } = [];
    }
}

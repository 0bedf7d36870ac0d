using System.Buffers;
using System.Buffers.Binary;
using Microsoft.Extensions.Caching.Distributed;

namespace Quorate.Extensions;

/// <summary>A cached value and its expiration, in UTC ticks. docs/format/cache.md describes the bytes.</summary>
/// <param name="ExpiresAt">When the entry expires unless it is read.</param>
/// <param name="Limit">The absolute expiration, which sliding cannot pass.</param>
/// <param name="Window">The sliding expiration, or 0 for none.</param>
/// <param name="Value">The application's value.</param>
internal readonly record struct CacheEntry(long ExpiresAt, long Limit, long Window, ReadOnlySequence<byte> Value)
{
    private const long Never = long.MaxValue;
    private const int HeaderBytes = 28;

    // Reads extend an entry at most 20 times per sliding window, so it can expire up to 1/20 of the window early.
    private const int WritesPerWindow = 20;

    // Reading an entry extends its sliding expiration. Up to this value size, that is done by rewriting the entry.
    // Larger entries instead renew a lease and write a separate expiry key, which would be no cheaper for small ones.
    private const int RewrittenBytesMax = 256;

    /// <summary>
    /// Whether the sliding expiration is stored in a separate key, so that extending it does not rewrite the value.
    /// </summary>
    public bool NeedsExpiryKey => Value.Length > RewrittenBytesMax
        && Window is > 0 and < ExpiryLeases.SecondsMax * TimeSpan.TicksPerSecond;

    private static ReadOnlySpan<byte> Magic => "QCE1"u8;

    /// <summary>Creates an entry. If both kinds of absolute expiration are set, the earlier one applies.</summary>
    public static CacheEntry Create(ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, long now)
    {
        var limit = options.AbsoluteExpiration?.UtcTicks ?? Never;
        if (options.AbsoluteExpirationRelativeToNow is { } relative)
        {
            limit = Math.Min(limit, Add(now, relative.Ticks));
        }

        if (limit <= now)
        {
            throw new ArgumentOutOfRangeException(
                nameof(options), options.AbsoluteExpiration, "The absolute expiration must be in the future.");
        }

        var window = options.SlidingExpiration?.Ticks ?? 0;
        return new CacheEntry(window > 0 ? Math.Min(limit, Add(now, window)) : limit, limit, window, value);
    }

    /// <summary>Decodes a stored value. Returns null if it is not a cache entry.</summary>
    public static CacheEntry? Decode(ReadOnlyMemory<byte> stored) =>
        stored.Span is { Length: >= HeaderBytes } bytes && bytes.StartsWith(Magic)
            ? new CacheEntry(
                BinaryPrimitives.ReadInt64LittleEndian(bytes[4..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[12..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[20..]),
                new ReadOnlySequence<byte>(stored[HeaderBytes..]))
            : null;

    /// <summary>
    /// Returns the entry with its sliding expiration extended, or null if the extension is too small to be worth a
    /// write.
    /// </summary>
    public CacheEntry? Slide(long now)
    {
        var extended = Math.Min(Limit, Add(now, Window));
        return Window > 0 && extended - ExpiresAt > Window / WritesPerWindow
            ? this with { ExpiresAt = extended }
            : null;
    }

    /// <summary>Encodes the entry into a new array, so that the caller may reuse its buffer.</summary>
    public byte[] Encode()
    {
        var bytes = new byte[HeaderBytes + Value.Length];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(4), ExpiresAt);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(12), Limit);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(20), Window);
        Value.CopyTo(bytes.AsSpan(HeaderBytes));
        return bytes;
    }

    private static long Add(long now, long duration) => duration > Never - now ? Never : now + duration;
}

using Quorate.Client;

namespace Quorate.Extensions;

/// <summary>A cache entry as it was read.</summary>
/// <param name="Entry">The value with its current expiration.</param>
/// <param name="Value">The key that stores the value.</param>
/// <param name="Expiry">The expiry key, if the entry has one.</param>
internal sealed record StoredEntry(CacheEntry Entry, KeyValue Value, KeyValue? Expiry);

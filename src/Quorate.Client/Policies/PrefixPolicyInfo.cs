namespace Quorate.Client;

/// <summary>A prefix's policy and usage.</summary>
/// <param name="Prefix">The prefix; empty for all keys.</param>
/// <param name="Settings">Its retention and limits.</param>
/// <param name="UsedBytes">The total length of its current keys and values.</param>
/// <param name="UsedKeys">The number of its keys.</param>
public sealed record PrefixPolicyInfo(Bytes Prefix, PrefixPolicySettings Settings, long UsedBytes, long UsedKeys)
{
    /// <summary>Gets the prefix's part of the store's size, including its history.</summary>
    public long StoredBytes { get; init; }

    /// <summary>
    /// Gets the size that <see cref="StoredBytes"/> may reach, which varies with the free space; null for no limit.
    /// </summary>
    public long? MaxStoredBytes { get; init; }
}

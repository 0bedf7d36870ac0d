namespace Quorate.Client;

/// <summary>A prefix's policy and usage.</summary>
/// <param name="Prefix">The prefix; empty for all keys.</param>
/// <param name="Settings">Its retention and limits.</param>
/// <param name="UsedBytes">The total length of its current keys and values.</param>
/// <param name="UsedKeys">The number of its keys.</param>
public sealed record PrefixPolicyInfo(Bytes Prefix, PrefixPolicySettings Settings, long UsedBytes, long UsedKeys);

namespace Quorate.Mvcc;

/// <summary>Discards all versions of some keys except their current ones, regardless of policies.</summary>
/// <param name="Key">The key, or the first key of the range.</param>
/// <param name="RangeEnd">The end of the range; see <see cref="KeyRange"/>.</param>
internal sealed record PurgeCommand(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> RangeEnd) : Command;

/// <summary>
/// Discards key versions that survived a compaction because of a retention policy, and have now outlived the policy's
/// period. They would otherwise stay until the next compaction.
/// </summary>
/// <param name="UnixMs">The cluster's time.</param>
internal sealed record ExpireHistoryCommand(long UnixMs) : Command;

/// <summary>
/// Compacts only the keys of one limited prefix, without those of the limited prefixes inside it. Retention policies
/// apply as in any compaction, but pins do not prevent it.
/// </summary>
/// <param name="Prefix">A prefix that has a limit. Any other has no effect.</param>
/// <param name="Revision">The revision to compact to.</param>
internal sealed record CompactPrefixCommand(ReadOnlyMemory<byte> Prefix, long Revision) : Command;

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

namespace Quorate.Mvcc;

/// <summary>Discards all versions of some keys except their current ones, regardless of policies.</summary>
/// <param name="Key">The key, or the first key of the range.</param>
/// <param name="RangeEnd">The end of the range; see <see cref="KeyRange"/>.</param>
internal sealed record PurgeCommand(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> RangeEnd) : Command;

/// <summary>Discards the compacted history that policies no longer keep, even if no compaction follows.</summary>
/// <param name="UnixMs">The cluster's time.</param>
internal sealed record ExpireHistoryCommand(long UnixMs) : Command;

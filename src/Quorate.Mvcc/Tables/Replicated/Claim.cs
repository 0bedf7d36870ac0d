namespace Quorate.Mvcc;

/// <summary>
/// A claim that a transaction holds. It prevents compaction of the transaction's read revision, or reserves keys for
/// the transaction.
/// </summary>
/// <param name="Terms">The claim command as it was granted. Its revision is never 0.</param>
/// <param name="GrantedAt">The log index of the grant. The TTL counts from when that entry was applied.</param>
public sealed record Claim(ClaimCommand Terms, ulong GrantedAt);

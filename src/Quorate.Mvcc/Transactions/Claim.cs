namespace Quorate.Mvcc;

/// <summary>
/// A transaction's active claim, which protects the revision that it reads from compaction, or reserves keys for it.
/// </summary>
/// <param name="Terms">The claim command as it was granted. Its revision is never 0.</param>
/// <param name="GrantedAt">The log index of the grant. The TTL counts from when that entry was applied.</param>
public sealed record Claim(ClaimCommand Terms, ulong GrantedAt);

namespace Quorate.Mvcc;

/// <summary>
/// A claim that a transaction holds. It prevents compaction of the transaction's read revision, or reserves keys for
/// the transaction.
/// </summary>
/// <param name="Terms">The claim command as it was granted. Its revision is never 0.</param>
/// <param name="GrantedAt">The log index of the grant. The TTL counts from when that entry was applied.</param>
public sealed record Claim(ClaimCommand Terms, ulong GrantedAt)
{
    /// <summary>
    /// Whether this member saw a user with the root role request the claim. Only other claims are revoked. It is not
    /// stored, so it is false for a claim from a snapshot, and apply must not depend on it.
    /// </summary>
    internal bool IsByAdmin { get; init; }
}

namespace Quorate.Client;

/// <summary>
/// Describes a pin or a reservation that the cluster holds for an open transaction. A pin protects a revision from
/// compaction. A reservation makes other writers to a key range wait.
/// </summary>
/// <param name="Id">The transaction ID.</param>
/// <param name="Label">The transaction's label.</param>
/// <param name="Revision">The pinned revision, or the revision from which the ranges are reserved.</param>
/// <param name="Reserved">The reserved ranges. Empty for a pin.</param>
/// <param name="TimeToLive">The time to live that was granted.</param>
public sealed record TransactionClaim(
    ulong Id, string Label, long Revision, IReadOnlyList<KeyRange> Reserved, TimeSpan TimeToLive);

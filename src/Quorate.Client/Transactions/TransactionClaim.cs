namespace Quorate.Client;

/// <summary>What the cluster keeps for an open transaction: a pin, or a reservation.</summary>
/// <param name="Id">The transaction.</param>
/// <param name="Label">Its label.</param>
/// <param name="Revision">The revision that is pinned, or from which on the ranges are reserved.</param>
/// <param name="Reserved">The ranges of a reservation; none for a pin.</param>
/// <param name="TimeToLive">As it was granted.</param>
public sealed record TransactionClaim(
    ulong Id, string Label, long Revision, IReadOnlyList<KeyRange> Reserved, TimeSpan TimeToLive);

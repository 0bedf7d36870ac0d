namespace Quorate.Mvcc;

/// <summary>An active pin or reservation.</summary>
/// <param name="Terms">What was granted; its revision is never 0.</param>
/// <param name="GrantedAt">The log index that granted it. Its time counts from when that was applied.</param>
public sealed record Claim(ClaimCommand Terms, ulong GrantedAt);

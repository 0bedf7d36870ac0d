namespace Quorate.Client;

/// <summary>Describes a key that a revert, copy or move leaves unchanged.</summary>
/// <param name="Key">The key, or the start of a purged range.</param>
/// <param name="Reason">One of <c>leased</c>, <c>lease_ended</c>, <c>purged</c> and <c>membership</c>.</param>
/// <param name="Message">The reason in words.</param>
public sealed record SkippedKey(Bytes Key, string Reason, string Message)
{
    /// <summary>Gets the lease that the key has or would get.</summary>
    public LeaseId Lease { get; init; }
}

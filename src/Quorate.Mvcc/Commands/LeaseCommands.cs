namespace Quorate.Mvcc;

/// <summary>Renews several leases in one entry. Ids without a lease are skipped.</summary>
/// <param name="Ids">The leases; at least one.</param>
/// <param name="IsAfterOutage">Whether the leader renews them by itself, after an outage longer than their TTL.</param>
internal sealed record LeaseRenewBatchCommand(IReadOnlyList<long> Ids, bool IsAfterOutage = false) : Command;

/// <summary>
/// Stores a reading of the lease clock in <see cref="LeaseCheckpoints"/>. The leader measures the ages of leases with
/// that clock.
/// </summary>
/// <param name="Term">The term of the leader. In any other term the command changes nothing.</param>
/// <param name="ClockMs">The clock's reading in milliseconds; not negative.</param>
/// <param name="Covers">The leader's applied index at the time of the reading; 0 to record no index.</param>
/// <param name="WallMs">The leader's wall clock, in Unix milliseconds.</param>
internal sealed record LeaseCheckpointCommand(ulong Term, long ClockMs, ulong Covers, long WallMs) : Command;

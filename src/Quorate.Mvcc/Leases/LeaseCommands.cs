namespace Quorate.Mvcc;

/// <summary>Renews several leases in one entry. Ids without a lease are skipped.</summary>
/// <param name="Ids">The leases; at least one.</param>
/// <param name="IsAfterOutage">Whether the leader renews them by itself, after an outage longer than their TTL.</param>
internal sealed record LeaseRenewBatchCommand(IReadOnlyList<long> Ids, bool IsAfterOutage = false) : Command;

/// <summary>Records the leader's lease clock in <see cref="LeaseCheckpoints"/>.</summary>
/// <param name="Term">The term of the leader. In any other term the command changes nothing.</param>
/// <param name="ClockMs">The lease clock; not negative.</param>
/// <param name="Covers">The log index that the leader had applied by that time; 0 to record none.</param>
/// <param name="WallMs">The leader's wall clock, in Unix milliseconds.</param>
internal sealed record LeaseCheckpointCommand(ulong Term, long ClockMs, ulong Covers, long WallMs) : Command;

using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Measures the ages of leases in monotonic time, but only while the cluster could renew them. Every age is a lower
/// bound of the real one, so no member expires a lease early. See docs/adr/0014-leases-are-renewed-through-the-log.md.
/// </summary>
/// <remarks>Advanced by the node loop, read by any thread.</remarks>
internal sealed class LeaseClock(MemberTime time, MemberOptions options)
{
    /// <summary>
    /// The longest time between two lease checkpoints (log entries that replicate this clock) while leases exist.
    /// </summary>
    public const int CheckpointMs = 500;

    /// <summary>The shorter checkpoint interval that applies while leases are being granted or renewed.</summary>
    public const int MarkMs = 200;

    // Caps the TTL, so that converting it to milliseconds and adding the clock's time cannot overflow.
    private const long SecondsMax = long.MaxValue / 4000;

    // An outage begins after this many ticks without contact. A follower needs contact with the leader, and the leader
    // needs contact with a majority.
    private readonly int _contactTicks = Math.Max(3 * options.HeartbeatTicks, options.Ticks(TimeSpan.FromSeconds(0.2)));
    private readonly EntryAges _entries = new();
    private long _nowMs;
    private long _realMs;
    private (ulong Index, long RealMs) _progress;
    private long _outageMs;
    private bool _knowsOutage;

    /// <summary>The time on this clock. It stands still during an outage.</summary>
    public long NowMs => Volatile.Read(ref _nowMs);

    /// <summary>Whether the clock ran at the last tick.</summary>
    public bool IsRunning { get; private set; }

    /// <summary>Advances the clock at a tick of the node loop.</summary>
    public void Advance(StoreRoot state, RaftStatus raft)
    {
        var realMs = time.NowMs;
        if (state.Applied.Index != _progress.Index)
        {
            _progress = (state.Applied.Index, realMs);
        }

        // While leases exist, periodic lease checkpoint entries keep the applied index advancing. If the index stops
        // advancing, renewals cannot commit either (stalled or full disks, or no quorum), so the clock must pause.
        var isStalled = state.FeatureLevel >= LeaseCheckpoints.Empty.Level && state.Tables.Leases.Leases.Count > 0
            && realMs - _progress.RealMs > 2 * CheckpointMs;
        IsRunning = !isStalled && IsInContact(raft);

        // A long gap between two ticks means that this process was paused. Leases age by at most contactMs per tick,
        // and the rest of the gap counts as an outage.
        var passedMs = realMs - _realMs;
        var contactMs = (long)(_contactTicks * options.TickInterval).TotalMilliseconds;
        var countedMs = IsRunning ? Math.Min(passedMs, contactMs) : 0;
        _realMs = realMs;
        _outageMs += passedMs - countedMs;

        // A follower that hears from a leader forgets the outage, because only the leader restarts leases after one.
        if (IsRunning && raft.Role != RaftRole.Leader)
        {
            _outageMs = 0;
            _knowsOutage = true;
        }

        Volatile.Write(ref _nowMs, _nowMs + countedMs);
        _entries.Record(state.Applied.Index, _nowMs);
    }

    /// <summary>
    /// Returns the length of the outage that has just ended, or 0, and resets it. Call it on the leader while the clock
    /// is running.
    /// </summary>
    public long TakeOutageMs(LeaseCheckpoints checkpoints)
    {
        // Monotonic time does not survive a restart, so use the wall clock for the time that all members were down.
        var downMs = _knowsOutage || checkpoints.Index == 0 ? 0 : time.WallMs - checkpoints.WallMs;
        var outageMs = Math.Max(_outageMs, downMs);
        _outageMs = 0;
        _knowsOutage = true;
        return outageMs;
    }

    /// <summary>
    /// Returns the replicated lease time: the time in the last lease checkpoint, plus the time that has elapsed on this
    /// member since then.
    /// </summary>
    public long ReplicatedMs(LeaseCheckpoints checkpoints) =>
        checkpoints.ClockMs + _entries.AgeMs(checkpoints.Index, NowMs);

    /// <summary>The remaining time to live; negative once the lease is due to expire.</summary>
    public long MsLeft(in Lease lease, LeaseCheckpoints checkpoints)
    {
        var ageMs = _entries.AgeMs(lease.RenewedAt, NowMs);
        if (checkpoints.AgeMs(lease) is { } checkpointedMs)
        {
            // Use the lease age that this member measured, but clamp it close to the age derived from the replicated
            // lease checkpoints. The derived age is the same on all members. It is slightly too low, because it starts
            // at the first checkpoint after the renewal.
            var replicatedMs = checkpointedMs + ReplicatedMs(checkpoints) - checkpoints.ClockMs;
            ageMs = Math.Clamp(ageMs, replicatedMs, replicatedMs + MarkMs);
        }

        return TimeToLiveMs(lease) - ageMs;
    }

    /// <summary>The granted time to live.</summary>
    public static long TimeToLiveMs(in Lease lease) => Math.Min(lease.TimeToLive, SecondsMax) * 1000;

    private bool IsInContact(RaftStatus raft) => raft.Role == RaftRole.Leader
        ? HearsMajority(raft, raft.Config.Voters) && HearsMajority(raft, raft.Config.OutgoingVoters)
        : IsRecent(raft.TicksSinceLeader);

    private bool HearsMajority(RaftStatus leader, ReadOnlySpan<NodeId> voters)
    {
        var heard = voters.Contains(leader.Self) ? 1 : 0;
        foreach (var follower in leader.Followers)
        {
            if (IsRecent(follower.TicksSinceContact) && voters.Contains(follower.Id))
            {
                heard++;
            }
        }

        // The set of outgoing voters is empty outside a joint configuration.
        return voters.IsEmpty || heard > voters.Length / 2;
    }

    private bool IsRecent(int ticksSince) => ticksSince >= 0 && ticksSince <= _contactTicks;
}

using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// Tracks the time up to which this member has certainly applied all acknowledged writes: the start of its last call
/// that involved a quorum. Heartbeats do not prove that, because a deposed leader sends them too.
/// </summary>
internal sealed class Freshness(IHostedMember member)
{
    private long _provedAt;
    private ulong _provedFor = NodeId.None.Value;

    /// <summary>
    /// Records that the local state was up to date when the given call began. The call must be a read that a quorum
    /// confirmed, or an applied write. If two calls race, the older time may be kept. That is safe, because the local
    /// state then only appears staler than it is.
    /// </summary>
    public void OnProvedCurrent(in Deadline call)
    {
        Volatile.Write(ref _provedAt, call.StartedAt);
        Volatile.Write(ref _provedFor, member.Raft.Self.Value);
    }

    /// <summary>
    /// The wall clock time at which the local state was last proved current, for monitoring; null if it never was.
    /// </summary>
    public DateTimeOffset? FindLastProof(TimeProvider time)
    {
        var provedAt = Volatile.Read(ref _provedAt);
        return provedAt == 0 ? null : time.GetUtcNow() - time.GetElapsedTime(provedAt);
    }

    /// <summary>
    /// Whether the local state includes every write acknowledged more than <paramref name="ageMs"/> ago.
    /// </summary>
    public bool IsWithin(long ageMs, TimeProvider time) => Volatile.Read(ref _provedFor) == member.Raft.Self.Value
        && time.GetElapsedTime(Volatile.Read(ref _provedAt)).TotalMilliseconds <= ageMs;
}

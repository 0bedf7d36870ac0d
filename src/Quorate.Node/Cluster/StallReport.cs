using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Why a member is stalled. The values are part of the format; see docs/format/peer.md.</summary>
internal enum StallCause : byte
{
    /// <summary>It is seconds behind the commit index, for a reason that the leader cannot see.</summary>
    Behind = 0,

    /// <summary>Its WAL write hangs, or its disk is full.</summary>
    Disk = 1,

    /// <summary>The connections between it and the leader keep failing when they carry data.</summary>
    Link = 2,

    /// <summary>It stores entries, but the large writes that it forwards do not reach the leader.</summary>
    Forwarding = 3,

    /// <summary>Commits take seconds, because entries leave this leader or reach this follower too slowly.</summary>
    Slow = 4,
}

/// <summary>A member that responds to heartbeats, but does not exchange all data with the leader.</summary>
internal readonly record struct StalledMember(NodeId Id, StallCause Cause)
{
    /// <summary>The likely cause and what to check, to follow the member's name in a sentence.</summary>
    public string Description => Cause switch
    {
        StallCause.Disk => "stores no new entries, because its disk is stalled or full",
        StallCause.Link => "exchanges heartbeats with the leader, but no data; check the MTU and the firewalls "
            + "between them",
        StallCause.Forwarding => "cannot forward large writes to the leader; check the MTU and the firewalls between "
            + "them",
        StallCause.Slow => "replicates so slowly that writes time out; check the bandwidth between the leader and its "
            + "followers, and then the followers' disks",
        _ => "is far behind the leader, because it is still catching up or its network or disk is too slow",
    };
}

/// <summary>The stalled members that one member knows of. A leader reports all, and a follower only itself.</summary>
/// <param name="Members">The stalled members.</param>
/// <param name="BlocksQuorum">Whether the remaining members are too few to commit, or too slow.</param>
internal sealed record StallReport(IReadOnlyList<StalledMember> Members, bool BlocksQuorum)
{
    public static readonly StallReport None = new([], BlocksQuorum: false);

    /// <summary>Whether a quorum works, but commits too slowly.</summary>
    public bool IsSlow => Members.Any(static member => member.Cause == StallCause.Slow);

    public StallCause? CauseOf(NodeId id)
    {
        for (var i = 0; i < Members.Count; i++)
        {
            if (Members[i].Id == id)
            {
                return Members[i].Cause;
            }
        }

        return null;
    }

    public bool Equals(StallReport? other) =>
        BlocksQuorum == other?.BlocksQuorum && Members.SequenceEqual(other.Members);

    public override int GetHashCode() => HashCode.Combine(BlocksQuorum, Members.Count);
}

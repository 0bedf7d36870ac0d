using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>An immutable view of a member's status, for status pages and commands.</summary>
public sealed record MemberStatus
{
    /// <summary>The status of the Raft core.</summary>
    public required RaftStatus Raft { get; init; }

    /// <summary>This member's name.</summary>
    public required string Name { get; init; }

    /// <summary>This member's cluster id.</summary>
    public required UInt128 ClusterId { get; init; }

    /// <summary>This member's directory id.</summary>
    public required UInt128 DirectoryId { get; init; }

    /// <summary>This node's membership state.</summary>
    public required NodeState NodeState { get; init; }

    /// <summary>
    /// The members of the current configuration, sorted by id, including those that are registered but have not
    /// started.
    /// </summary>
    public required IReadOnlyList<MemberInfo> Members { get; init; }

    /// <summary>What members have published about themselves.</summary>
    public required MemberTable Published { get; init; }

    /// <summary>The store's revision.</summary>
    public required Revision Revision { get; init; }

    /// <summary>The least revision that can still be read; -1 before the first compaction.</summary>
    public Revision CompactRevision { get; init; } = Revision.NeverCompacted;

    /// <summary>The same for each key range, which may reach further back.</summary>
    internal ReadFloors ReadFloors { get; init; }

    /// <summary>Whether the space of compacted history is still being reclaimed.</summary>
    public bool IsReclaiming { get; init; }

    /// <summary>
    /// The size of all readable data, including history. It is equal on all members at the same applied index.
    /// </summary>
    public long StateBytes { get; init; }

    /// <summary>The part of <see cref="StateBytes"/> that is sure to be compacted if writes need space.</summary>
    internal long FreeableBytes { get; init; }

    /// <summary>The state size at which this member rejects puts; null for no quota.</summary>
    public long? QuotaBytes { get; init; }

    /// <summary>Whether a downgrade was enabled through etcd's API.</summary>
    public bool IsDowngradeEnabled { get; init; }

    /// <summary>How much history is retained before it is compacted automatically.</summary>
    public HistoryKept History { get; init; } = HistoryKept.All;

    /// <summary>The compaction pins and key reservations of open transactions.</summary>
    public ClaimTable Claims { get; init; } = ClaimTable.Empty;

    /// <summary>
    /// The active alarms. A corrupt member cannot apply entries, so it adds its own alarm to this list locally.
    /// </summary>
    public IReadOnlyList<Alarm> Alarms { get; init; } = [];

    /// <summary>Why this member's state is considered corrupt, or null if it is not.</summary>
    public string? Corruption { get; init; }

    /// <summary>
    /// Whether this member's state is corrupt, or a corruption alarm has stopped writes. It stays false if another
    /// member is being repaired while writes continue.
    /// </summary>
    public bool IsCorrupt { get; init; }

    /// <summary>A path in the data directory that was deleted or replaced while the member ran, or null.</summary>
    internal string? MissingPath { get; init; }

    /// <summary>The warning about a missing WAL file that the operator has not cleared yet, or null.</summary>
    internal string? WalGap { get; init; }

    /// <inheritdoc cref="IdentityConflict"/>
    internal IdentityConflict? Conflict { get; init; }

    /// <inheritdoc cref="PeerHub.FormerId"/>
    internal NodeId FormerId { get; init; }

    /// <summary>The members that do not keep up with the log, according to the leader.</summary>
    internal StallReport Stalls { get; init; } = StallReport.None;

    /// <summary>Whether free disk space is below the reserve.</summary>
    public bool IsShortOfRoom { get; init; }

    /// <summary>The store's memory usage; null until it has been measured, or if the memory limit is unknown.</summary>
    internal StoreMemory? Memory { get; init; }

    /// <summary>The members whose memory or disk has raised a NOSPACE alarm that clears itself.</summary>
    internal IReadOnlyList<NodeId> ShortMembers { get; init; } = [];

    /// <summary>The disk usage; null until it has been measured, or if the member has no disk.</summary>
    internal DiskUsage? Disk { get; init; }

    /// <summary>The members that this one has a connection to.</summary>
    internal IReadOnlyList<NodeId> Connected { get; init; } = [];

    /// <summary>The leader's latest health report; null on the leader, or if none has arrived.</summary>
    internal Vitals? LeaderReport { get; init; }

    /// <summary>The rolling hash of the state, and the entry at which it was taken.</summary>
    public required (ulong Hash, AppliedId At) State { get; init; }

    /// <summary>The number of WAL frames fsynced since the process started.</summary>
    public required long Syncs { get; init; }

    /// <summary>Bytes of committed entries that wait to be applied.</summary>
    public required long UnappliedBytes { get; init; }

    /// <summary>
    /// Milliseconds since the last contact with a leader: 0 on the leader, and null if there was none.
    /// </summary>
    public required long? MsSinceLeader { get; init; }

    /// <summary>During bootstrap, the names of the members that have not been contacted yet.</summary>
    public required IReadOnlyList<string> WaitingFor { get; init; }

    /// <summary>The peers that this member cannot connect to.</summary>
    public IReadOnlyList<PeerAway> Away { get; init; } = [];

    /// <summary>The damaged files that this member has found; null if there are none.</summary>
    public DamageReport? Damage { get; init; }

    /// <summary>Whether the disk is too full to write the WAL.</summary>
    public required bool NoSpace { get; init; }

    /// <summary>Whether the data is only in memory, and lost when the process exits.</summary>
    public bool InMemory { get; init; }

    /// <summary>The quorum recovery that created this cluster from this data directory, or null.</summary>
    public RecoveryNote? Recovered { get; init; }

    /// <summary>The current leader, or null if it is unknown.</summary>
    public MemberInfo? Leader => Find(Raft.Leader);

    /// <summary>
    /// Whether so many voters reject this member's handshake that it cannot be part of a quorum. A rejection for an
    /// unexpected data directory id is a special case. During bootstrap, a single one makes this true. After bootstrap
    /// it is ignored, because it then means that the peer's data was wiped.
    /// </summary>
    internal bool IsRejected
    {
        get
        {
            var voters = 0;
            foreach (var peer in Away.Where(static peer => peer.IsByPeer))
            {
                if (peer.Refused == RefusedBecause.OtherDirectory && WaitingFor.Count > 0)
                {
                    return true;
                }

                var isLasting = peer.Refused is RefusedBecause.ForeignCluster or RefusedBecause.Twin
                    or RefusedBecause.OlderFeatures or RefusedBecause.OlderProtocol or RefusedBecause.NewerProtocol;
                if (isLasting && Raft.Config.IsVoter(peer.Id))
                {
                    voters++;
                }
            }

            var isRejectedByHalf = voters > 0 && 2 * voters >= Raft.Config.Voters.Length;
            return isRejectedByHalf && Raft.Leader == NodeId.None;
        }
    }

    /// <summary>One member of the configuration, or null.</summary>
    public MemberInfo? Find(NodeId id)
    {
        foreach (var member in Members)
        {
            if (member.Id == id)
            {
                return member;
            }
        }

        return null;
    }

    /// <summary>
    /// Finds a member by name, or returns null. While a member is being replaced under the same name, this returns the
    /// old one.
    /// </summary>
    public MemberInfo? FindName(string name)
    {
        MemberInfo? found = null;
        foreach (var member in Members)
        {
            if (name.Length > 0 && member.Name == name && (found is null || member.Replaces == NodeId.None))
            {
                found = member;
            }
        }

        return found;
    }

    /// <summary>A member's client URLs; empty if it has not published any.</summary>
    /// <remarks>
    /// A wildcard address is replaced by the host of the member's peer URL. In a cluster of one it is replaced by
    /// loopback, where a connection to the wildcard would go too, so that a container's published port works.
    /// </remarks>
    public IReadOnlyList<string> ClientUrlsOf(NodeId id)
    {
        var urls = Published.Find(id.Value)?.ClientUrls ?? [];
        if (!urls.Any(NodeUrl.HasWildcard))
        {
            return urls;
        }

        var peerUrls = Members.Count > 1 ? Find(id)?.PeerUrls : null;
        var host = NodeUrl.FindHost(peerUrls ?? []);
        return [.. urls.Select(url => NodeUrl.ReplaceWildcard(url, host)).Distinct()];
    }
}

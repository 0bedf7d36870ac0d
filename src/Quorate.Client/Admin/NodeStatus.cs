using System.Text.Json.Serialization;

namespace Quorate.Client.Admin;

/// <summary>The status of one node, from <c>GET /status</c>.</summary>
public sealed record NodeStatus
{
    // The generated JSON reader sets missing properties to null, so the defaults are in the getters.

    /// <summary>The endpoint that responded.</summary>
    [JsonIgnore]
    public string Endpoint { get => field ?? ""; init; }

    /// <summary>The whole JSON document, including the fields that have no property here.</summary>
    [JsonIgnore]
    public string Json { get => field ?? ""; init; }

    /// <summary>The name and peer address of the node that responded.</summary>
    public MemberAddress? Me { get; init; }

    /// <summary>The leader. Its name is empty if the node knows of no leader.</summary>
    public MemberAddress? Leader { get; init; }

    /// <summary>The members other than this node and the leader.</summary>
    public IReadOnlyList<FollowerStatus> Followers { get => field ?? []; init; }

    /// <summary>The Raft role, such as <c>leader</c>, <c>follower</c> or <c>candidate</c>.</summary>
    public string Role { get => field ?? ""; init; }

    /// <summary>
    /// The membership state: <c>unconfigured</c>, <c>first_start</c>, <c>starting</c>, <c>alone</c>,
    /// <c>alone_with_data</c>, <c>member</c> or <c>removed</c>.
    /// </summary>
    public string? NodeState { get; init; }

    /// <summary>Whether the node has not joined a cluster yet.</summary>
    [JsonIgnore]
    public bool IsUnconfigured => NodeState == "unconfigured";

    /// <summary>Whether the node was removed from its cluster.</summary>
    [JsonIgnore]
    public bool IsRemoved => NodeState == "removed";

    /// <summary>Why the node cannot serve clients and what to do about it; null if it can.</summary>
    public string? Trouble { get; init; }

    /// <summary>During bootstrap, the names of the members that the node has not reached yet.</summary>
    public IReadOnlyList<string> WaitingFor { get => field ?? []; init; }

    /// <summary>The active alarms: <c>NOSPACE</c> or <c>CORRUPT</c>.</summary>
    public IReadOnlyList<string> Alarms { get => field ?? []; init; }

    /// <summary>The damaged files that the node has set aside since startup; null if there are none.</summary>
    public DamagedFiles? Damaged { get; init; }

    /// <summary>Problems that do not stop the node, such as an insecure listener or an expiring certificate.</summary>
    public IReadOnlyList<string> Warnings { get => field ?? []; init; }

    /// <summary>The state of the node's scheduled backups; null if they are off.</summary>
    public BackupStatus? Backup { get; init; }

    /// <summary>The TLS certificates in use, and when they expire.</summary>
    public IReadOnlyList<CertificateStatus> Certificates { get => field ?? []; init; }

    /// <summary>The Quorate version.</summary>
    public string? Version { get; init; }

    /// <summary>The cluster ID, as 32 hexadecimal digits.</summary>
    public string? ClusterId { get; init; }

    /// <summary>The member ID, as 16 hexadecimal digits.</summary>
    public string? MemberId { get; init; }

    /// <summary>The current Raft term.</summary>
    public ulong Term { get; init; }

    /// <summary>Milliseconds since the node entered this term.</summary>
    public long? TermMs { get; init; }

    /// <summary>Milliseconds since the node last heard from a leader; null if it never has.</summary>
    public long? LeaderContactMs { get; init; }

    /// <summary>The index of the last entry in the node's log.</summary>
    public ulong Last { get; init; }

    /// <summary>The commit index.</summary>
    public ulong Commit { get; init; }

    /// <summary>The applied index.</summary>
    public ulong Applied { get; init; }

    /// <summary>Bytes of log entries that are committed but not applied yet.</summary>
    public long Unapplied { get; init; }

    /// <summary>A hash of the store, equal on all members at the same <see cref="HashIndex"/>.</summary>
    public string? Hash { get; init; }

    /// <summary>The index of the last log entry that <see cref="Hash"/> covers.</summary>
    public ulong HashIndex { get; init; }

    /// <summary>The term of the last log entry that the hash covers.</summary>
    public ulong HashTerm { get; init; }

    /// <summary>The current revision of the store.</summary>
    public long Revision { get; init; }

    /// <summary>The oldest readable revision; -1 before the first compaction.</summary>
    public long CompactRevision { get; init; }

    /// <summary>The size of the store in bytes, including history.</summary>
    public long StateBytes { get; init; }

    /// <summary>The part of <see cref="StateBytes"/> that is sure to be compacted if writes need space.</summary>
    public long FreeableBytes { get; init; }

    /// <summary>The store size at which puts are rejected; null if there is no quota.</summary>
    public long? QuotaBytes { get; init; }

    /// <summary>The memory that the store uses; null if it has not been measured.</summary>
    public long? StoreMemoryBytes { get; init; }

    /// <summary>The memory use at which puts are rejected; null if it is unknown.</summary>
    public long? StoreMemoryLimitBytes { get; init; }

    /// <summary>The size of the data directory's file system; null if it is unknown.</summary>
    public long? DiskSizeBytes { get; init; }

    /// <summary>How much more can be written before the disk reserve is reached; null if it is unknown.</summary>
    public long? DiskHeadroomBytes { get; init; }

    /// <summary>Whether the node's WAL has stopped because the disk is full.</summary>
    public bool NoSpace { get; init; }

    /// <summary>
    /// Whether the node rejects writes because of corruption. Either its own data is corrupt, or the cluster has
    /// detected corruption and does not know which member has it.
    /// </summary>
    public bool Corrupt { get; init; }

    /// <summary>The names of the members that the node has a peer connection to.</summary>
    public IReadOnlyList<string> Connected { get => field ?? []; init; }

    /// <summary>The name of the member that the node voted for in this term, if any.</summary>
    public string? VotedFor { get; init; }

    /// <summary>Milliseconds until the node's election timer fires; null if the timer is not running.</summary>
    public long? ElectionTimerMs { get; init; }

    /// <summary>The votes that the node has received in the current election.</summary>
    public int VotesGranted { get; init; }

    /// <summary>The votes needed to win an election.</summary>
    public int VotesRequired { get; init; }

    /// <summary>The data directory.</summary>
    public string? Directory { get; init; }

    /// <summary>Whether the node keeps its data in memory only.</summary>
    public bool InMemory { get; init; }

    /// <summary>The heartbeat interval in milliseconds.</summary>
    public long HeartbeatMs { get; init; }

    /// <summary>The minimum election timeout in milliseconds.</summary>
    public long ElectionMs { get; init; }

    /// <summary>The maximum election timeout in milliseconds.</summary>
    public long ElectionMaxMs { get; init; }

    /// <summary>The default request timeout in milliseconds.</summary>
    public long RequestTimeoutMs { get; init; }

    /// <summary>The node's leader priority; null if its release has none.</summary>
    public int? LeaderPriority { get; init; }

    /// <summary>The cluster's feature level; null if the node does not report it.</summary>
    public FeatureLevelStatus? FeatureLevel { get; init; }

    /// <summary>The members that the node is connected to.</summary>
    public IReadOnlyList<PeerStatus> Peers { get => field ?? []; init; }

    /// <summary>Whether the node's data directory or WAL was deleted or replaced.</summary>
    public bool FilesMissing { get; init; }

    /// <summary>
    /// The warning that a startup found a WAL file missing, with the steps that clear it; null if there is none.
    /// </summary>
    public string? WalGap { get; init; }

    /// <summary>Whether the node has an audit log that it cannot write.</summary>
    public bool AuditFailing { get; init; }

    /// <summary>Whether puts have been waiting for seconds, because a checkpoint is not finishing.</summary>
    public bool PutsStalled { get; init; }

    /// <summary>Whether the node serves no clients, because it runs on a copied or wiped data directory.</summary>
    public bool IdentityConflict { get; init; }

    /// <summary>The members that respond to the leader, but do not keep up with its log.</summary>
    public IReadOnlyList<StalledMemberStatus> Stalled { get => field ?? []; init; }
}

/// <summary>A member that responds to the leader, but does not keep up with its log.</summary>
public sealed class StalledMemberStatus
{
    /// <summary>The name.</summary>
    [JsonPropertyName("id")]
    public string? Name { get; init; }

    /// <summary>The likely cause: <c>link</c>, <c>forwarding</c>, <c>disk</c>, <c>slow</c> or <c>behind</c>.</summary>
    public string? Cause { get; init; }

    /// <summary>What is wrong and what to check, to follow the name in a sentence.</summary>
    public string? Description { get; init; }
}

/// <summary>A member that a node is connected to.</summary>
public sealed class PeerStatus
{
    /// <summary>The name.</summary>
    [JsonPropertyName("id")]
    public string? Name { get; init; }

    /// <summary>The leader priority that it has reported, or 0.</summary>
    public int LeaderPriority { get; init; }

    /// <summary>The recent round-trip time in milliseconds; null until it has been measured.</summary>
    public double? RoundTripMs { get; init; }
}

/// <summary>The name and peer address of a member.</summary>
/// <param name="Name">The name.</param>
/// <param name="Address">The peer address as <c>host:port</c>.</param>
public sealed record MemberAddress([property: JsonPropertyName("id")] string? Name, string? Address);

/// <summary>A follower and its replication progress, which only the leader reports.</summary>
/// <param name="Name">The name.</param>
/// <param name="Address">The peer address as <c>host:port</c>.</param>
/// <param name="Match">The highest log index known to be replicated on it.</param>
/// <param name="Next">The next log index to send to it.</param>
/// <param name="State">The replication state, such as <c>replicate</c>; null if no leader reported it.</param>
/// <param name="LastContactMs">Milliseconds since the leader last heard from it; null if it never has.</param>
/// <param name="Lag">How many log entries it is behind.</param>
public sealed record FollowerStatus(
    [property: JsonPropertyName("id")] string? Name, string? Address, ulong Match, ulong Next, string? State,
    long? LastContactMs, long Lag);

/// <summary>Damaged files that a node has set aside.</summary>
/// <param name="Files">How many there are.</param>
/// <param name="Latest">The path of the most recent one.</param>
public sealed record DamagedFiles(int Files, string? Latest);

/// <summary>A certificate file that a node uses.</summary>
public sealed class CertificateStatus
{
    /// <summary>The flag that names the file, such as <c>peer-cert-file</c>.</summary>
    public string? Flag { get; init; }

    /// <summary>The subject of the certificate.</summary>
    public string? Subject { get; init; }

    /// <summary>When the certificate expires.</summary>
    public DateTimeOffset NotAfter { get; init; }
}

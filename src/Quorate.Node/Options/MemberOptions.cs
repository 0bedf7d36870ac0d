using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>The settings of one member, including all of the node's limits and their defaults.</summary>
public sealed class MemberOptions
{
    /// <summary>The default of <see cref="DiskReserveBytes"/>.</summary>
    public const long UsualDiskReserveBytes = 1024 * 1024 * 1024;

    // A distant peer gets one append per node loop iteration, so this must cover the iterations of a round trip.
    private const int AppendsInFlightMax = 4096;
    private const long AppendBytesInFlightMax = 8 * 1024 * 1024;

    private volatile IReadOnlyList<string> _clientUrls = [];
    private readonly bool _hasQuota;
    private readonly bool _hasHistory;
    private readonly bool _hasScrubRest;
    private readonly TimeSpan? _scrubInterval;
    private bool _derivesClientUrls;

    /// <summary>This member's name. It selects this member's entry in <see cref="InitialCluster"/>.</summary>
    public required string Name { get; init; }

    /// <summary>
    /// Whether the name is only a default. If so, a data directory with another name is accepted and keeps it.
    /// </summary>
    public bool NameIsAssumed { get; init; }

    /// <summary>Where log, snapshots and identity are kept.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>Where a new data directory keeps its WAL; null to keep it inside.</summary>
    public string? WalDirectory { get; init; }

    /// <summary>
    /// The initial members. Once the data directory is initialized it defines the membership, and these addresses are
    /// only tried in addition to the stored ones, so that members can find each other even if all have moved.
    /// </summary>
    public required IReadOnlyList<StartMember> InitialCluster { get; init; }

    /// <summary>Whether <see cref="InitialCluster"/> is only the default, which lists this member alone.</summary>
    internal bool InitialClusterIsAssumed { get; init; }

    /// <summary>Whether the node is configured to find other members, by joining them or through DNS.</summary>
    internal bool SeeksPeers { get; init; }

    /// <summary>Whether the member starts to serve clients only once authentication is enabled.</summary>
    internal bool RequiresAuth { get; init; }

    /// <summary>Whether etcd's <c>--force-new-cluster</c> is set. It is rejected if it would remove members.</summary>
    internal bool ForcesNewCluster { get; init; }

    /// <inheritdoc cref="DirectoryStart.AllowsOtherFiles"/>
    internal bool AllowsOtherFiles { get; init; }

    /// <summary>
    /// Whether a new data directory belongs to no cluster. The node then waits, with an empty log, to be added to one.
    /// </summary>
    public bool StartsUnconfigured { get; init; }

    /// <summary>
    /// Whether the data is only in memory, and lost when the process exits. The caller must supply the in-memory file
    /// system. This setting only reduces memory use, for example by keeping a single snapshot.
    /// </summary>
    public bool InMemory { get; init; }

    /// <summary>Distinguishes clusters that have the same initial members.</summary>
    public string InitialClusterToken { get; init; } = "etcd-cluster";

    /// <summary>The URLs at which peers reach this member, sent in the handshake.</summary>
    public IReadOnlyList<string> AdvertisePeerUrls { get; init; } = [];

    /// <summary>
    /// Whether <c>AdvertisePeerUrls</c> holds defaults rather than configured values. If so, the member does not ask
    /// the cluster to update its recorded peer URLs.
    /// </summary>
    public bool AdvertisedIsAssumed { get; init; }

    /// <summary>Where clients reach us; published through the log, used for redirects.</summary>
    public IReadOnlyList<string> AdvertiseClientUrls { get => _clientUrls; init => _clientUrls = value; }

    /// <summary>Whether bootstrap waits for only a majority of the initial members instead of all.</summary>
    public bool BootstrapQuorum { get; init; }

    /// <summary>Whether a newly restored member waits for all initial members, as in a bootstrap.</summary>
    public bool RestoreWaitsForAll { get; init; }

    /// <summary>How long one tick is.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Time from one heartbeat to the next.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Shortest election timeout.</summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(1000);

    /// <summary>
    /// The longest election timeout. Each timeout is random, between the shortest and this. Null means twice the
    /// shortest.
    /// </summary>
    public TimeSpan? ElectionTimeoutMax { get; init; }

    /// <summary>A leader transfers leadership to a stable voter whose priority is higher than its own.</summary>
    public int LeaderPriority { get; init; }

    /// <summary>
    /// The level above which the cluster's feature level must not rise; null for no limit. It never lowers the level.
    /// </summary>
    public int? FeatureLevelMax { get; init; }

    /// <summary>
    /// Whether the first election after startup waits only a few heartbeats, or not at all on a sole voter. Like etcd's
    /// <c>--initial-election-tick-advance</c>.
    /// </summary>
    public bool HastensFirstElection { get; init; } = true;

    /// <summary>
    /// Whether the range of election timeouts is divided among the followers, so that no two time out together. If
    /// false, each follower picks its timeout from the whole range.
    /// </summary>
    public bool StaggersElections { get; init; } = true;

    /// <summary>The number of applied entries that triggers a snapshot.</summary>
    public long SnapshotCount { get; init; } = 100_000;

    /// <summary>
    /// A snapshot is taken once this many bytes of entries have been applied since the last one, even if
    /// <see cref="SnapshotCount"/> is not reached. If the last snapshot is larger, its size is the threshold instead.
    /// </summary>
    public long SnapshotLogBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// How many entries are kept for slow followers when the log is trimmed after a snapshot. Their total size is
    /// limited to <see cref="SnapshotLogBytes"/>.
    /// </summary>
    public long KeepEntries { get; init; } = 5_000;

    /// <summary>Snapshots kept on disk.</summary>
    public int SnapshotsKept { get; init; } = 3;

    /// <summary>
    /// Bytes of one log segment. Unless this is set, a member with less than 512 MiB of memory uses smaller segments
    /// under a load of large values.
    /// </summary>
    public int SegmentBytes { get; init => (field, HasSegmentBytes) = (value, true); } = 16 * 1024 * 1024;

    /// <summary>Whether <see cref="SegmentBytes"/> was set, so that the memory plan does not change it.</summary>
    internal bool HasSegmentBytes { get; private init; }

    /// <summary>The most bytes of recent entries that a leader keeps in memory for slow followers.</summary>
    public long EntryCacheBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>The maximum number of proposals, and separately of reads, queued for the node loop.</summary>
    public int RequestsMax { get; init; } = 16_384;

    /// <summary>The maximum number of linearizable reads that wait for a read index.</summary>
    public int PendingReadsMax { get; init; } = 100_000;

    /// <summary>Bytes of proposals that may wait for the node loop.</summary>
    public long RequestBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>Bytes of messages from one peer that may wait for the node loop.</summary>
    public long PeerBytesMax { get; init; } = 32 * 1024 * 1024;

    /// <summary>The maximum bytes of entries that are submitted to the WAL but not yet durable.</summary>
    public long UnpersistedBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>The maximum bytes of entries that are proposed but not yet applied.</summary>
    public long UnappliedBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>Bytes of a snapshot written, read or loaded in one step.</summary>
    public int SnapshotStepBytes { get; init; } = 256 * 1024;

    /// <summary>The rate limit for writing a local snapshot, which shares the disk with client writes.</summary>
    public long SnapshotBytesPerSecond { get; init; } = 32 * 1024 * 1024;

    /// <summary>The limit in bytes per second for sending snapshots, to all peers together.</summary>
    public long SnapshotSendBytesPerSecond { get; init; } = 128 * 1024 * 1024;

    /// <summary>
    /// The minimum size of the cache for values read from disk, which is separate from the page cache; 0 disables it.
    /// The cache can grow into the unused part of a budget that it shares with the keys. That budget is 64 MiB or an
    /// eighth of the memory limit, whichever is smaller.
    /// </summary>
    public long ValueCacheBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>
    /// If the current state uses this much memory, it is unloaded before a leader's snapshot is loaded, so that memory
    /// never has to hold both. Reads fail during the load. A smaller state stays loaded and keeps serving reads.
    /// </summary>
    internal long UnloadBeforeInstallBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>The size of a snapshot chunk sent to a peer. The default stays off the large object heap.</summary>
    public int SnapshotChunkBytes { get; init; } = 64 * 1024;

    /// <summary>The maximum number of unacknowledged snapshot chunks.</summary>
    public int SnapshotWindow { get; init; } = 64;

    /// <summary>Bytes of the store that one step of compaction may rewrite.</summary>
    public int CompactStepBytes { get; init; } = 256 * 1024;

    /// <summary>Bytes of changes that are read for watchers in one step.</summary>
    public int WatchStepBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// The store size at which puts are rejected; null for no quota. The smallest quota in a cluster applies to all
    /// members. If this property is never set, it reads as etcd's default of 2 GiB, but the member derives its actual
    /// quota from the size of its file system. <see cref="MemberStatus.QuotaBytes"/> reports the quota in effect.
    /// </summary>
    public long? QuotaBytes { get; init => (field, _hasQuota) = (value, true); } = DefaultQuota.EtcdBytes;

    /// <summary>Whether <see cref="DefaultQuota"/> applies instead of <see cref="QuotaBytes"/>.</summary>
    internal bool HasDefaultQuota { get => field || !_hasQuota; init; }

    /// <summary>The default of <see cref="SlowApply"/>, as in etcd.</summary>
    public static TimeSpan UsualSlowApply => TimeSpan.FromMilliseconds(100);

    /// <summary>A batch whose apply takes longer is logged.</summary>
    public TimeSpan SlowApply { get; init; } = UsualSlowApply;

    /// <summary>
    /// The disk space to keep free, capped at 5% of the disk. Puts are rejected unless a quorum of members each have
    /// this much free space.
    /// </summary>
    public long DiskReserveBytes { get; init; } = UsualDiskReserveBytes;

    /// <summary>
    /// After a leader change, a proposal forwarded to the old leader may be missing from the new leader's log. This is
    /// how long to wait for the old leader to reject it before its outcome is reported as unknown. Null means one
    /// heartbeat interval.
    /// </summary>
    public TimeSpan? ForwardGrace { get; init; }

    /// <summary>
    /// The shortest pause between background integrity checks of the store's records. The checks of the files on disk
    /// use a longer pause.
    /// </summary>
    public TimeSpan ScrubRest { get; init => (field, _hasScrubRest) = (value, true); } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How often all stored data is verified in the background. The default is one day, or <see cref="ScrubRest"/> if
    /// that is set.
    /// </summary>
    public TimeSpan ScrubInterval
    {
        get => _scrubInterval ?? (_hasScrubRest ? ScrubRest : TimeSpan.FromDays(1));
        init => _scrubInterval = value;
    }

    /// <summary>How many bytes of records the scrubber verifies per heartbeat.</summary>
    internal int ScrubStepBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// How many times a member may repair its own corrupt state during the life of its process. The number is limited
    /// because each repair causes an election.
    /// </summary>
    public int RepairsMax { get; init; } = 3;

    /// <summary>
    /// How much history is kept before it is compacted automatically. Unless it is set, that is one hour: up to a week
    /// while the history is small, and less when memory, disk space or the quota runs out.
    /// </summary>
    public HistoryKept History { get; init => (field, _hasHistory) = (value, true); } = new(TimeSpan.FromHours(1));

    /// <summary>
    /// Whether <see cref="History"/> was left unset. If so, history may be compacted early when space runs low.
    /// </summary>
    internal bool HasDefaultHistory { get => field || !_hasHistory; init; }

    /// <summary>
    /// The number of snapshots to keep. An in-memory member keeps one, because older snapshots only guard against disk
    /// damage.
    /// </summary>
    internal int SnapshotsRetained => InMemory ? 1 : SnapshotsKept;

    /// <summary>
    /// The WAL settings. An in-memory member keeps no old WAL segments for reuse, and needs no protection against torn
    /// writes.
    /// </summary>
    internal WalOptions Log => InMemory
        ? new WalOptions
        {
            SegmentBytes = SegmentBytes,
            SpareSegmentsMax = 0,
            SegmentsAhead = 1,
            WholePages = false,
        }
        : new WalOptions { SegmentBytes = SegmentBytes };

    /// <summary>Watches the member's Raft messages and events; null except under <c>quorate dev</c>.</summary>
    internal IRaftObserver? Observer { get; init; }

    /// <summary>Ticks in an election timeout.</summary>
    public int ElectionTicks => Ticks(ElectionTimeout);

    /// <summary>Ticks from one heartbeat to the next.</summary>
    public int HeartbeatTicks => Ticks(HeartbeatInterval);

    /// <summary>Bytes of a snapshot that may be written in a tick.</summary>
    public long SnapshotBytesPerTick =>
        BytesPerTick(SnapshotBytesPerSecond);

    /// <summary>Converts bytes per second to bytes per tick. The result is at least 1.</summary>
    internal long BytesPerTick(long bytesPerSecond) => Math.Max(1, (long)(bytesPerSecond * TickInterval.TotalSeconds));

    /// <summary>The number of ticks in a span, at least 1.</summary>
    public int Ticks(TimeSpan span) =>
        (int)Math.Clamp(Math.Ceiling(span.TotalMilliseconds / TickInterval.TotalMilliseconds), 1, int.MaxValue);

    /// <summary>Returns an error message for each invalid setting.</summary>
    public IReadOnlyList<string> Validate()
    {
        var faults = new List<string>();
        RequireName("name", Name);
        RequirePeerUrls("advertised peer URLs", AdvertisePeerUrls);
        Require(
            AdvertiseClientUrls.Count <= CommandLimits.ClientUrlsMax
                && AdvertiseClientUrls.All(static url => MemberRules.FitsFrame(url, CommandLimits.MemberTextBytesMax)),
            $"at most {CommandLimits.ClientUrlsMax} client URLs are allowed, each with at most "
            + $"{CommandLimits.MemberTextBytesMax} bytes and no control characters");
        Require(DataDirectory.Length > 0, "data directory is required");
        Require(TickInterval > TimeSpan.Zero, "tick interval must be greater than 0");
        Require(HeartbeatInterval >= TickInterval, $"heartbeat interval must be at least {TickInterval}");
        Require(
            ElectionTimeout > HeartbeatInterval,
            $"election timeout ({Ms(ElectionTimeout)}) must be greater than heartbeat interval "
            + $"({Ms(HeartbeatInterval)})");
        Require(
            ElectionTimeoutMax is null || ElectionTimeoutMax >= ElectionTimeout,
            $"maximum election timeout must be at least the election timeout ({Ms(ElectionTimeout)})");
        Require(LeaderPriority >= 0, "leader priority must not be negative");
        Require(FeatureLevelMax is null or >= 1, "maximum feature level must be at least 1");
        Require(SnapshotCount >= 1, "snapshot count must be at least 1");
        Require(SnapshotLogBytes >= 1, "log size between snapshots must be at least 1 byte");
        Require(KeepEntries >= 0, "number of retained log entries must not be negative");
        Require(SnapshotBytesPerSecond >= 1, "snapshot write rate must be at least 1 byte per second");
        Require(SnapshotSendBytesPerSecond >= 1, "snapshot send rate must be at least 1 byte per second");
        Require(ValueCacheBytes is >= 0 and <= 1L << 40, "value cache size must be from 0 to 1 TiB");
        Require(_scrubInterval is not { Ticks: <= 0 }, "scrub interval must be greater than 0");
        Require(SnapshotsKept >= 1, "at least one snapshot must be kept");
        Require(
            SegmentBytes >= WalOptions.SegmentBytesMin,
            $"WAL segment size must be at least {WalOptions.SegmentBytesMin} bytes");
        Require(
            RequestsMax >= 1 && RequestBytesMax >= 1 && PendingReadsMax >= 1,
            "request queue size must be greater than 0");
        Require(PeerBytesMax >= 1, "peer queue size must be greater than 0");
        Require(UnpersistedBytesMax >= 1 && UnappliedBytesMax >= 1, "entry size limits must be at least 1 byte");
        Require(
            SnapshotStepBytes >= 1 && SnapshotChunkBytes >= 1 && SnapshotWindow >= 1,
            "snapshot step size must be greater than 0");
        Require(WatchStepBytes >= 1, "watch step size must be greater than 0");
        Require(DiskReserveBytes >= 0, "disk reserve must not be negative");
        Require(QuotaBytes is null or > 0, "storage quota must be at least 1 byte");
        Require(
            (History.Period is null || History.Period > TimeSpan.Zero) && History.Revisions >= 0,
            "history retention must be a positive duration or number of revisions");
        RequireStartList();
        return faults;

        void Require(bool condition, string fault)
        {
            if (!condition)
            {
                faults.Add(fault);
            }
        }

        void RequireName(string what, string name) => Require(
            name.Length > 0 && MemberRules.FindNameFault(name) is null,
            $"{what} must have 1 to {MemberRules.NameBytesMax} bytes and no control characters");

        // Checks only that the URLs fit in a handshake. Their syntax depends on the transport that dials them.
        void RequirePeerUrls(string what, IReadOnlyList<string> urls) => Require(
            urls.Count <= MemberRules.UrlsMax
                && urls.All(static url => url.Length > 0 && MemberRules.FitsFrame(url, MemberRules.UrlBytesMax)),
            $"{what} are limited to {MemberRules.UrlsMax}, each with 1 to {MemberRules.UrlBytesMax} bytes and no "
            + "control characters");

        void RequireStartList()
        {
            foreach (var (name, peerUrls) in InitialCluster)
            {
                if (name != Name)
                {
                    RequireName("a name in the initial cluster", name);
                }

                RequirePeerUrls($"the URLs of \"{name}\" in the initial cluster", peerUrls);
            }

            var names = InitialCluster.Select(member => member.Name).ToArray();
            Require(IsDistinct(names), "initial cluster lists a member twice");
            Require(
                names.Length == 0 || StartsUnconfigured || names.Contains(Name, StringComparer.Ordinal),
                $"initial cluster ({string.Join(", ", names)}) does not include this member ({Name})");
            var urls = InitialCluster.SelectMany(member => member.PeerUrls).ToArray();
            Require(IsDistinct(urls), "initial cluster lists a URL twice");
        }
    }

    /// <summary>A copy for an embedded node, whose client URLs may be unknown until its listeners are open.</summary>
    internal MemberOptions WithDerivedClientUrls()
    {
        var copy = (MemberOptions)MemberwiseClone();
        copy._derivesClientUrls = true;
        return copy;
    }

    /// <summary>
    /// Sets the client URLs, but only if these options came from <see cref="WithDerivedClientUrls"/> and have no client
    /// URLs yet.
    /// </summary>
    internal void DeriveClientUrls(IEnumerable<string> urls)
    {
        if (_derivesClientUrls && _clientUrls.Count == 0)
        {
            _clientUrls =
            [
                .. urls.Where(static url => MemberRules.FitsFrame(url, CommandLimits.MemberTextBytesMax))
                    .Distinct().Take(CommandLimits.ClientUrlsMax),
            ];
        }
    }

    internal RaftOptions ToRaftOptions(NodeId self, MemoryPlan memory) => new()
    {
        Self = self,
        ElectionTicks = ElectionTicks,
        ElectionTicksMax = ElectionTimeoutMax is { } longest ? Ticks(longest) : 0,
        HastensFirstElection = HastensFirstElection,
        StaggersElections = StaggersElections,
        RotatesElections = true,
        HeartbeatTicks = HeartbeatTicks,
        InflightMessagesMax = AppendsInFlightMax,
        InflightBytesMax = Math.Min(AppendBytesInFlightMax, memory.InFlightBytes),
        UnpersistedBytesMax = UnpersistedBytesMax,
        UnappliedBytesMax = Math.Min(UnappliedBytesMax, memory.BacklogBytes),
        NoopBytes = EntryRecord.SizeOf(payloadLength: 0),
    };

    private static bool IsDistinct(string[] texts) =>
        texts.Distinct(StringComparer.Ordinal).Count() == texts.Length;

    private static string Ms(TimeSpan span) => $"{span.TotalMilliseconds:0} ms";
}

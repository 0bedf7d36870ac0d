using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>The settings of one member. Every bound in the node is here, with its default.</summary>
public sealed class MemberOptions
{
    /// <summary>The default of <see cref="DiskReserveBytes"/>.</summary>
    public const long UsualDiskReserveBytes = 1024 * 1024 * 1024;

    private volatile IReadOnlyList<string> _clientUrls = [];
    private readonly bool _hasQuota;
    private readonly bool _hasHistory;
    private bool _derivesClientUrls;

    /// <summary>This member's name; with a start list, the line of the list that is this member.</summary>
    public required string Name { get; init; }

    /// <summary>Nobody has said the name: a data directory that has another one keeps it, and is not refused.</summary>
    public bool NameIsAssumed { get; init; }

    /// <summary>Where log, snapshots and identity are kept.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>
    /// Who the cluster starts with. Once there is a data directory, that says who the members are; the addresses here
    /// are then only tried beside those that it knows, so that members which have all moved find each other.
    /// </summary>
    public required IReadOnlyList<StartMember> InitialCluster { get; init; }

    /// <summary>
    /// A new data directory belongs to no cluster: the node waits, with an empty log, until a member of one reaches it.
    /// </summary>
    public bool StartsUnconfigured { get; init; }

    /// <summary>
    /// Nothing is written to a disk: all is lost when the process ends. The files in memory are given by the program
    /// that starts the member; this setting only makes it keep less in them.
    /// </summary>
    public bool InMemory { get; init; }

    /// <summary>Keeps clusters with equal start lists apart.</summary>
    public string InitialClusterToken { get; init; } = "etcd-cluster";

    /// <summary>Where others reach our Raft listener; told to them in the handshake.</summary>
    public IReadOnlyList<string> AdvertisePeerUrls { get; init; } = [];

    /// <summary>
    /// Nobody has said those URLs: a member whose cluster knows it under others does not ask to be moved to these.
    /// </summary>
    public bool AdvertisedIsAssumed { get; init; }

    /// <summary>Where clients reach us; published through the log, used for redirects.</summary>
    public IReadOnlyList<string> AdvertiseClientUrls { get => _clientUrls; init => _clientUrls = value; }

    /// <summary>The first start goes on when a majority of the list has been met, not all of it.</summary>
    public bool BootstrapQuorum { get; init; }

    /// <summary>How long one tick is.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Time from one heartbeat to the next.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Shortest election timeout.</summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(1000);

    /// <summary>Longest election timeout; each is drawn between the two. Null: twice the shortest.</summary>
    public TimeSpan? ElectionTimeoutMax { get; init; }

    /// <summary>
    /// Whether the first election after a start waits for a few heartbeats only, and a lone voter for nothing. As
    /// etcd's <c>--initial-election-tick-advance</c>.
    /// </summary>
    public bool HastensFirstElection { get; init; } = true;

    /// <summary>Whether followers divide the span of election timeouts among them; else each draws from all.</summary>
    public bool StaggersElections { get; init; } = true;

    /// <summary>Applied entries from one snapshot to the next.</summary>
    public long SnapshotCount { get; init; } = 100_000;

    /// <summary>
    /// Applied bytes from one snapshot to the next, if that comes before <see cref="SnapshotCount"/>; as much as a
    /// snapshot takes, if that is more.
    /// </summary>
    public long SnapshotLogBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// Applied entries that stay in the log behind a snapshot, for slow followers; no more of them than
    /// <see cref="SnapshotLogBytes"/>.
    /// </summary>
    public long KeepEntries { get; init; } = 5_000;

    /// <summary>Snapshots kept on disk.</summary>
    public int SnapshotsKept { get; init; } = 3;

    /// <summary>Bytes of one log segment.</summary>
    public int SegmentBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>Bytes of recent entries kept in memory for slow followers.</summary>
    public long EntryCacheBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>Proposals and reads that may wait for the node loop, each.</summary>
    public int RequestsMax { get; init; } = 16_384;

    /// <summary>Linearizable reads that may wait for their index.</summary>
    public int PendingReadsMax { get; init; } = 100_000;

    /// <summary>Bytes of proposals that may wait for the node loop.</summary>
    public long RequestBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>Bytes of messages from one peer that may wait for the node loop.</summary>
    public long PeerBytesMax { get; init; } = 32 * 1024 * 1024;

    /// <summary>Bytes of entries handed to the disk and not acknowledged.</summary>
    public long UnpersistedBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>Bytes of entries proposed and not applied.</summary>
    public long UnappliedBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>Bytes of a snapshot written, read or loaded in one step.</summary>
    public int SnapshotStepBytes { get; init; } = 256 * 1024;

    /// <summary>Bytes a second at which a snapshot of our own is written, beside the writes of clients.</summary>
    public long SnapshotBytesPerSecond { get; init; } = 32 * 1024 * 1024;

    /// <summary>The limit in bytes per second for sending snapshots, to all peers together.</summary>
    public long SnapshotSendBytesPerSecond { get; init; } = 128 * 1024 * 1024;

    /// <summary>
    /// The size of the cache for values that were read from disk, in addition to the page cache; 0 disables it. While
    /// the keys take less than 64 MiB, or an eighth of the memory limit, the cache grows into the rest of that.
    /// </summary>
    public long ValueCacheBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>
    /// A state that takes this much memory is dropped before a leader's snapshot is loaded, so that two never have to
    /// fit. Reads fail meanwhile. A smaller state keeps serving them.
    /// </summary>
    internal long UnloadBeforeInstallBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>Bytes of one snapshot chunk on its way to a peer; too few for an array to be a large object.</summary>
    public int SnapshotChunkBytes { get; init; } = 64 * 1024;

    /// <summary>Snapshot chunks sent and not acknowledged.</summary>
    public int SnapshotWindow { get; init; } = 8;

    /// <summary>Bytes of the store that one step of compaction may rewrite.</summary>
    public int CompactStepBytes { get; init; } = 256 * 1024;

    /// <summary>Bytes of changes that are read for watchers in one step.</summary>
    public int WatchStepBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// The store size at which puts are rejected; null for no quota. The smallest quota in a cluster applies to all.
    /// Unless it is set, this reads 2 GiB and the member derives its quota from the size of its file system.
    /// <see cref="MemberStatus.QuotaBytes"/> has the quota in use.
    /// </summary>
    public long? QuotaBytes { get; init => (field, _hasQuota) = (value, true); } = DefaultQuota.EtcdBytes;

    /// <summary>Whether <see cref="DefaultQuota"/> applies instead of <see cref="QuotaBytes"/>.</summary>
    internal bool HasDefaultQuota { get => field || !_hasQuota; init; }

    /// <summary>The default of <see cref="SlowApply"/>, as in etcd.</summary>
    public static TimeSpan UsualSlowApply => TimeSpan.FromMilliseconds(100);

    /// <summary>A batch whose apply takes longer is logged.</summary>
    public TimeSpan SlowApply { get; init; } = UsualSlowApply;

    /// <summary>
    /// What is to stay free on the disk, but no more than 5 % of it. Puts stop while no quorum has so much.
    /// </summary>
    public long DiskReserveBytes { get; init; } = UsualDiskReserveBytes;

    /// <summary>
    /// How long a proposal that was forwarded to a leader waits for that one's refusal, once the log of the next leader
    /// has come without it. Then its outcome is unknown. Null: one heartbeat.
    /// </summary>
    public TimeSpan? ForwardGrace { get; init; }

    /// <summary>The rest between two checks of all records; that between two checks of the files is longer.</summary>
    public TimeSpan ScrubRest { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How many bytes of records the scrubber verifies per heartbeat.</summary>
    internal int ScrubStepBytes { get; init; } = 1024 * 1024;

    /// <summary>How often one process repairs a corrupt state. Each time costs the cluster an election.</summary>
    public int RepairsMax { get; init; } = 3;

    /// <summary>
    /// How much history is kept before it is compacted automatically. Unless it is set, that is one hour, or less when
    /// memory runs low.
    /// </summary>
    public HistoryKept History { get; init => (field, _hasHistory) = (value, true); } = new(TimeSpan.FromHours(1));

    /// <summary>Whether the operator has left <see cref="History"/> unset, so that it may be shortened.</summary>
    internal bool HasDefaultHistory { get => field || !_hasHistory; init; }

    /// <summary>Snapshots that stay. In memory one is enough: the older ones are there for damage of a disk.</summary>
    internal int SnapshotsRetained => InMemory ? 1 : SnapshotsKept;

    /// <summary>
    /// Settings of the log. In memory a trimmed segment is given back, not kept for the next use, and nothing is torn.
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

    /// <summary>A rate in bytes per tick, at least 1.</summary>
    internal long BytesPerTick(long bytesPerSecond) => Math.Max(1, (long)(bytesPerSecond * TickInterval.TotalSeconds));

    /// <summary>The number of ticks in a span, at least 1.</summary>
    public int Ticks(TimeSpan span) =>
        (int)Math.Clamp(Math.Ceiling(span.TotalMilliseconds / TickInterval.TotalMilliseconds), 1, int.MaxValue);

    /// <summary>Lists every setting that cannot be; empty when all are good.</summary>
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
        Require(SnapshotCount >= 1, "snapshot count must be at least 1");
        Require(SnapshotLogBytes >= 1, "log size between snapshots must be at least 1 byte");
        Require(KeepEntries >= 0, "number of retained log entries must not be negative");
        Require(SnapshotBytesPerSecond >= 1, "snapshot write rate must be at least 1 byte per second");
        Require(SnapshotSendBytesPerSecond >= 1, "snapshot send rate must be at least 1 byte per second");
        Require(ValueCacheBytes is >= 0 and <= 1L << 40, "value cache size must be from 0 to 1 TiB");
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

        // Only what a handshake needs. The syntax of a URL depends on the transport that dials it.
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

    /// <summary>Sets the client URLs of a copy from <see cref="WithDerivedClientUrls"/> that has none yet.</summary>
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

    internal RaftOptions ToRaftOptions(NodeId self) => new()
    {
        Self = self,
        ElectionTicks = ElectionTicks,
        ElectionTicksMax = ElectionTimeoutMax is { } longest ? Ticks(longest) : 0,
        HastensFirstElection = HastensFirstElection,
        StaggersElections = StaggersElections,
        HeartbeatTicks = HeartbeatTicks,
        UnpersistedBytesMax = UnpersistedBytesMax,
        UnappliedBytesMax = UnappliedBytesMax,
        NoopBytes = EntryRecord.SizeOf(payloadLength: 0),
    };

    private static bool IsDistinct(string[] texts) =>
        texts.Distinct(StringComparer.Ordinal).Count() == texts.Length;

    private static string Ms(TimeSpan span) => $"{span.TotalMilliseconds:0} ms";
}

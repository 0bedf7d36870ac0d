using Microsoft.Extensions.Logging;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// The resources that all Raft groups of a process share: the data directory and its identity, the WAL, the peer links
/// and the background loop. Each <see cref="RaftGroup"/> opens its own part of them.
/// </summary>
internal sealed class MemberProcess : IDisposable
{
    private readonly DataDirectory _directory;
    private readonly Wal _wal;

    /// <param name="options">The settings.</param>
    /// <param name="seams">The external dependencies.</param>
    /// <param name="directory">The data directory. This object takes ownership.</param>
    /// <param name="wal">The directory's WAL. This object takes ownership.</param>
    /// <param name="notes">The known directory ids of the peers.</param>
    /// <param name="membership">The membership state to report in handshakes.</param>
    public MemberProcess(
        MemberOptions options, MemberSeams seams, DataDirectory directory, Wal wal, PeerNotes notes,
        MembershipState membership)
    {
        _directory = directory;
        _wal = wal;
        Options = options;
        Seams = seams;
        Notes = notes;
        QuotaBytes = ComputeQuotaBytes(options, seams);
        Identity = IdentityOf(directory, seams.Random);
        Recovered = directory.Recovery;
        Logger = seams.Loggers.CreateLogger("Quorate.Node");
        Metrics = new NodeMetrics(seams.Meters, seams.Stopwatch);
        Facts = new StorageLogger(Logger, Metrics);
        Log = new LogWriter(wal, seams.LogDisk, Metrics);
        Files = new DirectoryMonitor(directory, wal, options, Logger) { WipedNodeGuard = CreateGuard(membership) };
        Background = new BackgroundLoop(wal, Log, directory, Files, Facts, Options.ElectionTicks);
        Log.SegmentWanted = Background.Prepare;
        ClusterClock = new ClusterClock(Identity.Self, seams.Clock ?? seams.Stopwatch, Logger);
        Hub = new PeerHub(
            HubOptions(membership), seams.Transport, seams.Random, Logger, new PeerMetrics(seams.Meters));
        Facts.Log(directory.TakeFacts());
        Facts.Log(wal.RecoveryFacts);
    }

    public MemberOptions Options { get; }

    /// <summary>The external dependencies, which the simulator replaces.</summary>
    public MemberSeams Seams { get; }

    /// <summary>The quota at startup; null for none.</summary>
    public long? QuotaBytes { get; }

    /// <summary>The highest feature level that this member both supports and allows.</summary>
    public uint AllowedLevel => Math.Min(Seams.State.FeatureLevel, (uint?)Options.FeatureLevelMax ?? uint.MaxValue);

    public MemberIdentity Identity { get; }

    /// <summary>The quorum recovery that created this directory, or null.</summary>
    public RecoveryNote? Recovered { get; }

    public ILogger Logger { get; }

    public NodeMetrics Metrics { get; }

    /// <summary>Logs storage events.</summary>
    public StorageLogger Facts { get; }

    /// <summary>The known directory ids of the peers.</summary>
    public PeerNotes Notes { get; }

    public Wal Wal => _wal;

    /// <inheritdoc cref="DataDirectory.HasWalDisk"/>
    public bool HasWalDisk => _directory.HasWalDisk;

    public LogWriter Log { get; }

    /// <summary>Manages the network connections to the other members.</summary>
    public PeerHub Hub { get; }

    public ClusterClock ClusterClock { get; }

    public BackgroundLoop Background { get; }

    public DirectoryMonitor Files { get; }

    /// <summary>Deletes the files that were set aside as damaged, if a leader's snapshot needs their space.</summary>
    public void FreeSpaceFor(long snapshotBytes)
    {
        if (Seams.MeasureDisk?.Invoke() is not { } disk)
        {
            return;
        }

        // Require twice the snapshot's size, because the new state also needs space to grow and to be rewritten.
        var usableBytes = disk.FreeBytes - disk.Reserve(Options.DiskReserveBytes);
        if (usableBytes / 2 >= snapshotBytes)
        {
            return;
        }

        var hasDeletedFiles = _directory.RemoveDamaged();
        if (hasDeletedFiles)
        {
            Logger.DamagedFilesDeleted(_directory.Path);
        }
    }

    /// <summary>Waits for the WAL write in progress, and closes the files.</summary>
    public void Dispose()
    {
        Log.Dispose();
        _wal.Dispose();
        _directory.Dispose();
    }

    /// <inheritdoc/>
    public override string ToString() => $"{Identity.Name} ({Identity.Self}) on {_directory.Path}";

    private static MemberIdentity IdentityOf(DataDirectory directory, IRandomSource random)
    {
        var stored = directory.Identity;
        return new MemberIdentity(stored.Member, stored.Cluster, stored.Directory, stored.Name, random.Next() | 1);
    }

    private WipedNodeGuard? CreateGuard(MembershipState membership)
    {
        var guard = new WipedNodeGuard(Options, () => membership.WasEmpty, Logger);
        if (_directory.HasConflictMarker())
        {
            guard.Resume(Identity.Name);
            return guard;
        }

        var hasMemberList = Options.InitialCluster.Count > 0 && !Options.InitialClusterIsAssumed;
        return Options.StartsUnconfigured || hasMemberList ? null : guard;
    }

    private PeerHubOptions HubOptions(MembershipState membership) => new()
    {
        Self = Identity.Self,
        Name = Identity.Name,
        ClusterId = Identity.ClusterId,
        DirectoryId = Identity.DirectoryId,
        BootNonce = Identity.BootNonce,
        AdvertisedPeerUrls = Options.AdvertisePeerUrls,
        AdvertisedClientUrls = Options.AdvertiseClientUrls,
        AnswerToHttp = Seams.AnswerToHttp,
        SaidAddresses =
        [
            .. _directory.Addresses.Select(static noted => new StartMember(noted.Member, noted.PeerUrls)),
            .. Options.InitialCluster,
        ],
        Stopwatch = Seams.Stopwatch,
        ClusterClock = ClusterClock,
        WipedNodeGuard = Files.WipedNodeGuard,
        BootstrapToken = _directory.Identity.Token,
        Members = () => membership.Roster.Members,
        KnownDirectory = membership.DirectoryOf,
        State = () => membership.State,
        FeatureLevel = Seams.State.FeatureLevel,
        FeatureLevelMax = (uint?)Options.FeatureLevelMax,
        Build = Seams.Build,
        LevelInForce = () => membership.FeatureLevel,
        HeartbeatInterval = Options.HeartbeatInterval,
        ElectionTimeout = Options.ElectionTimeout,
        RedialTicksMax = Options.ElectionTicks,
        HandshakeTicksMax = Math.Max(PeerHubOptions.UsualHandshakeTicks, 3 * Options.ElectionTicks),
        SilenceTicksMax = PeerHubOptions.SilenceTicksFor(Options.ElectionTicks),
        PatienceTicks = 10 * Options.ElectionTicks,
        FarewellTicks = 10 * Options.ElectionTicks,
    };

    private static long? ComputeQuotaBytes(MemberOptions options, MemberSeams seams)
    {
        if (!options.HasDefaultQuota)
        {
            return options.QuotaBytes;
        }

        if (options.InMemory)
        {
            return DefaultQuota.InMemory(seams.MemoryLimitBytes);
        }

        return DefaultQuota.OnDisk(seams.MeasureDisk?.Invoke()?.TotalBytes);
    }
}

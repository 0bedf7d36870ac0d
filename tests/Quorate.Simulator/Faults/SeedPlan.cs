namespace Quorate.Simulator;

/// <summary>
/// A seed's cluster shape and enabled faults. Each fault is enabled with probability one half (swarm testing), so that
/// some runs explore a few faults in depth.
/// </summary>
internal sealed class SeedPlan
{
    public SeedPlan(SimRandom random, Workload workload)
    {
        Voters = workload.Voters ?? random.Pick([1, 3, 3, 3, 3, 5]);
        Clients = workload.TransactionClients + workload.LockClients + workload.AuthClients > 0
            || workload.ServiceClients + workload.HistoryClients + workload.GreedyTenants > 0
            ? 0
            : random.Between(3, 20);
        ElectionTicks = random.Between(10, 50);
        HeartbeatTicks = Math.Max(1, ElectionTicks / random.Between(4, 10));
        SnapshotCount = workload.SnapshotCount ?? random.Between(5, 500);
        KeepEntries = workload.KeepEntries ?? (random.Below(2) == 0 ? random.Below(20) : random.Below(500));
        DiskBytes = workload.DiskBytes;
        SegmentBytes = 16_384 * (DiskBytes is null ? random.Pick([1, 1, 2, 4, 8]) : random.Pick([4, 8]));
        SnapshotChunkBytes = workload.SnapshotChunkBytes ?? random.Pick([256, 4096, 128 * 1024]);
        SnapshotStepBytes = random.Pick([512, 4096, 256 * 1024]);
        EntryCacheBytes = random.Pick([1, 16 * 1024, 16 * 1024 * 1024]);
        IsDistant = random.Fork("distant").Chance(workload.DistantChance) && Voters > 1;
        Bounds = new SeedBounds(random.Fork("bounds"));
        Keys = random.Between(2, 200);
        ThinkUs = random.Between(5, 150) * 1000L;
        FaultUs = (workload.FaultSeconds ?? random.Between(60, 75)) * 1_000_000L;
        IsDiskStrict = random.Chance(0.5);
        IsWarmedUp = random.Chance(0.9);
        IsPoisoned = random.Chance(workload.PoisonChance);
        var kinds = Draw(random.Fork("swarm"), workload);
        if (random.Fork("odd requests").Chance(workload.OddChance))
        {
            kinds.Add(FaultKind.OddRequest);
        }

        if (random.Fork("partial links").Chance(workload.PartialChance))
        {
            kinds.UnionWith([FaultKind.LargePacketsLost, FaultKind.ConnectionStalled, FaultKind.BandwidthShared]);
        }

        if (random.Fork("copies").Chance(workload.CopyChance))
        {
            kinds.Add(FaultKind.DirectoryCopied);
        }

        FaultKinds = kinds;
        Spares = random.Fork("spares").Below(3) + 1;
        WatchClients = workload.WatchClients ?? random.Fork("watch clients").Below(4);
        WatchStepBytes = random.Fork("watch step").Pick([1, 500, 1 << 20]);
        StoreSegmentBytes = workload.StoreSegmentBytes ?? (random.Fork("store segments").Pick([4, 16, 64, 256]) << 10);
        LinksAllValues = random.Fork("links").Chance(0.3);
        UnloadsBeforeInstall = random.Fork("unload").Chance(0.5);
        SnapshotSendBytesPerSecond = random.Fork("send rate").Pick([256, 128 << 10, 128 << 10]) << 10;
        ValueCacheBytes = random.Fork("value cache").Pick([0, 4096, 64 * 1024]);
        DelaysIdleTicks = random.Fork("idle ticks").Chance(0.5);
        ScrubSeconds = random.Fork("scrub").Pick([2, 10, 10]);
        HistorySeconds = Has(FaultKind.OwnCompaction) ? random.Fork("history").Between(1, 20) : 0;
        Spares = workload.Spares ?? (Has(FaultKind.MemberAdded) && Has(FaultKind.MemberRemoved) ? Spares : 0);

        // Distant machines run with the default timeouts and snapshot chunks, which must work unchanged.
        if (IsDistant)
        {
            (ElectionTicks, HeartbeatTicks, SnapshotChunkBytes) = (100, 10, 64 * 1024);
        }

        // Repairing a damaged value needs a peer's copy, so inject bit rot only with three or more voters and fixed
        // membership, unless the workload forces it.
        if (Voters < 3 || Spares > 0 || !random.Fork("rot").Chance(workload.RotChance))
        {
            kinds.ExceptWith(StoreRot.Kinds.Except(workload.Always));
        }
    }

    public int Voters { get; }

    /// <summary>The number of machines that start unconfigured; 0 if the seed has no membership changes.</summary>
    public int Spares { get; }

    public int Machines => Voters + Spares;

    /// <summary>Whether the machines are far apart; see <see cref="Regions"/>.</summary>
    public bool IsDistant { get; }

    public int Clients { get; }

    /// <summary>The number of additional clients that watch.</summary>
    public int WatchClients { get; }

    public int WatchStepBytes { get; }

    /// <summary>How many seconds of history automatic compaction keeps; 0 if clients compact instead.</summary>
    public int HistorySeconds { get; }

    /// <summary>Whether the production <c>Ticker</c> delivers the ticks, which it delays on an idle node.</summary>
    public bool DelaysIdleTicks { get; }

    /// <summary>The pause between scrubs, the background scans that look for damaged values.</summary>
    public int ScrubSeconds { get; }

    public int ElectionTicks { get; }

    public int HeartbeatTicks { get; }

    public int SnapshotCount { get; }

    public int KeepEntries { get; }

    public int SegmentBytes { get; }

    /// <summary>The size of a store segment file. For WAL segments, see <see cref="SegmentBytes"/>.</summary>
    public int StoreSegmentBytes { get; }

    /// <inheritdoc cref="Workload.DiskBytes"/>
    public long? DiskBytes { get; }

    public int ValueCacheBytes { get; }

    /// <summary>
    /// Whether checkpoints leave values of every size in the WAL files, and hard-link those files instead of copying
    /// the values. Normally only large values are handled this way.
    /// </summary>
    public bool LinksAllValues { get; }

    /// <summary>
    /// Whether a member frees its in-memory keys before it loads a snapshot. In production, members do this when their
    /// state is large.
    /// </summary>
    public bool UnloadsBeforeInstall { get; }

    public int SnapshotSendBytesPerSecond { get; }

    public int SnapshotChunkBytes { get; }

    public int SnapshotStepBytes { get; }

    public int EntryCacheBytes { get; }

    /// <summary>The queue capacities.</summary>
    public SeedBounds Bounds { get; }

    public int Keys { get; }

    /// <summary>The mean time between a response and the client's next request.</summary>
    public long ThinkUs { get; }

    /// <summary>The duration of the fault phase.</summary>
    public long FaultUs { get; }

    /// <summary>Whether a power failure drops every directory entry that was not synced.</summary>
    public bool IsDiskStrict { get; }

    /// <summary>Whether faults are delayed to give the cluster time to elect its first leader.</summary>
    public bool IsWarmedUp { get; }

    /// <summary>Whether freed store memory is overwritten, to detect use after free.</summary>
    public bool IsPoisoned { get; }

    /// <summary>The faults that this seed enables.</summary>
    public IReadOnlySet<FaultKind> FaultKinds { get; }

    public long ElectionTimeoutUs => ElectionTicks * 10_000L;

    public bool Has(FaultKind kind) => FaultKinds.Contains(kind);

    public override string ToString() =>
        $"voters={Voters} spares={Spares} clients={Clients}+{WatchClients} "
        + $"election={ElectionTicks} heartbeat={HeartbeatTicks} distant={IsDistant} "
        + $"snapshot={SnapshotCount} keep={KeepEntries} segment={SegmentBytes} keys={Keys} {Bounds} "
        + $"store=[{StoreSegmentBytes} {ValueCacheBytes} {SnapshotSendBytesPerSecond} {UnloadsBeforeInstall}] "
        + $"links={LinksAllValues} faults=[{string.Join(' ', FaultKinds.Order().Select(FaultTable.NameOf))}]";

    private static HashSet<FaultKind> Draw(SimRandom random, Workload workload)
    {
        var drawn = new HashSet<FaultKind>();
        foreach (var kind in Enum.GetValues<FaultKind>())
        {
            // Draw a random number for every fault kind, so that a workload that forces one kind does not change the
            // draws for the others.
            var isDrawn = random.Chance(0.5) && !FaultTable.IsAskedFor(kind);
            if (isDrawn ? !workload.Never.Contains(kind) : workload.Always.Contains(kind))
            {
                drawn.Add(kind);
            }
        }

        return drawn;
    }
}

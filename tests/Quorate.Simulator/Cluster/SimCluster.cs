using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Simulates one seed: nodes, network, clients and faults, all on one thread in virtual time. The first phase injects
/// faults. The second restores a connected quorum, which must then make progress.
/// </summary>
internal sealed class SimCluster : IDisposable
{
    private const long WarmUpUs = 20_000_000;
    private readonly SimRandom _random;
    private readonly SimRandom _quiet;
    private readonly RunOptions _options;
    private readonly FaultDriver _faults;
    private readonly Administrator _administrator;
    private readonly Relocator _relocator;
    private readonly Restorer _restorer;
    private readonly DirectoryCopies _copies;
    private readonly PausedOriginals _pausedOriginals;
    private readonly LateLeader _lateLeader;
    private readonly LogLoss _logLoss;
    private readonly AbandonedLeases _abandonedLeases;
    private readonly LockClients _locks;
    private readonly AuthClients _auth;
    private readonly RebuildChecker _rebuilds;
    private readonly SegmentChecker _segments;
    private readonly SpreadDamage _damage;
    private readonly DirectoryChecker _directories;
    private readonly Regions _regions;
    private readonly AwakeClock _awake;
    private readonly List<SimClient> _clients = [];
    private ulong _hash = 14695981039346656037UL;

    public SimCluster(ulong seed, RunOptions options)
    {
        Seed = seed;
        _options = options;
        _random = new SimRandom(seed);
        _quiet = _random.Fork("quiet");
        Plan = new SeedPlan(_random.Fork("plan"), options.Workload);
        Loggers = options.Loggers;
        Network = new SimNetwork(Events, _random.Fork("network"), Table);
        Operations = new OperationBook(Plan, Table);

        // The lease checker measures the age of leases with this clock. Like the nodes' own timers, it counts only the
        // start of a pause of all machines: three heartbeat intervals or 0.2 s, whichever is longer.
        _awake = new AwakeClock(Events, Math.Max(30_000L * Plan.HeartbeatTicks, 200_000));
        Checker = new ClusterChecker(Plan.Machines, Plan.ElectionTicks, History)
        {
            FindOperation = Operations.Find,
            Leases = new LeaseChecker(_awake, History, Table),
            Features = new FeatureBook(Plan.Machines, options.Workload.UpgradesFrom),
            Revisions = options.Workload.HistoryClients > 0 ? new RevisionChecker(this, _random.Fork("reads")) : null,
            LeaseTimes = new LeaseTimeChecker(Events, History),
            Auth = options.Workload.AuthClients + options.Workload.ServiceClients > 0 ? new AuthChecker(Table) : null,
        };
        Atlas = new FaultAtlas(this);
        for (var number = 0; number < Plan.Machines; number++)
        {
            Nodes.Add(new SimNode(this, number, _random.Fork($"node {number}")));
        }

        for (var number = 0; number < Plan.Clients; number++)
        {
            _clients.Add(new SimClient(this, number, _random.Fork($"client {number}")));
        }

        _administrator = new Administrator(this, _random.Fork("administrator"));
        Upgrader = new Upgrader(this, _random.Fork("upgrader"));
        _relocator = new Relocator(this, _random.Fork("relocator"));
        _restorer = new Restorer(this, _random.Fork("restorer"));
        _copies = new DirectoryCopies(this, _random.Fork("copies"));
        Resumed = new ResumedMachines(this, _random.Fork("resumed machines"));
        _pausedOriginals = new PausedOriginals(this, _random.Fork("paused originals"));
        _lateLeader = new LateLeader(this, _random.Fork("late leader"));
        _logLoss = new LogLoss(this, _random.Fork("log loss"));
        Corrupter = new Corrupter(this, _random.Fork("corrupter"));
        _abandonedLeases = new AbandonedLeases(this, _random.Fork("abandoned leases"));
        _rebuilds = new RebuildChecker(this, _random.Fork("rebuilds"));
        _regions = new Regions(this, _random.Fork("regions"));
        _segments = new SegmentChecker(this);
        _damage = new SpreadDamage(this, _random.Fork("spread damage"));
        _directories = new DirectoryChecker(this, _random.Fork("directories"));
        Traps = new StoreTraps(this, _random.Fork("store traps"), options.Workload);
        Watches = new WatchClients(this, _random.Fork("watches"));
        Transactions = new TxnClients(this, options.Workload.TransactionClients, _random.Fork("transactions"));
        _locks = new LockClients(this, options.Workload, _random.Fork("locks"));
        _auth = new AuthClients(this, options.Workload.AuthClients, _random.Fork("auth"));
        Services = options.Workload.ServiceClients > 0
            ? new ServiceClients(this, options.Workload.ServiceClients, _random.Fork("services"))
            : null;
        HistoryClients = options.Workload.HistoryClients > 0
            ? new HistoryClients(this, options.Workload.HistoryClients, _random.Fork("history clients"))
            : null;
        Tenants = options.Workload.GreedyTenants > 0
            ? new TenantClients(this, options.Workload.GreedyTenants, _random.Fork("tenants"))
            : null;
        Network.RefusesAtEmptyAddresses = Plan.Has(FaultKind.ClusterMoved);
        _faults = new FaultDriver(this, _random.Fork("faults"), options.Workload);
    }

    public ulong Seed { get; }

    /// <summary>The ID of the checked cluster; 0 until its first node has started.</summary>
    public UInt128 Id { get; set; }

    public SeedPlan Plan { get; }

    public EventQueue Events { get; } = new();

    public FaultTable Table { get; } = new();

    public SimNetwork Network { get; }

    public HistoryChecker History { get; } = new();

    public ClusterChecker Checker { get; }

    public OperationBook Operations { get; }

    /// <summary>Limits which machines may lose data.</summary>
    public FaultAtlas Atlas { get; }

    public Upgrader Upgrader { get; }

    public Corrupter Corrupter { get; }

    public ResumedMachines Resumed { get; }

    public StoreTraps Traps { get; }

    /// <summary>The watch clients.</summary>
    public WatchClients Watches { get; }

    /// <summary>The transaction clients.</summary>
    public TxnClients Transactions { get; }

    /// <summary>The clients of the service layer; null in workloads without them.</summary>
    public ServiceClients? Services { get; }

    /// <summary>
    /// The clients that revert, copy, move and purge keys and set policies; null in workloads without them.
    /// </summary>
    public HistoryClients? HistoryClients { get; }

    public TenantClients? Tenants { get; }

    public List<SimNode> Nodes { get; } = [];

    /// <summary>All machines except those that belong to a separate cluster, which the checkers ignore.</summary>
    public IReadOnlyList<SimNode> WatchedNodes => Plan.Spares == 0 ? Nodes : Nodes.FindAll(node => !node.IsForeign);

    public ILoggerFactory Loggers { get; }

    /// <summary>Whether faults are being injected.</summary>
    public bool IsFaulty { get; private set; }

    /// <summary>Whether tracing is enabled.</summary>
    public bool IsTraced => _options.Trace is not null;

    /// <summary>The duration of a tick.</summary>
    public long TickUs => 10_000;

    /// <summary>A hash of all events, in order.</summary>
    public ulong Hash => _hash;

    /// <summary>The virtual time that passed.</summary>
    public long ElapsedUs => Events.Now;

    /// <summary>Runs the whole seed.</summary>
    /// <exception cref="CheckerException">An invariant was violated.</exception>
    public void Run()
    {
        _regions.Begin();
        foreach (var node in Nodes)
        {
            node.Start();
        }

        if (Plan.IsWarmedUp)
        {
            RunUntil(
                () => Nodes[..Plan.Voters].All(node => node.Member?.Core.CommitIndex.Value > 1), WarmUpUs,
                "first leader");
        }

        if (Plan.DiskBytes is { } diskBytes)
        {
            _directories.Begin(Plan.ElectionTimeoutUs);
            new SpaceExhaustion(this, _random.Fork("space"), diskBytes).Run();
            _directories.Check();
            return;
        }

        for (var round = 0; round < _options.Workload.Rounds; round++)
        {
            Transactions.Begin();
            _locks.Begin();
            _auth.Begin();
            Services?.Begin();
            HistoryClients?.Begin();
            Tenants?.Begin();
            IsFaulty = true;
            Traps.Begin();
            _faults.Begin();
            _administrator.Begin();
            Upgrader.Begin();
            _relocator.Begin();
            _restorer.Begin();
            _copies.Begin();
            Resumed.Begin();
            _pausedOriginals.Begin();
            _lateLeader.Begin();
            _logLoss.Begin();
            Corrupter.Begin();
            _damage.Begin();
            Watches.Begin();
            _rebuilds.Begin();
            _clients.ForEach(client => client.Resume());
            _directories.Begin(Plan.FaultUs / _options.Workload.Rounds);
            RunFor(Plan.FaultUs / _options.Workload.Rounds);
            _directories.Check();
            IsFaulty = false;
            _regions.End();
            _restorer.End();
            _copies.End();
            _pausedOriginals.End();
            Resumed.End();
            _logLoss.End();
            Corrupter.RequireEnd();
            var core = _faults.Heal();
            if (!TryRecover(core))
            {
                // No member has the data to continue, but what the cluster has done so far must still be correct.
                History.Judge();
                return;
            }

            _regions.RequireProgress(MembersAmong(core));
            Services?.RequireService(MembersAmong(core));
            HistoryClients?.RequireRecovery(core);
            Tenants?.RequireSpace(core);
            if (round == _options.Workload.Rounds - 1)
            {
                _abandonedLeases.RequireEnd(core);
            }

            Watches.RequireAllHeard(core);
            _segments.RequireNoLeak(MembersAmong(core));
        }

        _damage.RequireExactLoss();
        History.Finish();
        Checker.Changes.Judge();
    }

    /// <summary>Frees the memory of processes that are still running.</summary>
    public void Dispose()
    {
        _copies.Dispose();
        Resumed.Dispose();
        _pausedOriginals.Dispose();
        foreach (var node in Nodes)
        {
            node.Dispose();
        }
    }

    /// <summary>
    /// Builds the options that a node starts with. Only their peer addresses can change between restarts.
    /// </summary>
    public MemberOptions OptionsOf(int number) => new()
    {
        Name = $"n{number + 1}",
        DataDirectory = "/data",
        StartsUnconfigured = Nodes[number].Begins == Beginning.Unconfigured,
        InitialCluster = StartListOf(Nodes[number]),
        AdvertisePeerUrls = [Nodes[number].Url],
        TickInterval = TimeSpan.FromMilliseconds(10),
        HeartbeatInterval = TimeSpan.FromMilliseconds(10 * Plan.HeartbeatTicks),
        ElectionTimeout = TimeSpan.FromMilliseconds(10 * Plan.ElectionTicks),
        StaggersElections = _options.Workload.StaggersElections,
        LeaderPriority = _options.Workload.LeaderPriorities.ElementAtOrDefault(number),
        ForwardGrace = TimeSpan.FromMilliseconds(10 * (_options.Workload.ForwardGraceTicks ?? Plan.ElectionTicks)),
        SnapshotCount = Plan.SnapshotCount,
        KeepEntries = Plan.KeepEntries,
        SegmentBytes = Plan.SegmentBytes,
        SnapshotChunkBytes = Plan.SnapshotChunkBytes,
        ValueCacheBytes = Plan.ValueCacheBytes,
        UnloadBeforeInstallBytes = Plan.UnloadsBeforeInstall ? 0 : long.MaxValue,
        SnapshotSendBytesPerSecond = Plan.SnapshotSendBytesPerSecond,
        SnapshotStepBytes = Plan.SnapshotStepBytes,
        EntryCacheBytes = Plan.EntryCacheBytes,
        CompactStepBytes = 4096,
        ScrubRest = TimeSpan.FromSeconds(Plan.ScrubSeconds),
        QuotaBytes = Tenants?.QuotaBytes,
        HasDefaultHistory = Tenants is { HasDefaultHistory: true },
        RepairsMax = int.MaxValue,
        WatchStepBytes = Plan.WatchStepBytes,
        RequestsMax = Plan.Bounds.Requests,
        RequestBytesMax = Plan.Bounds.RequestBytes,
        PendingReadsMax = Plan.Bounds.PendingReads,
        PeerBytesMax = Plan.Bounds.PeerBytes,
        UnpersistedBytesMax = Plan.Bounds.UnpersistedBytes,
        UnappliedBytesMax = Plan.Bounds.UnappliedBytes,
        SnapshotWindow = Plan.Bounds.SnapshotWindow,
        History = Plan.HistorySeconds == 0
            ? HistoryKept.All
            : new HistoryKept(TimeSpan.FromSeconds(Plan.HistorySeconds)),
    };

    // Returns the InitialCluster option for a node. The list is needed to bootstrap. On a restart it is left empty,
    // unless this run may move the cluster to new addresses.
    private StartMember[] StartListOf(SimNode started)
    {
        var isNew = !started.HasDirectory;
        return started.Begins == Beginning.Listed && (isNew || Plan.Has(FaultKind.ClusterMoved))
            ? [.. Nodes[..Plan.Voters].Select(
                node => new StartMember($"n{node.Number + 1}", [isNew ? SimNode.UrlOf(node.Number) : node.Url]))]
            : [];
    }

    /// <summary>Selects the machines that are in the committed configuration.</summary>
    public IReadOnlyList<SimNode> MembersAmong(IReadOnlyList<SimNode> nodes) => Plan.Spares == 0
        ? nodes
        : nodes.Where(IsMember).ToArray();

    /// <summary>Whether this machine is running a member that is in the cluster's committed configuration.</summary>
    public bool IsMember(SimNode node) => node is { IsWiped: false, IsForeign: false, Member: { } member }
        && Checker.CommittedConfig.Contains(member.Self);

    /// <summary>
    /// Whether a member is up to date on membership: it has the cluster's latest committed configuration on disk, and
    /// its own commit index covers that entry.
    /// </summary>
    public bool KnowsMembers(Member member) =>
        member.Core.CommittedConfig.Index <= LogIndex.Min(member.Core.Commit, member.Core.Status().Persisted)
        && member.Core.CommittedConfig.Config.Equals(Checker.CommittedConfig);

    /// <summary>Called when a leader has appended a membership change.</summary>
    public void LeaderChangesMembers(SimNode leader) => _faults.LeaderChangesMembers(leader);

    /// <summary>Called after one of a node's loops has run.</summary>
    public void Stepped(SimNode node, Pump pump, Member member)
    {
        var core = member.Core;
        Mix(((ulong)Events.Now << 8) | ((ulong)node.Number << 4) | (ulong)pump);
        Mix(core.HardState.Term.Value ^ (core.CommitIndex.Value << 20) ^ (core.Log.LastIndex.Value << 42));
        History.Judge();
    }

    /// <summary>Called on each tick of a node.</summary>
    public void Ticked(SimNode node) => _clients.ForEach(client => client.DemandAnswer(node));

    /// <summary>
    /// Records whether any machine is running. Called when a machine starts, stops, pauses or resumes.
    /// </summary>
    public void RunsOrNot() => _awake.Note(Nodes.Exists(static node => node is { IsUp: true, IsPaused: false }));

    /// <summary>Called when a node's process exits. Its outstanding requests get no response.</summary>
    public void NodeEnded(SimNode node)
    {
        Mix((ulong)node.Number | 0x100);
        _directories.NodeEnded(node);
        _options.Trace?.Invoke($"{Clock()} n{node.Number + 1} ended{(node.IsDark ? " without power" : "")}");
        foreach (var client in _clients)
        {
            client.NodeEnded(node);
        }

        Watches.MemberEnded(node);
        RunsOrNot();

        _faults.NodeEnded(node);
    }

    /// <summary>Checks that everything that recovery has read is on disk, and not only in the page cache.</summary>
    public void DemandSynced(SimNode node)
    {
        _options.Trace?.Invoke($"{Clock()} n{node.Number + 1} started: {node.Member?.Core.Status()}");

        // Skip a member that started with a full disk, because its recovery could not sync the WAL. The cluster checker
        // does not count the unsynced data as durable until the member has synced it.
        if (node.Member?.Core.StartedWith is not null)
        {
            return;
        }

        // Check only the newest WAL directory. Older ones were left behind by a repair and are never read.
        var log = node.Disk.List("/data").Where(static name => name.StartsWith("wal", StringComparison.Ordinal))
            .MaxBy(static name => (name.Length, name));
        foreach (var file in node.Disk.UnsyncedFiles($"/data/{log}/"))
        {
            throw new CheckerException("Durability", $"node {node.Number} starts on {file}, which is not synced");
        }
    }

    public void Trace(SimNode node, object what) =>
        _options.Trace?.Invoke($"{Clock()} n{node.Number + 1} {what}");

    public void Trace(object what) => _options.Trace?.Invoke($"{Clock()} {what}");

    /// <summary>Schedules a step, which is skipped if the faults have ended by then.</summary>
    public void AfterIfFaulty(long delayUs, Action step) => Events.After(delayUs, () =>
    {
        if (IsFaulty)
        {
            step();
        }
    });

    public void RunFor(long us)
    {
        var until = Events.Now + us;
        while (Events.RunNext(until))
        {
        }
    }

    /// <summary>Runs until a condition holds, and fails the seed at the time limit.</summary>
    public void RunUntil(Func<bool> holds, long withinUs, string what)
    {
        var until = Events.Now + withinUs;
        while (!holds())
        {
            if (Events.Now >= until)
            {
                throw new CheckerException("Liveness", $"no {what} within {withinUs / 1000} ms; {Describe()}");
            }

            RunFor(Math.Min(TickUs, until - Events.Now));
        }
    }

    // Follows the troubleshooting guide if damage has blocked a quorum. Returns false if it has blocked every member.
    private bool TryRecover(IReadOnlyList<SimNode> core)
    {
        try
        {
            _segments.RequireRepair(core);
            Transactions.RequireEnd(core);
            _locks.RequireProgress(core);
            RequireLiveness(core);
            return true;
        }
        catch (CheckerException failure)
            when (failure.Checker == "Liveness" && _damage.FindStuckMembers() is [var first, ..] stuck)
        {
            if (stuck.Count == Nodes.Count)
            {
                return false;
            }

            _administrator.Replace(first);
            return TryRecover(core);
        }
    }

    private void RequireLiveness(IReadOnlyList<SimNode> core)
    {
        var timeoutUs = Plan.ElectionTimeoutUs;
        if (Plan.Spares > 0)
        {
            // Give pending joins ten election timeouts. A member that has not joined by then never will.
            RunFor(10 * timeoutUs);
            RunUntil(
                () => _administrator.HasMendedAll(core), 20 * timeoutUs * (1 + Plan.Machines),
                "mending of the members");
        }

        RunUntil(() => HasOneCommit(core), (20 * timeoutUs) + TransferUs(core), "agreement of the healed quorum");
        RunUntil(() => Upgrader.IsInForce(core), 20 * timeoutUs, "rise of the feature level");

        // A slow disk write from the fault phase may still cause a leader change. Allow time for that before requiring
        // requests to succeed promptly.
        RunFor(4 * timeoutUs);
        if (Plan.Spares > 0)
        {
            RunUntil(() => _administrator.IsServed(core), 20 * timeoutUs, "change of the members");
        }

        foreach (var client in _clients)
        {
            client.AskTheLast(core);
        }

        RunUntil(() => _clients.All(client => client.HasAskedItsLast), 20 * timeoutUs, "answer to every request");
        foreach (var client in _clients)
        {
            client.Rest();
        }

        RunUntil(
            () => _clients.All(client => client.IsIdle) && HasOneCommit(core) && MembersAmong(core).All(HasAppliedAll),
            20 * timeoutUs,
            "end of the work");
        RunUntil(
            () => MembersAmong(core).All(static node => node.Member!.Status().Stalls.Members.Count == 0),
            Math.Max(12_000_000, 12 * timeoutUs), "end of the stall reports");
        Upgrader.DemandTally(core);
        foreach (var node in MembersAmong(core))
        {
            using var view = node.Member!.OpenView();
            Checker.Leases.DemandTable(node.Number, view);
        }

        _rebuilds.CheckOneOf(core);
        if (_quiet.Chance(0.5))
        {
            RequireQuietReads(core);
        }
    }

    // Estimates the time for snapshot transfers. A member that lost its log needs the whole state, possibly in small
    // chunks that are sent one at a time.
    private long TransferUs(IReadOnlyList<SimNode> core)
    {
        const int roundUs = 2000;
        var most = 0L;
        foreach (var node in core.Where(static node => node.IsUp))
        {
            using var view = node.Member!.OpenView();
            most = Math.Max(most, view.Stats.KeptBytes);
        }

        return (most / (Plan.SnapshotChunkBytes * Plan.Bounds.SnapshotWindow) * roundUs)
            + ((core.Count - 1) * most * 1_000_000 / Plan.SnapshotSendBytesPerSecond);
    }

    // Restarts some nodes, and checks that reads then complete without any writes. A write could unblock a stuck read
    // and so hide the bug.
    private void RequireQuietReads(IReadOnlyList<SimNode> core)
    {
        foreach (var node in core)
        {
            if (_quiet.Chance(0.4))
            {
                node.Kill(withPower: true);
                node.Start();
            }
        }

        RunUntil(() => HasOneCommit(core), 20 * Plan.ElectionTimeoutUs, "agreement after a restart");
        RunFor(Plan.ElectionTimeoutUs);
        _clients.ForEach(client => client.OnlyRead(core));
        RunUntil(
            () => _clients.All(client => client.HasAskedItsLast && client.IsIdle), 20 * Plan.ElectionTimeoutUs,
            "answer to every read while nobody writes");
        _clients.ForEach(client => client.Rest());
    }

    private bool HasOneCommit(IReadOnlyList<SimNode> core)
    {
        core = MembersAmong(core);
        var config = Checker.CommittedConfig;
        if (config.IsJoint || core.Count < (Plan.Spares == 0 ? 1 : config.Voters.Length + config.Learners.Length)
            || !core.All(node => node.IsUp) || !core.Any(node => node.Member!.Core.Role.Role == RaftRole.Leader))
        {
            return false;
        }

        var commit = core[0].Member!.Core.CommitIndex;
        return core.All(node => node.Member!.Core.CommitIndex == commit && node.Member.Core.Log.LastIndex == commit);
    }

    private static bool HasAppliedAll(SimNode node) =>
        node.Member!.Machine.Applied.Index == node.Member.Core.CommitIndex.Value;

    private string Describe() => string.Join("; ", Nodes.Select(node =>
        $"n{node.Number + 1} {(node.IsUp ? node.Member!.Core.Status().ToString() : "down")}"));

    private string Clock() => $"{Events.Now / 1_000_000.0,10:F6}";

    private void Mix(ulong word) => _hash = (_hash ^ word) * 1099511628211UL;
}

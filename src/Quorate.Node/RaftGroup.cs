using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// One Raft group of a process: its core and node loop, its state and apply loop, its snapshots, and its part of the
/// shared WAL, peer links and background loop.
/// </summary>
internal sealed class RaftGroup : IDisposable
{
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(1);

    // How long a watcher that is behind can still read history that has just been compacted.
    private static readonly TimeSpan WatchGrace = TimeSpan.FromSeconds(5);

    private readonly GroupContext _context;
    private readonly NodeLoop _loop;
    private readonly ReadyExecutor _ready;
    private readonly SnapshotCoordinator _snapshots;
    private readonly Scrubber _scrubber;
    private readonly DiskSpace _space;

    /// <param name="id">The group's id.</param>
    /// <param name="process">What all groups of the process share.</param>
    /// <param name="start">The group's data, as recovered from disk.</param>
    /// <param name="state">The group's state machine.</param>
    /// <param name="membership">Where the group publishes this node's membership state.</param>
    public RaftGroup(
        GroupId id, MemberProcess process, RecoveredGroup start, StateInUse state, MembershipState membership)
    {
        // Create the Raft core, and the context that all components share.
        var options = process.Options;
        var hub = process.Hub;
        var memory = new MemoryPlan(options, process.Seams.MemoryLimitBytes);
        var raftOptions = options.ToRaftOptions(process.Identity.Self, memory);
        var core = new RaftCore(raftOptions, start.ToRaftStart(), process.Seams.Random);
        var view = new CoreView(core);
        _context = new GroupContext(
            id, process.Identity, options, memory,
            new GroupLogger(process.Logger, process.Metrics, Roster.Of(core.Config.Config).Members),
            process.Metrics, process.Seams.Completions);
        _context.Facts.Begin(core.Config);
        State = state;
        Core = core;
        Status = new StatusPublisher(core.Status());
        MembershipState = membership;
        Bootstrap = BootstrapBarrier.Of(_context, core.Config.Config, start, process.Notes);

        // Attach the group to the peer connections, WAL and background loop that the whole process shares.
        var link = hub.LinkOf(id);
        link.Observer = options.Observer;
        var sender = new PeerSender(link);
        Log = process.Log.Open(id, sender, _context.Inbox, options.Ticks(IdleTime));
        var ranges = new LogRanges(Log.Log.Store);
        _space = new DiskSpace(
            _context, state, start.Checkpoints, process.Wal, process.Seams.MeasureDisk, process.Logger)
        {
            HasWalDisk = process.HasWalDisk,
            IsWalStalled = () => process.Log.NoSpace,
            UnappliedBytes = () => Apply!.QueuedBytes,
        };
        var eraser = new PurgeEraser(start.Checkpoints, state, process.Wal, options.ElectionTicks, process.Logger);
        var linker = new ValueLinker(start.Checkpoints, process.Wal, Log.Log.Store, memory, process.HasWalDisk);
        var snapshots = new SnapshotCoordinator(
            _context, start.Checkpoints, state, _space, eraser, linker, sender, process.Facts, process.Background.Wake,
            process.FreeSpaceFor);
        _snapshots = snapshots;
        var time = new MemberTime(process.Seams.Clock ?? process.Seams.Stopwatch, Clock, options.TickInterval);
        var scrubs = new ScrubSchedule(options, time, process.Identity.ClusterId);
        _scrubber = new Scrubber(options, process.Logger, Clock, scrubs, state, start, snapshots.Want);
        process.Files.Open(start.Checkpoints, _scrubber, _context.Inbox);
        var values = new ValueExchange(state, ranges, link, process.Background.Wake);
        Repairer = new ValueRepairer(_context, state, start.Checkpoints.Segments, values, link, process.Logger)
        {
            Config = () => Status.Raft.Config,
            WantCheckpoint = snapshots.Want,
        };
        var background = new GroupBackground(
            _context, process.Background, ranges, snapshots, _scrubber, Repairer);
        process.Background.Open(background);
        Receiver = new PeerReceiver(_context.Inbox, process.Notes, snapshots, background, values);
        hub.Open(id, Receiver, new EntryId(core.Term, core.Last.Index));

        // Pending requests, and the apply loop that completes them.
        var waiters = new GroupWaiters(
            new ProposalTable(_context.Self, process.Identity.BootNonce),
            new PendingReads(Status.Raft.Applied, options.PendingReadsMax));
        Watches = new WatchHub(state.OpenView, options.WatchStepBytes) { GraceTicks = options.Ticks(WatchGrace) };
        Leases = new GroupLeases(_context, view, Status, state, time);
        var checkpoints =
            new CheckpointDriver(_context, state, start.Snapshot, snapshots, linker, process.Seams.TrimMemory);
        Apply = new ApplyLoop(_context, waiters, state, checkpoints, snapshots, ranges, Watches) { Leases = Leases };
        Repairer.Progressed = Apply.Retry;

        // Create the node loop's components in dependency order, then the loop. wasMember is true if the node was
        // already a member at startup, so the member list may have an old address for it. This can happen even while
        // bootstrapping a cluster of several voters: the address may change before the node first contacts them.
        var wasMember = core.Last.Index > LogIndex.Zero
            && (!start.IsFirstStart || core.Config.Config.Voters.Length > 1);
        var queue = new ChangeQueue(_context, view, waiters.Proposals, hub, link, membership, process.Seams.Random);
        var reconciler = new MemberReconciler(_context, view, queue, hub, process.Notes, membership, wasMember);
        var entries = new EntryRecords(_context, view);
        Membership = new Membership(_context, view, membership, Status, Bootstrap, link, queue, reconciler);
        var executor = new SpaceExecutor(_context, process.Logger);
        var own = new InternalProposals(
            _context, view, state, process.AllowedLevel, hub.AllowedLevelOf, Leases, time, process.ClusterClock);
        own.TickClock();
        var requests = new RequestRouter(_context, view, waiters, Membership, state, Log, link);
        _ready = new ReadyExecutor(
            _context, view, entries, requests, Membership, Log, link, Apply, snapshots, background);
        HealthMonitor = new HealthMonitor(
            _context, view, state, _scrubber, Repairer, link, start.LastHeld, process.Logger)
        {
            Space = new SpaceMonitor(_context, view, state, process.ClusterClock, executor, process.QuotaBytes)
            {
                Disk = _space,
                Memory = new MemoryMonitor(memory, options.InMemory, process.Logger)
                {
                    ClusterId = process.Identity.ClusterId,
                },
                IsReclaimingDisk = () => Apply.IsReclaimingDisk,
                AreCheckpointsFailing = () => snapshots.IsFailing,
            },
            DiskStalls = new DiskStallDetector(
                _context, Status,
                () => (process.Log.Syncs, process.Log.IsPending, process.Log.WritingBytes, process.Log.NoSpace)),
            StallDetector = new StallDetector(_context, view, Status, link, process.Logger),
            Preference = new LeaderPreference(_context, view, Status, link, process.Logger),
            TakeOutOfService = isCorrupt =>
            {
                Membership.TakeOutOfService(isCorrupt);
                requests.Stop();
                snapshots.Halt();
                Watches.Close();
            },
        };
        _loop = new NodeLoop(
            _context, core, entries, requests, Membership, own, _ready, new DeferredAppends(_context, Apply), Log, link,
            background, HealthMonitor);
        process.Facts.Log(start.Checkpoints.Snapshots.TakeFacts());
    }

    /// <summary>The node loop's input queues.</summary>
    public Inbox Inbox => _context.Inbox;

    public LoopClock Clock => _context.Clock;

    public GroupWriter Log { get; }

    public ApplyLoop Apply { get; }

    public WatchHub Watches { get; }

    /// <summary>The clock, expiry and metrics of the group's leases.</summary>
    public GroupLeases Leases { get; }

    /// <summary>The group's replicated state.</summary>
    public StateInUse State { get; }

    /// <summary>The last published Raft status.</summary>
    public StatusPublisher Status { get; }

    /// <summary>This node's last published membership state.</summary>
    public MembershipState MembershipState { get; }

    /// <summary>Keeps this member out of a new cluster's elections until it has contacted the initial voters.</summary>
    public BootstrapBarrier Bootstrap { get; }

    public Membership Membership { get; }

    /// <summary>Detects corruption by comparing this member's state with that of the other members.</summary>
    public HealthMonitor HealthMonitor { get; }

    /// <inheritdoc cref="DiskSpace.IsShort"/>
    public bool IsShortOfSpace => _space.IsShort;

    /// <summary>Repairs the group's damaged values.</summary>
    public ValueRepairer Repairer { get; }

    /// <inheritdoc cref="Scrubber.CompletedAt"/>
    public long ScrubCompletedAt => _scrubber.CompletedAt;

    /// <summary>Receives this group's messages from the connections to other members.</summary>
    public PeerReceiver Receiver { get; }

    /// <summary>The Raft core, for the simulator's checkers. Only the node loop may change it.</summary>
    public RaftCore Core { get; }

    /// <summary>Whether there is work to do.</summary>
    public bool HasWork => _loop.HasWork;

    /// <inheritdoc cref="NodeLoop.IdleTicks"/>
    public int IdleTicks => _loop.IdleTicks;

    /// <summary>A fatal error that was only discovered while stopping, or null.</summary>
    public Exception? Fault => _loop.Fault;

    /// <summary>Receives every event of the Raft core, in order; for the simulator's checkers.</summary>
    public Action<RaftFact>? FactHappened
    {
        get => _ready.FactHappened;
        set => _ready.FactHappened = value;
    }

    /// <summary>Runs up to <paramref name="max"/> node loop iterations. Returns how many did work.</summary>
    public int Pump(int max) => _loop.Pump(max);

    /// <summary>Stops accepting requests.</summary>
    public void Close()
    {
        Inbox.Close();
        Watches.Close();
    }

    /// <summary>
    /// Completes the remaining waiters and aborts snapshots in progress. Do not run any loop afterwards.
    /// </summary>
    public void Stop()
    {
        _loop.Stop();
        _snapshots.Dispose();
        _scrubber.Dispose();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Watches.Close();
        Apply.Dispose();
    }

    /// <inheritdoc/>
    public override string ToString() => $"{_context.Group} {Status}";
}

using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// One member of a cluster. It holds the process-wide resources and a Raft group. It has no threads of its own; a
/// <see cref="NodeHost"/> runs its loops by calling the <c>Pump…</c> methods.
/// </summary>
/// <remarks>
/// Each request completes exactly once: from one of the loops, or synchronously if it is rejected. All methods work
/// before a leader is elected: proposals and reads are rejected, and views and status show the local state.
/// </remarks>
public sealed partial class Member : IDisposable
{
    private readonly MemberOptions _options;
    private readonly MemberProcess _process;
    private readonly RaftGroup _group;
    private readonly LogIndex _committedAtStart;
    private readonly LogIndex _appliedAtStart;
    private readonly CatchUpTracker _catchUp;
    private readonly bool _startsFromSnapshot;
    private Ticker? _ticker;

    private Member(MemberOptions options, MemberSeams seams, NodeStarter.Recovered start)
    {
        var notes = new PeerNotes(start.Directory.Peers);
        var state = new StateInUse(start.First.Machine);
        var membership = new MembershipState(notes, state);
        _options = options;
        _process = new MemberProcess(options, seams, start.Directory, start.Wal, notes, membership);
        _group = new RaftGroup(GroupId.First, _process, start.First, state, membership);
        _committedAtStart = _group.Status.Raft.Commit;
        _appliedAtStart = _group.Status.Raft.Applied;
        _catchUp = new CatchUpTracker(state, Raft, start.First.LastHeld, start.First.LastAuthChange)
        {
            RequiresAuth = options.RequiresAuth,
        };
        _startsFromSnapshot = start.First.Snapshot is not null;
    }

    /// <summary>This member's id.</summary>
    public NodeId Self => _process.Identity.Self;

    /// <summary>Ticks since this process started.</summary>
    public long Now => _group.Clock.Now;

    /// <summary>
    /// Whether the member has applied all entries that were known to be committed at startup. Until then, a view may be
    /// older than responses that this member sent before the restart.
    /// </summary>
    public bool IsRestored => CatchUp is not (CatchUp.Replaying or CatchUp.Restoring);

    /// <summary>Whether <see cref="PumpNode"/> has work to do.</summary>
    public bool NodeHasWork => _group.HasWork;

    /// <summary>Whether <see cref="PumpApply"/> has work to do.</summary>
    public bool ApplyHasWork => _group.Apply.HasWork;

    /// <summary>Whether <see cref="PumpBackground"/> has work to do.</summary>
    public bool BackgroundHasWork => _process.Background.HasWork;

    /// <inheritdoc cref="NodeLoop.IdleTicks"/>
    internal int IdleTicks => _group.IdleTicks;

    /// <summary>A fatal error that was only discovered while the member was stopping, or null.</summary>
    internal Exception? Fault => _group.Fault;

    /// <inheritdoc cref="HealthMonitor.Corruption"/>
    internal string? Corruption => _group.HealthMonitor.Corruption;

    /// <inheritdoc cref="HealthMonitor.RepairAllowed"/>
    internal Action<string>? RepairAllowed
    {
        get => _group.HealthMonitor.RepairAllowed;
        set => _group.HealthMonitor.RepairAllowed = value;
    }

    internal SpaceMonitor Space => _group.HealthMonitor.Space;

    /// <inheritdoc cref="StateInUse.AwaitReclaimAsync"/>
    internal Task AwaitReclaimAsync(Task waiting) => _group.State.AwaitReclaimAsync(waiting);

    internal ClusterClock ClusterClock => _process.ClusterClock;

    /// <summary>The core, for the simulator's checkers.</summary>
    internal RaftCore Core => _group.Core;

    /// <summary>Receives every event of the Raft core, in order; for the simulator's checkers.</summary>
    internal Action<RaftFact>? FactHappened
    {
        get => _group.FactHappened;
        set => _group.FactHappened = value;
    }

    /// <summary>The node's membership state, for the simulator's checkers.</summary>
    internal NodeState NodeState => _group.MembershipState.State;

    /// <summary>The state machine in use, for the simulator's checkers.</summary>
    internal StateMachine Machine => _group.State.Machine;

    /// <inheritdoc cref="IHostedMember.CatchUp"/>
    internal CatchUp CatchUp => _catchUp.Current;

    /// <inheritdoc cref="PeerHub.FindRemoteEnds"/>
    internal IReadOnlyList<string> PeerRemoteEnds => _process.Hub.FindRemoteEnds();

    /// <inheritdoc cref="IHostedMember.HasLeft"/>
    internal bool HasLeft => _group.MembershipState.HasLeft || _process.Hub.Conflict is not null;

    /// <inheritdoc cref="IHostedMember.DiskStall"/>
    internal DiskStall DiskStall => HasLeft ? DiskStall.None : _group.HealthMonitor.DiskStalls.Stall;

    /// <inheritdoc cref="IHostedMember.IsCutOff"/>
    internal bool IsCutOff => HasLostFiles
        ? _group.HealthMonitor.StallDetector.IgnoresLeader
        : _group.Membership.ParticipatesInRaft && _group.HealthMonitor.StallDetector.IsCutOff;

    /// <inheritdoc cref="IHostedMember.HasLostFiles"/>
    internal bool HasLostFiles => _process.Files.Missing is not null;

    /// <inheritdoc cref="StateInUse.IsApplyBlocked"/>
    internal bool IsApplyBlocked => _group.State.IsApplyBlocked;

    /// <inheritdoc cref="IHostedMember.ReplayPercent"/>
    internal int? ReplayPercent
    {
        get
        {
            using var view = OpenView();
            var applied = view.Applied.Index;
            var first = _appliedAtStart.Value;
            var last = _committedAtStart.Value;
            return applied < last ? (int)(100 * (applied - first) / (last - first)) : null;
        }
    }

    /// <summary>The replicated tables as of the last applied batch.</summary>
    internal ReplicatedTables Tables => _group.State.Root.Tables;

    /// <inheritdoc cref="IHostedMember.Auth"/>
    internal AuthTable Auth => Tables.Auth;

    /// <inheritdoc cref="IHostedMember.FeatureLevel"/>
    internal uint FeatureLevel
    {
        get
        {
            try
            {
                return _group.State.FeatureLevel;
            }
            catch (ObjectDisposedException)
            {
                return 0;
            }
        }
    }

    /// <inheritdoc cref="IHostedMember.IsAboutToStamp"/>
    internal bool IsAboutToStamp
    {
        get
        {
            if (FeatureLevel >= Stamp.FirstLevel)
            {
                return false;
            }

            var raft = _group.Status.Raft;
            if (raft.Leader == NodeId.None || _process.AllowedLevel < Stamp.FirstLevel)
            {
                return false;
            }

            NodeId[] ids = [.. raft.Config.Voters, .. raft.Config.OutgoingVoters, .. raft.Config.Learners];
            return Array.TrueForAll(ids, id => id == raft.Self || _process.Hub.AllowedLevelOf(id) >= Stamp.FirstLevel);
        }
    }

    /// <summary>Recovers the data directory and creates a member. It contacts no peer until its loops run.</summary>
    /// <exception cref="MemberStartException">The settings do not fit the directory.</exception>
    /// <exception cref="StorageException">The directory cannot be used; the message says why.</exception>
    public static Member Start(MemberOptions options, MemberSeams seams)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(seams);
        var member = new Member(options, seams, NodeStarter.Open(options, seams));
        member.LogStartup();
        member._process.Hub.Listen(member._group.Receiver);
        return member;
    }

    /// <summary>Runs up to <paramref name="max"/> node loop iterations. Returns how many did work.</summary>
    public int PumpNode(int max) => _group.Pump(max);

    /// <summary>Runs up to <paramref name="max"/> steps of the apply loop. Returns how many did work.</summary>
    public int PumpApply(int max) => _group.Apply.Pump(max);

    /// <summary>Runs up to <paramref name="max"/> background steps. Returns how many did work.</summary>
    public int PumpBackground(int max) => _process.Background.Pump(max);

    /// <summary>Runs up to <paramref name="max"/> steps of watch delivery. Returns how many did work.</summary>
    public int PumpWatches(int max) => _group.Watches.Pump(max);

    /// <summary>Advances the member's time by one tick.</summary>
    public void Tick()
    {
        _group.Watches.Tick();
        _group.Inbox.PostTick();
    }

    /// <summary>Proposes a validated, encoded command. Do not modify its bytes until the waiter completes.</summary>
    public void Propose(ReadOnlyMemory<byte> encodedCommand, int deadlineTicks, IProposalWaiter waiter)
    {
        ArgumentNullException.ThrowIfNull(waiter);
        if (!_group.Inbox.TryPost(new ProposalRequest(encodedCommand, DeadlineIn(deadlineTicks), waiter)))
        {
            waiter.Completed(ProposeOutcome.NotDone(InboxRejection));
        }
    }

    /// <summary>
    /// Requests a read index. Once the waiter completes successfully, <see cref="OpenView"/> includes every write that
    /// was acknowledged before this call.
    /// </summary>
    public void ReadIndex(int deadlineTicks, IReadWaiter waiter)
    {
        ArgumentNullException.ThrowIfNull(waiter);
        if (!_group.Inbox.TryPost(new ReadRequest(DeadlineIn(deadlineTicks), waiter)))
        {
            waiter.Completed(new ReadOutcome(Confirmed: false, InboxRejection, LogIndex.Zero));
        }
    }

    /// <summary>
    /// The remaining time to live of a lease in seconds, rounded down; negative once it is due to expire. Members that
    /// are in contact with the leader agree to within half a second.
    /// </summary>
    public long SecondsLeft(in Lease lease) => _group.Leases.SecondsLeft(lease);

    /// <summary>
    /// Copies the log entries after <paramref name="after"/> and up to <paramref name="upTo"/> or the end of the log,
    /// committed or not. The callback gets null if they exceed a few MiB or are not all in memory.
    /// </summary>
    public void ReadTail(LogIndex after, LogIndex upTo, Action<CommittedEntry[]?> told)
    {
        ArgumentNullException.ThrowIfNull(told);
        if (!_group.Inbox.TryPost(new NodeInput.TailAsked(after, upTo, told)))
        {
            told(null);
        }
    }

    /// <summary>Counts the transaction conflicts that this member has seen, and keeps the most recent ones.</summary>
    public ConflictBook Conflicts => _group.Apply.Conflicts;

    /// <summary>Notifies watchers of changes as this member applies them.</summary>
    public WatchHub Watches => _group.Watches;

    /// <summary>
    /// Opens a consistent, possibly stale view of the local state. The caller must dispose it. Thread-safe.
    /// </summary>
    public ReadView OpenView() => _group.State.OpenView();

    /// <summary>The Raft status as of the last tick or role change. Cheap and thread-safe.</summary>
    public RaftStatus Raft => _group.Status.Raft;

    /// <summary>The member's status as of the last tick. Thread-safe.</summary>
    public MemberStatus Status()
    {
        var raft = Raft;
        using var view = OpenView();
        var sinceLeader = raft.TicksSinceLeader;
        if (sinceLeader >= 0 && raft.Role != RaftRole.Leader)
        {
            // An idle member receives its ticks late. The leader's own 0, and -1 for no contact yet, do not age.
            sinceLeader += _ticker?.Undelivered ?? 0;
        }

        return new MemberStatus
        {
            Raft = raft,
            Name = _process.Identity.Name,
            ClusterId = _process.Identity.ClusterId,
            DirectoryId = _process.Identity.DirectoryId,
            NodeState = _group.MembershipState.State,
            Members = _group.MembershipState.Roster.Members,
            Published = _group.State.Members,
            Revision = view.Revision,
            CompactRevision = view.CompactRevision,
            ReadFloors = view.Root.ReadFloors,
            IsReclaiming = _group.State.Machine.IsReclaiming || _group.Apply.IsReclaimingDisk,
            StateBytes = view.Root.SizeBytes,
            FreeableBytes = SpacePolicy.SurelyFreeable(view.Root, Space.Limits),
            QuotaBytes = Space.QuotaBytes,
            Claims = view.Claims,
            IsDowngradeEnabled = view.IsDowngradeEnabled,
            History = _options.History,

            // A corrupt member has stopped taking part in Raft, so its own alarm may never reach its state.
            Alarms = Corruption is null
                ? view.Alarms.Alarms
                : [.. view.Alarms.Alarms.Union([new Alarm(Self.Value, AlarmKind.Corrupt)])],
            Corruption = Corruption,
            IsCorrupt = Corruption is not null || view.Alarms.StopsWrites,
            Conflict = _process.Hub.Conflict,
            FormerId = _process.Hub.FormerId,
            MissingPath = _process.Files.Missing,
            Stalls = raft.Leader == NodeId.None ? StallReport.None : _group.HealthMonitor.StallDetector.Current,
            IsShortOfRoom = _group.IsShortOfSpace,
            Memory = Space.Memory.Status,
            ShortMembers = !view.Alarms.StopsPuts ? [] : [.. view.Alarms.Alarms
                .Where(alarm => alarm.Kind == AlarmKind.NoSpace && view.Alarms.ClearsItself(alarm))
                .Select(static alarm => new NodeId(alarm.MemberId))],
            Disk = Space.Disk.Usage,
            Connected = _process.Hub.FindConnected(),
            LeaderReport = _group.HealthMonitor.VitalsOf(raft.Leader),
            State = (view.Hash, view.Applied),
            Syncs = _process.Log.Syncs,
            UnappliedBytes = _group.Apply.QueuedBytes,
            MsSinceLeader = sinceLeader < 0 ? null : (long)(sinceLeader * _options.TickInterval.TotalMilliseconds),
            WaitingFor = _group.Bootstrap.WaitingFor,
            Away = _process.Hub.FindAway(),
            Damage = _process.Facts.Damage,
            WalGap = _process.Wal.Gaps.Warnings.FirstOrDefault(),
            NoSpace = _process.Log.NoSpace,
            InMemory = _options.InMemory,
            Recovered = _process.Recovered,
        };
    }

    /// <summary>The metrics of the member's loops. Thread-safe.</summary>
    public NodeMetrics Metrics => _process.Metrics;

    /// <summary>Collects the monitoring statistics that are not part of the status. Thread-safe.</summary>
    public MemberFigures Figures()
    {
        using var view = OpenView();
        return new MemberFigures(
            _process.Hub.MeasurePeers(), view.Stats, Machine.Work, view.Leases.Leases.Count, _group.Apply.Waiting,
            Watches.Count())
        {
            LeaseCounters = _group.Leases.Counters,
            Prefixes = Space.BudgetOf(view.Root).Prefixes,
            ScrubCompletedAt = _group.ScrubCompletedAt,
            ValueCacheBytes = view.Root.Segments?.Cache.FilledBytes ?? 0,
            LeaderPriorities = _group.HealthMonitor.Preference.Priorities,
            Upgrade = ComputeUpgradeStatus(view.Root.FeatureLevel),
        };
    }

    private UpgradeStatus ComputeUpgradeStatus(uint level)
    {
        var config = _group.Status.Raft.Config;
        NodeId[] members = [.. config.Voters, .. config.OutgoingVoters, .. config.Learners];
        var holders = members.Distinct()
            .Where(id => id == Self ? _options.FeatureLevelMax <= level : _process.Hub.HoldsLevel(id, level));
        return new UpgradeStatus(level, _process.Seams.State.FeatureLevel, [.. holders])
        {
            IsMixed = members.Any(_process.Hub.RunsOtherBuild),
        };
    }

    /// <summary>
    /// Stops accepting requests, closes the peer links and completes all waiters. Do not run any loop afterwards.
    /// </summary>
    public void Stop()
    {
        _group.Close();
        _process.Hub.Close();
        _group.Stop();
        _process.Files.Stop();
    }

    /// <summary>
    /// Waits for the WAL write in progress, closes files and frees memory. Call it after all loops have stopped.
    /// </summary>
    public void Dispose()
    {
        _process.Dispose();
        _group.Dispose();
    }

    internal bool PumpBriefApply() => _group.Apply.PumpBrief();

    /// <summary>Logs the storage events that occurred just before this member started.</summary>
    internal void LogStorageEvents(IReadOnlyList<StorageFact> facts) => _process.Facts.Log(facts);

    /// <summary>Advances the time by ticks that <see cref="IdleTicks"/> allowed to wait. Wakes no loop.</summary>
    internal void AddIdleTicks(int count)
    {
        for (var i = 0; i < count; i++)
        {
            _group.Watches.Tick();
        }

        _group.Inbox.AddIdleTicks(count);
    }

    internal void OnStatusPublished(Action published) => _group.Status.Published = published;

    internal void OnSignals(HostSignals signals)
    {
        _ticker = signals.Ticker;
        _group.Watches.Signal = signals.Watches;
        _group.Watches.Loader.Signal = signals.WatchReads;
        _group.Inbox.Signal = signals.Node;
        _group.Apply.Signal = signals.Apply;
        _group.Apply.BriefSignal = signals.BriefApply;
        _process.Background.Signal = signals.Background;
    }

    private RefusalReason InboxRejection =>
        _group.Inbox.IsClosed ? RefusalReason.ShuttingDown : RefusalReason.Overloaded;

    // The clock of an idle member lags, and counting from it would shorten the timeout.
    private long DeadlineIn(int ticks)
    {
        _ticker?.CatchUp();
        return Math.Max(Now, _group.Inbox.LastIdleTick) + ticks;
    }

    private void LogStartup()
    {
        var identity = _process.Identity;
        var logger = _process.Logger;
        if (identity.ClusterId == UInt128.Zero)
        {
            logger.BelongsToNoCluster(identity.Name, string.Join(", ", _options.AdvertisePeerUrls));
        }
        else if (Raft.Last == NodeStarter.FirstId && _startsFromSnapshot)
        {
            // Only a restore from a backup creates a snapshot at the cluster's first entry.
            using var view = OpenView();
            logger.BeginsRestored(
                identity.Name, identity.ClusterId.ToString("x32"), DescribePeers(), view.Revision.Value);
        }
        else if (Raft.Last.Index <= LogIndex.Zero.Next)
        {
            // The log has at most the initial configuration, so this member is new.
            logger.Begins(identity.Name, identity.ClusterId.ToString("x32"), DescribePeers());
        }
        else
        {
            logger.GoesOn(
                identity.Name, identity.ClusterId.ToString("x32"), DescribePeers(), Raft.Last.Index,
                Raft.HardState.Term);
        }

        if (_options.InMemory)
        {
            logger.KeepsNothing();
        }

        if (_process.Recovered is { } recovery)
        {
            logger.WasRecovered(recovery, recovery.From.Cluster.ToString("x32"), recovery.KnownCommitted);
        }

        if (!_group.Bootstrap.IsOver)
        {
            logger.WaitsForMembers(string.Join(", ", _group.Bootstrap.WaitingFor));
        }
    }

    // Describes this member's peers. The member list is still empty on a member that has just joined.
    private string DescribePeers()
    {
        var members = _group.MembershipState.Roster.Members.Where(static member => !member.IsAnnounced).ToArray();
        var others = members.Where(member => member.Id != Self).Select(static member => $"\"{member.Name}\"");
        return members.Length switch
        {
            0 => "members not known yet",
            1 => "with no peers",
            _ => $"with peers {string.Join(", ", others.Order(StringComparer.Ordinal))}",
        };
    }
}

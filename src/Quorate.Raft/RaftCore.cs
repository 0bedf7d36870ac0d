namespace Quorate.Raft;

/// <summary>
/// One member of one Raft group: synchronous, deterministic, without clock, thread, I/O or randomness of its own. Feed
/// it inputs, then call <see cref="TakeReady"/> for the actions to perform; see README.md for the order.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class RaftCore
{
    private readonly RaftOptions _options;
    private readonly NodeId _self;
    private readonly ElectionTimer _timer;
    private readonly RaftLog _log;
    private readonly WritesInFlight _writes;
    private readonly ForwardMemory _forwards = new();

    // Detects duplicates among the membership changes that followers forward. _forwards does the same for commands.
    // They are separate because a change waits in a queue, where commands forwarded later may overtake it.
    private readonly ForwardMemory _forwardedChanges = new();
    private readonly List<Message> _held = [];
    private readonly EntryId _lastHeld;

    private RoleState _role;
    private HardState _hard;
    private LogIndex _commit;
    private LogIndex _applied;
    private LogIndex _handedToApply;
    private SnapshotMetadata? _snapshot;
    private PendingInstall? _install;
    private ulong _tick = 1;
    private ulong _leaderHeardAt;
    private ulong _contactAt;
    private ulong _termSince = 1;
    private bool _isTimeoutReported;

    // The reason for using a shortened election timeout: this member has just started, or the leader's process has
    // exited. Null if the normal timeout applies.
    private ElectionCause? _earlyElectionCause;

    // How long this member's last lost election took, which is about one round trip; 0 once there is a leader.
    private int _lostElectionTicks;

    // The former leader whose process was reported gone. Elections do not wait for its vote.
    private NodeId _goneLeader;
    private bool _isReportedRemoved;
    private ulong _readNumber;

    // These fields let each Ready report all newly appended entries as one event, and all newly committed entries as
    // another.
    private LogIndex _unreportedFrom;
    private LogIndex _commitReported;

    private Ready _next = new();
    private Ready _taken = new();

    /// <summary>Creates a follower from the recovered state.</summary>
    /// <exception cref="ArgumentException">The options or the recovered state are invalid.</exception>
    public RaftCore(RaftOptions options, RaftStart start, IRandomSource random)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(start);
        ArgumentNullException.ThrowIfNull(random);
        if (options.Validate() is { Count: > 0 } faults)
        {
            throw new ArgumentException(string.Join("; ", faults), nameof(options));
        }

        _options = options;
        _self = options.Self;
        _timer = new ElectionTimer(options, random);
        _log = StartLog.Build(start, out var discardsLog);
        _lastHeld = start.LastHeld;
        _snapshot = start.Snapshot;
        _install = discardsLog ? new PendingInstall(start.Snapshot!, IsAlreadyLoaded: true) : null;
        _hard = start.HardState;
        _writes = new WritesInFlight(_hard, discardsLog ? LogIndex.Zero : _log.LastIndex);
        StartedWith = start.PendingSync;
        if (start.PendingSync is { } pending)
        {
            _writes.AwaitSync(pending);
        }

        _commitReported = start.Applied;
        _handedToApply = start.Applied;
        _applied = start.Applied;
        _commit = LogIndex.Max(start.Applied, LogIndex.Min(start.Commit, _log.LastIndex));

        // The upper half of a read number is random, to tell our requests from those of an earlier process.
        _readNumber = random.Next() & ~(ulong)uint.MaxValue;
        _role = new RoleState.Follower(NodeId.None, options.PendingReadsMax);
        AdoptTermIfHigher(_log.Last.Term);
        StartFirstElectionTimer();
    }

    /// <summary>Returns an immutable view of the current state.</summary>
    public RaftStatus Status() => new()
    {
        Self = _self,
        Role = _role.Role,
        HardState = _hard,
        Leader = LeaderId,
        First = _log.First,
        Last = _log.Last,
        Persisted = _writes.Persisted,
        Commit = _commit,
        Applied = _applied,
        Config = _log.Config,
        ConfigIndex = _log.Configs[^1].Index,
        TransferTarget = (_role as RoleState.Leader)?.Transfer?.Target ?? NodeId.None,
        TicksSinceLeader = _role switch
        {
            RoleState.Leader => 0,

            // There has been no contact with a leader since startup.
            _ when _contactAt == 0 => -1,
            _ => (int)(_tick - _contactAt),
        },
        TicksInTerm = (long)(_tick - _termSince),
        TicksToElection = _role is RoleState.Leader || !MayCampaign ? null : _timer.TicksLeft,
        VotesGranted = _role switch
        {
            RoleState.PreCandidate asking => asking.Votes.CountGranted(_log.Config),
            RoleState.Candidate asking => asking.Votes.CountGranted(_log.Config),
            _ => 0,
        },
        Followers = _role is RoleState.Leader leader ? FollowersOf(leader) : [],
    };

    /// <summary>
    /// Returns the configuration entry that is in effect at a log index. The index must not precede the newest
    /// snapshot.
    /// </summary>
    public ConfigEntry ConfigAt(LogIndex index) => _log.ConfigAt(index);

    /// <summary>One tick of the clock has passed.</summary>
    public void Tick()
    {
        _tick++;
        switch (_role)
        {
            case RoleState.Leader leader:
                TickLeader(leader);
                break;

            // A candidate's election timer does not run while its vote requests wait for an fsync. Otherwise, a slow
            // disk could make it time out and start a second election.
            case RoleState.Candidate { IsVoteDurable: false }:
                break;

            default:
                TickElection();
                break;
        }
    }

    /// <summary>Reports that every write up to this one is durable.</summary>
    public void Persisted(WriteId upTo)
    {
        if (!_writes.TryAcknowledge(upTo))
        {
            // These writes were already reported.
            return;
        }

        switch (_role)
        {
            case RoleState.Candidate { IsVoteDurable: false } candidate when _writes.DurableHardState == _hard:
                // The vote requests and our own vote were waiting for this write.
                OnOwnVoteDurable(candidate);
                break;
            case RoleState.Leader leader:
                // Our own durable entries count toward the quorum, so the commit index may advance.
                leader.HasNewAcknowledgements = true;
                break;
        }
    }

    /// <summary>Reports that every entry up to this one is applied.</summary>
    public void Applied(LogIndex upTo)
    {
        if (upTo > _handedToApply)
        {
            throw NotReleased(upTo, _handedToApply);
        }

        _applied = LogIndex.Max(_applied, upTo);

        static InvariantViolationException NotReleased(LogIndex applied, LogIndex released) =>
            new($"applied index {applied} is beyond the last index released for apply, {released}");
    }

    internal NodeId Self => _self;

    internal RaftLog Log => _log;

    internal WritesInFlight Writes => _writes;

    internal RoleState Role => _role;

    internal HardState HardState => _hard;

    internal LogIndex CommitIndex => _commit;

    internal LogIndex HandedToApply => _handedToApply;

    internal EntryId LastHeld => _lastHeld;

    /// <summary>The part of the recovered state that was not yet synced at startup, if any.</summary>
    internal PendingSync? StartedWith { get; }

    private NodeId LeaderId => _role switch
    {
        RoleState.Leader => _self,
        RoleState.Follower follower => follower.Following,
        _ => NodeId.None,
    };

    // Thesis 4.2.2: a removed voter may campaign until it knows that its removal is committed. If only this member has
    // the removal entry, the others may still need its vote. It cannot vote for them, because their logs are shorter,
    // so it may be the only member that can win.
    private bool IsVoter
    {
        get
        {
            var newest = _log.Configs[^1];
            return newest.Config.IsVoter(_self)
                || (newest.Index > _commit && _log.ConfigAt(newest.Index.Previous).Config.IsVoter(_self));
        }
    }

    private void Report(RaftFact fact) => _next.FactList.Add(fact);

    private void SendNow(Message message) => _next.MessageList.Add(message);

    /// <summary>
    /// Sends a message once all state that it depends on is durable; see docs/raft/durability.md. Duplicates are
    /// dropped, because peers keep retrying while a disk is stalled.
    /// </summary>
    private void SendHeld(Message message)
    {
        if (!_held.Contains(message))
        {
            _held.Add(message);
        }
    }

    private FollowerStatus[] FollowersOf(RoleState.Leader leader)
    {
        const int NeverHeard = -1;
        var followers = new List<FollowerStatus>(leader.Peers.Peers.Length);
        foreach (var peer in leader.Peers.Peers)
        {
            var isMember = peer.RemovedAt == 0;
            if (isMember)
            {
                var silentTicks = peer.WasHeard ? (int)(_tick - peer.HeardAt) : NeverHeard;
                var bytesBehind = _log.BytesBetween(peer.Match, _log.LastIndex);
                followers.Add(new FollowerStatus(
                    peer.Id, peer.Match, peer.Next, peer.State, peer.IsLearner, silentTicks, bytesBehind));
            }
        }

        return [.. followers];
    }

    /// <summary>
    /// A snapshot whose installation must be recorded in the log. <paramref name="IsAlreadyLoaded"/> means that the
    /// state machine was already loaded from it.
    /// </summary>
    private sealed record PendingInstall(SnapshotMetadata Snapshot, bool IsAlreadyLoaded);
}

using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Api.Http;

namespace Quorate.Server.Tests.Http;

/// <summary>A member that returns scripted results and records proposals.</summary>
internal sealed class FakeMember : IHostedMember, IDisposable
{
    public const ulong Self = 0xa1;
    public const ulong Other = 0xb2;

    private readonly StateMachine _machine = new(new StateMachineOptions());
    private readonly Lock _applying = new();
    private bool _actsLikeAStore;

    /// <summary>All log entries of the member, including those that are not applied yet.</summary>
    public List<CommittedEntry> Log { get; } = [];

    public List<Command> Proposed { get; } = [];

    public CommandHead LastHead { get; private set; }

    public Func<ProposeOutcome> Propose { get; set; } = static () => ProposeOutcome.Done(
        new ApplyResult { Revision = new Revision(18), Deleted = 1 }, new EntryId(new Term(3), new LogIndex(43)));

    public Func<ReadOutcome> ReadIndex { get; set; } = static () => new ReadOutcome(true, null, new LogIndex(40));

    public MemberStatus Status { get; set; } = StatusOf(leader: Self);

    public TimeSpan? LastTimeout { get; private set; }

    public TimeSpan? LastWait { get; private set; }

    public ValueTask<ProposeOutcome> ProposeAsync(ReadOnlyMemory<byte> command, TimeSpan timeout)
    {
        Assert.True(CommandCodec.TryRead(command.Span, out var decoded, out var error), error);
        if (_actsLikeAStore)
        {
            return ValueTask.FromResult(ProposeOutcome.Done(Execute(decoded), new EntryId(new Term(3), new(43))));
        }

        Proposed.Add(decoded);
        (LastHead, LastTimeout) = (CommandCodec.HeadOf(command.Span), timeout);
        return ValueTask.FromResult(Propose());
    }

    public ValueTask<ReadOutcome> ReadIndexAsync(TimeSpan timeout)
    {
        LastTimeout = timeout;
        return ValueTask.FromResult(ReadIndex());
    }

    /// <summary>Simulates the member restarting under a new identity, during which its state cannot be read.</summary>
    public bool IsRestarting { get; set; }

    /// <summary>Called just before each read view of the store is opened.</summary>
    public Action ViewOpened { get; set; } = static () => { };

    public ReadView OpenView()
    {
        ViewOpened();
        return IsRestarting ? throw new MemberRestartingException()
            : ReplayPercent is not null ? throw new MemberRestartingException("starting") { IsStarting = true }
            : _machine.OpenView();
    }

    public int? ReplayPercent { get; set; }

    public bool IsApplyBlocked { get; set; }

    public CatchUp CatchUp { get; set; }

    public uint FeatureLevel { get; init; }

    public IReadOnlyList<string> PeerRemoteEnds { get; set; } = [];

    PolicyTable IHostedMember.Policies => PolicyTable.Empty;

    AuthTable IHostedMember.Auth
    {
        get
        {
            lock (_applying)
            {
                using var view = _machine.OpenView();
                return view.Auth;
            }
        }
    }

    public NodeMetrics Metrics { get; } = new(meterFactory: null);

    public DiskStall DiskStall { get; set; }

    public MemberFigures? Figures { get; set; }

    public MemberFigures? FindFigures() => Figures;

    public long SecondsLeft(in Lease lease) => lease.TimeToLive;

    public Task<CommittedEntry[]?> ReadTailAsync(LogIndex after, LogIndex upTo) =>
        Task.FromResult<CommittedEntry[]?>([.. Log.Skip((int)after.Value).Where(at => at.Id.Index <= upTo.Value)]);

    public ConflictBook Conflicts { get; } = new();

    public WatchHub Watches => field ??= new WatchHub(OpenView, stepBytes: 1 << 20);

    public Func<CancellationToken, Task<bool>> WaitForLeader { get; set; } = static _ => Task.FromResult(false);

    public Task<bool> WaitForLeaderAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        LastWait = timeout;
        return IsRestarting ? throw new MemberRestartingException() : WaitForLeader(cancellationToken);
    }

    /// <summary>The membership changes that callers have requested.</summary>
    public List<MemberChange> Changes { get; } = [];

    public Func<MemberChange, ChangeOutcome> Change { get; set; } = static _ => ChangeOutcome.Done(new NodeId(Other));

    public Func<NodeId, TransferRefusal?> Transfer { get; set; } = static _ => null;

    public Task<ChangeOutcome> ChangeAsync(MemberChange change, bool force, TimeSpan timeout)
    {
        Changes.Add(change);
        LastTimeout = timeout;
        return Task.FromResult(Change(change));
    }

    public Task<TransferRefusal?> TransferLeadershipAsync(NodeId target, TimeSpan timeout) =>
        Task.FromResult(Transfer(target));

    public Task<TransferRefusal?> ForceElectionAsync(TimeSpan timeout) => Task.FromResult(Transfer(NodeId.None));

    public Task<bool> WaitForAsync(
        Func<MemberStatus, bool> holds, TimeSpan timeout, CancellationToken cancellationToken) =>
        IsRestarting ? throw new MemberRestartingException() : Task.FromResult(holds(Status));

    public RaftStatus Raft => Status.Raft;

    /// <summary>
    /// The requested identity changes, as text. For example, <c>begin NAME URL</c> is a request to become a single-node
    /// cluster.
    /// </summary>
    public List<string> Asked { get; } = [];

    public ChangeOutcome Become { get; set; } = ChangeOutcome.Done(new NodeId(Self));

    public Task<ChangeOutcome> BecomeClusterOfOneAsync(string name, IReadOnlyList<string> peerUrls)
    {
        Asked.Add($"begin {name} {string.Join(' ', peerUrls)}");
        return Task.FromResult(Become);
    }

    public Task<ChangeOutcome> BecomeUnconfiguredAsync()
    {
        Asked.Add("init");
        return Task.FromResult(Become);
    }

    public void Dispose()
    {
        Watches.Close();
        lock (_applying)
        {
            _machine.Dispose();
        }
    }

    /// <summary>From now on proposals are applied, and watchers receive their events.</summary>
    public void ActLikeAStore()
    {
        _actsLikeAStore = true;
        Watches.Signal = () => Task.Run(() => Watches.Pump(int.MaxValue));
    }

    /// <summary>Applies a command as if it had been committed, and returns its result. Thread-safe.</summary>
    public ApplyResult Execute(Command command, CommandHead head = default)
    {
        lock (_applying)
        {
            var sink = new ResultSink();
            Append(command);
            Log[^1] = Log[^1] with { Payload = CommandCodec.ToBytes(command, head) };
            _machine.ApplyBatch([.. Log.Skip((int)_machine.Applied.Index).Select(WithResult)], sink);
            Watches.Moved();
            return sink.Last;
        }

        static CommittedEntry WithResult(CommittedEntry entry) => entry with { WantsResult = true };
    }

    /// <summary>Puts a value into the store, as if it had been committed.</summary>
    public void Store(byte[] key, byte[] value) => Apply(new PutCommand(key, value));

    /// <summary>Applies a command as if it had been committed.</summary>
    public void Apply(Command command) => Execute(command);

    /// <summary>Adds an entry that is not committed.</summary>
    public void Append(Command command, ulong term = 3) => Log.Add(new CommittedEntry(
        new(term, (ulong)Log.Count + 1), CommittedKind.Command, CommandCodec.ToBytes(command), WantsResult: false));

    /// <summary>Applies all remaining log entries as if they had been committed.</summary>
    public void ApplyLog() => _machine.ApplyBatch([.. Log.Skip((int)_machine.Applied.Index)], new ResultSink());

    /// <summary>Builds a member table in which one member has published its name and client URL.</summary>
    public static MemberTable Publishing(ulong member, string name, string clientUrl)
    {
        using var machine = new StateMachine(new StateMachineOptions());
        var payload = CommandCodec.ToBytes(new MemberPublishCommand(member, name, [clientUrl]));
        var entry = new CommittedEntry(new AppliedId(1, 1), CommittedKind.Command, payload, WantsResult: false);
        machine.ApplyBatch([entry], new ResultSink());
        return machine.Members;
    }

    public static MemberStatus StatusOf(ulong leader, bool noSpace = false) => new()
    {
        Raft = new RaftStatus
        {
            Self = new NodeId(Self),
            Role = leader == Self ? RaftRole.Leader : RaftRole.Follower,
            HardState = new HardState(new Term(3), NodeId.None),
            Leader = new NodeId(leader),
            First = new LogIndex(1),
            Last = new EntryId(new Term(3), new LogIndex(42)),
            Persisted = new LogIndex(42),
            Commit = new LogIndex(41),
            Applied = new LogIndex(40),
            Config = new ClusterConfig([new NodeId(Self), new NodeId(Other)]),
            TicksSinceLeader = 0,
            ConfigIndex = new LogIndex(1),
            Followers = leader == Self
                ? [new FollowerStatus(
                    new NodeId(Other), new LogIndex(40), new LogIndex(43), ProgressState.Replicate, false, 2, 0)]
                : [],
        },
        Name = "n1",
        ClusterId = 7,
        DirectoryId = 8,
        NodeState = NodeState.Member,
        Members =
        [
            new MemberInfo(new NodeId(Self), "n1", ["http://127.0.0.1:2380"]),
            new MemberInfo(new NodeId(Other), "n2", ["http://127.0.0.1:22380"]),
        ],
        Published = MemberTable.Empty,
        Revision = new Revision(17),
        State = (0xfeed, new AppliedId(3, 40)),
        Syncs = 5,
        UnappliedBytes = 0,
        MsSinceLeader = leader == 0 ? null : 0,
        WaitingFor = [],
        NoSpace = noSpace,
    };

    /// <summary>Returns the status of the cluster's other member, which is a follower.</summary>
    public static MemberStatus StatusOfOther()
    {
        var status = StatusOf(Self);
        return status with
        {
            Name = "n2",
            DirectoryId = 9,
            Raft = status.Raft with { Self = new NodeId(Other), Role = RaftRole.Follower, Followers = [] },
        };
    }

    private sealed class ResultSink : IApplySink
    {
        public ApplyResult Last { get; private set; }

        public void Completed(int ordinal, ApplyResult result) => Last = result;
    }
}

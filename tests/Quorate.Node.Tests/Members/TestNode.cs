using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Mvcc;
using Quorate.Node.Tests.Peer;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Members;

/// <summary>One test machine: a disk that survives restarts, and the host that runs a member on it.</summary>
internal sealed class TestNode(TestCluster cluster, int number, StartMember[] list)
{
    public const string Path = "data";
    private bool _startsUnconfigured;
    private HeldDisk? _disk;
    private NodeHost? _host;
    private Ticker? _ticker;
    private long _wakeMs;

    public int Number { get; } = number;

    public MemoryFileSystem Files { get; private set; } = new();

    public string Name { get; } = $"n{number}";

    /// <summary>Wraps the file system at the node's next startup.</summary>
    public Func<IFileSystem, IFileSystem> Seen { get; set; } = static files => files;

    /// <summary>The free and total space that the disk reports.</summary>
    public DiskRoom? Room { get; set; }

    /// <summary>The quota to use at the next startup.</summary>
    public long? QuotaBytes { get; set; }

    /// <summary>The limit for the cluster's feature level to use at the next startup.</summary>
    public int? FeatureLevelMax { get; set; }

    /// <summary>The memory limit to use at the next startup.</summary>
    public long? MemoryLimitBytes { get; set; }

    /// <summary>The peer URL to listen on at the next startup.</summary>
    public string Url { get; set; } = TestCluster.UrlOf(number);

    /// <summary>The number of times that the node has started.</summary>
    public int Starts { get; private set; }

    /// <summary>The host of the running member.</summary>
    public NodeHost Host => _host ?? throw new InvalidOperationException($"{Name} does not run");

    public Member Member => Host.Member;

    /// <summary>Overrides the default settings at the next startup.</summary>
    public MemberOptions? Options { get; set; }

    /// <summary>The logger factory to use at the next startup.</summary>
    public ILoggerFactory Loggers { get; set; } = NullLoggerFactory.Instance;

    /// <summary>
    /// The state machine options to use at the next startup. They simulate a build of Quorate by setting the feature
    /// level that the node supports. The default supports only the first level.
    /// </summary>
    public StateMachineOptions Build { get; set; } = new();

    /// <summary>Whether the node hangs: it gets no ticks and does no work, but its connections stay open.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Whether its background loop does not run, as on a disk that hangs.</summary>
    public bool IsBackgroundPaused { get; set; }

    /// <summary>Whether the apply loop is stopped, as it is while it waits for a checkpoint.</summary>
    public bool IsApplyPaused { get; set; }

    public long UnloadBeforeInstallBytes { get; set; } = long.MaxValue;

    public int TickerWakeups { get; private set; }

    public int BackgroundWakeups { get; private set; }

    public bool IsRunning => _host is not null && !IsPaused;

    public bool Leads => _host?.Raft.Role == RaftRole.Leader;

    /// <summary>
    /// How many times the node was asked to change its identity (its cluster and member IDs), either by a cluster that
    /// invites it to join or by a call to <c>Host</c>.
    /// </summary>
    public int Steps { get; private set; }

    /// <summary>How many times <c>TakeStep</c> has changed the node's cluster and member IDs.</summary>
    public int StepsTaken { get; private set; }

    /// <summary>
    /// Whether the node has a pending change of its cluster and member IDs. <c>TakeStep</c> performs that change.
    /// </summary>
    public bool HasStep => IsRunning && Host.HostHasWork;

    /// <summary>Starts the node with the data on its disk.</summary>
    public void Start(params string[] advertised)
    {
        Starts++;
        var files = Seen(Files);
        _host = NodeHost.Start(
            Options ?? Usual(advertised),
            new MemberSeams
            {
                Files = files,
                MeasureDisk = () => Room ?? (files as Store.MeteredDisk)?.Room,
                MemoryLimitBytes = MemoryLimitBytes,
                LogDisk = listener => _disk = new HeldDisk(listener),
                Transport = cluster.Network.TransportOf(Url),
                Random = new TestRandom((ulong)(Number + (1000 * Starts))),
                Loggers = Loggers,
                State = Build,
                Clock = cluster.Clock,
            },
            TimeProvider.System);
        _wakeMs = 0;
        _ticker = cluster.Sleeps
            ? new Ticker(
                Usual().TickInterval, Usual().ElectionTicks, cluster.Clock!, _host.Tick, _host.AddIdleTicks,
                () => _wakeMs = 0)
            : null;
        _host.OnSignals(HostSignals.None with
        {
            Host = () => Steps++,
            Background = () => BackgroundWakeups++,
            Ticker = _ticker,
        });
    }

    /// <summary>Delivers a tick, or runs the ticker if its sleep is over.</summary>
    public void Tick()
    {
        if (_ticker is null)
        {
            Member.Tick();
        }
        else if (cluster.Clock!.NowMs() >= _wakeMs)
        {
            TickerWakeups++;
            _ticker.Run();
            PumpNode(int.MaxValue);
            _wakeMs = cluster.Clock!.NowMs() + (long)_ticker.Run().TotalMilliseconds;
        }
    }

    /// <summary>Starts a process that belongs to no cluster.</summary>
    public void StartUnconfigured()
    {
        _startsUnconfigured = true;
        Start();
    }

    /// <summary>Replaces the disk with an empty one. The node must be stopped.</summary>
    public void LoseDisk() => Files = new MemoryFileSystem();

    /// <summary>Returns an exact copy of the node's disk.</summary>
    public MemoryFileSystem CopyDisk()
    {
        var copy = new MemoryFileSystem();
        CopyDirectory(Path, copy);
        return copy;
    }

    /// <summary>Replaces the disk with a copy. The node must be stopped.</summary>
    public void PutDisk(MemoryFileSystem copy) => Files = copy;

    /// <summary>Resets the data directory so that the node belongs to no cluster, as quorate reset does.</summary>
    public void Reset()
    {
        using var directory = DataDirectory.Open(Files, Path);
        new IdentityStep.LeaveAll().Apply(
            directory, new TestRandom((ulong)(Number + (1000 * Starts) + 500)), Usual().Log);
    }

    /// <summary>Performs the pending identity change, which starts a new member in the same directory.</summary>
    public void TakeStep()
    {
        Assert.Equal(1, Host.PumpHost(1));
        StepsTaken++;
    }

    /// <summary>Stops the process gracefully and keeps the disk.</summary>
    public void Stop()
    {
        IsPaused = false;
        cluster.Network.StopListening(Url);
        _host?.Stop();
        _host?.Dispose();
        _host = null;
    }

    /// <summary>Ends the process. Unlike <c>Stop</c>, this does not record the end of the WAL.</summary>
    public void Kill()
    {
        var disk = CopyDisk();
        Stop();
        PutDisk(disk);
    }

    /// <summary>Requests a membership change. Returns an object that later receives the outcome.</summary>
    public Told Change(MemberChange change, int deadlineTicks = 1000, bool force = false)
    {
        var told = new Told();
        Member.Change(change, force, deadlineTicks, told);
        return told;
    }

    /// <summary>Proposes a put of the key.</summary>
    public ToldPut Put(string key, int deadlineTicks = 1000) => Propose(
        CommandCodec.ToBytes(new PutCommand(Encoding.UTF8.GetBytes(key), "value"u8.ToArray())), deadlineTicks);

    /// <summary>Proposes a command.</summary>
    public ToldPut Propose(byte[] command, int deadlineTicks = 1000)
    {
        var told = new ToldPut();
        Member.Propose(command, deadlineTicks, told);
        return told;
    }

    /// <summary>Whether its store contains a key.</summary>
    public bool Holds(string key)
    {
        using var view = Member.OpenView();
        return view.TryGet(Encoding.UTF8.GetBytes(key), out _);
    }

    public bool Pump(int max)
    {
        var done = PumpNode(max) + (IsApplyPaused ? 0 : Host.PumpApply(max))
            + (IsBackgroundPaused ? 0 : Host.PumpBackground(max));
        return RunDisk() || done > 0;
    }

    /// <summary>Runs only the node loop.</summary>
    public int PumpNode(int max)
    {
        if (_ticker is null || !Member.NodeHasWork)
        {
            return Host.PumpNode(max);
        }

        _ticker.CatchUp();
        var turns = Host.PumpNode(max);
        _ticker.Plan(Member.IdleTicks);
        return turns;
    }

    /// <summary>Performs the pending log write. Returns false if there is none.</summary>
    public bool RunDisk() => _disk!.Run();

    /// <summary>Simulates a failed fsync of the log.</summary>
    public void SyncFails() => _disk!.Fail(new StorageException("wal", "the sync failed", inner: null));

    /// <summary>Returns options under which the node keeps none of the log entries that a snapshot covers.</summary>
    public MemberOptions KeepingNoEntries(int snapshotCount, int snapshotsKept = 3) => new()
    {
        Name = Name,
        DataDirectory = Path,
        InitialCluster = list,
        SegmentBytes = 64 * 1024,
        SnapshotCount = snapshotCount,
        KeepEntries = 0,
        SnapshotsKept = snapshotsKept,
        ScrubInterval = TimeSpan.FromSeconds(10),
    };

    private void CopyDirectory(string path, MemoryFileSystem copy)
    {
        copy.CreateDirectory(path);
        foreach (var name in Files.List(path).Select(name => System.IO.Path.Combine(path, name)))
        {
            if (!Files.FileExists(name))
            {
                CopyDirectory(name, copy);
                continue;
            }

            using var from = Files.Open(name, writable: false);
            using var to = copy.Create(name);
            var bytes = new byte[from.Length];
            Assert.Equal(bytes.Length, from.Read(0, bytes));
            to.Write(0, bytes);
        }
    }

    private MemberOptions Usual(params string[] advertised) => new()
    {
        ScrubInterval = TimeSpan.FromSeconds(10),
        Name = Name,
        DataDirectory = Path,
        InitialCluster = list,
        SegmentBytes = 64 * 1024,
        StartsUnconfigured = _startsUnconfigured,
        SnapshotCount = cluster.SnapshotCount,
        KeepEntries = cluster.SnapshotCount,
        AdvertisePeerUrls = advertised,
        QuotaBytes = QuotaBytes,
        FeatureLevelMax = FeatureLevelMax,
        UnloadBeforeInstallBytes = UnloadBeforeInstallBytes,
    };

    public override string ToString() =>
        _host is null ? $"{Name} down" : $"{Name} {Member.Status().NodeState} {Member.Raft}";

    /// <summary>A log disk that leaves each write pending until <c>Run</c> is called.</summary>
    private sealed class HeldDisk(ILogDiskListener listener) : ILogDisk, IDisposable
    {
        private DiskWrite? _next;

        public void Submit(DiskWrite write) => _next = write;

        public void Fail(Exception fault) => listener.Failed(_next!, fault);

        public void Dispose() => Run();

        public bool Run()
        {
            if (_next is not { } write)
            {
                return false;
            }

            _next = null;
            try
            {
                DiskWrite.Run(write);
            }
            catch (DiskFullException full)
            {
                listener.Failed(write, full);
                return true;
            }

            listener.Written(write);
            return true;
        }
    }
}

/// <summary>The outcome of a membership change.</summary>
internal sealed class Told : IChangeWaiter
{
    private ChangeOutcome? _outcome;

    public int Times { get; private set; }

    public bool IsTold => Times > 0;

    public ChangeOutcome Outcome => _outcome ?? throw new InvalidOperationException("not told yet");

    public void Completed(in ChangeOutcome outcome)
    {
        Times++;
        _outcome = outcome;
    }
}

/// <summary>The outcome of a put.</summary>
internal sealed class ToldPut : IProposalWaiter
{
    private ProposeOutcome? _outcome;

    public int Times { get; private set; }

    public bool IsTold => Times > 0;

    public ProposeOutcome Outcome => _outcome ?? throw new InvalidOperationException("not told yet");

    public void Completed(in ProposeOutcome outcome)
    {
        Times++;
        _outcome = outcome;
    }
}

/// <summary>The outcome of a read.</summary>
internal sealed class ToldRead : IReadWaiter
{
    public int Times { get; private set; }

    public RefusalReason? Refused { get; private set; }

    public void Completed(in ReadOutcome outcome)
    {
        Times++;
        Refused = outcome.Refused;
    }
}

using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Mvcc;
using Quorate.Node.Tests.Peer;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Members;

/// <summary>One machine: its disk, which stays, and the host that runs a member on it.</summary>
internal sealed class TestNode(TestCluster cluster, int number, StartMember[] list)
{
    public const string Path = "data";
    private bool _startsUnconfigured;
    private HeldDisk? _disk;
    private NodeHost? _host;

    public int Number { get; } = number;

    /// <summary>Its disk.</summary>
    public MemoryFileSystem Files { get; private set; } = new();

    public string Name { get; } = $"n{number}";

    /// <summary>What its next process sees of the disk.</summary>
    public Func<IFileSystem, IFileSystem> Seen { get; set; } = static files => files;

    /// <summary>How full its disk says it is.</summary>
    public DiskRoom? Room { get; set; }

    /// <summary>The quota of its next start.</summary>
    public long? QuotaBytes { get; set; }

    /// <summary>The memory limit of its next start.</summary>
    public long? MemoryLimitBytes { get; set; }

    /// <summary>Where it listens from its next start on.</summary>
    public string Url { get; set; } = TestCluster.UrlOf(number);

    /// <summary>How often a process was started on its disk.</summary>
    public int Starts { get; private set; }

    /// <summary>Who owns the member that runs now.</summary>
    public NodeHost Host => _host ?? throw new InvalidOperationException($"{Name} does not run");

    public Member Member => Host.Member;

    /// <summary>Settings of its next start, where the usual ones do not do.</summary>
    public MemberOptions? Options { get; set; }

    /// <summary>Where its next process logs to.</summary>
    public ILoggerFactory Loggers { get; set; } = NullLoggerFactory.Instance;

    /// <summary>What its next process is built to know; the usual build is of the first feature level.</summary>
    public StateMachineOptions Build { get; set; } = new();

    /// <summary>Hangs: neither ticked nor pumped, and its connections stay.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Whether its background loop does not run, as on a disk that hangs.</summary>
    public bool IsBackgroundPaused { get; set; }

    public long UnloadBeforeInstallBytes { get; set; } = long.MaxValue;

    public bool IsRunning => _host is not null && !IsPaused;

    public bool Leads => _host?.Raft.Role == RaftRole.Leader;

    /// <summary>How often it has got a step to take: an invitation, or what somebody asked its host for.</summary>
    public int Steps { get; private set; }

    /// <summary>How many of them it has taken.</summary>
    public int StepsTaken { get; private set; }

    /// <summary>Whether a step waits to be taken.</summary>
    public bool HasStep => IsRunning && Host.HostHasWork;

    /// <summary>Starts a process on what the disk holds.</summary>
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
        _host.OnSignals(HostSignals.None with { Host = () => Steps++ });
    }

    /// <summary>Starts a process that belongs to no cluster.</summary>
    public void StartUnconfigured()
    {
        _startsUnconfigured = true;
        Start();
    }

    /// <summary>Its machine gets a new disk; only while nothing runs on it.</summary>
    public void LoseDisk() => Files = new MemoryFileSystem();

    /// <summary>Its disk as it is now, byte for byte.</summary>
    public MemoryFileSystem CopyDisk()
    {
        var copy = new MemoryFileSystem();
        CopyDirectory(Path, copy);
        return copy;
    }

    /// <summary>Its machine gets a disk that was copied; only while nothing runs on it.</summary>
    public void PutDisk(MemoryFileSystem copy) => Files = copy;

    /// <summary>Its directory becomes that of a node that belongs to no cluster, as by quorate reset.</summary>
    public void Reset()
    {
        using var directory = DataDirectory.Open(Files, Path);
        new IdentityStep.LeaveAll().Apply(
            directory, new TestRandom((ulong)(Number + (1000 * Starts) + 500)), Usual().Log);
    }

    /// <summary>Takes the step that waits: the member behind it is another one, in the same directory.</summary>
    public void TakeStep()
    {
        Assert.Equal(1, Host.PumpHost(1));
        StepsTaken++;
    }

    /// <summary>The process ends in order; the disk stays.</summary>
    public void Stop()
    {
        IsPaused = false;
        cluster.Network.StopListening(Url);
        _host?.Stop();
        _host?.Dispose();
        _host = null;
    }

    /// <summary>Asks it for a change; what it is told is in the result.</summary>
    public Told Change(MemberChange change, int deadlineTicks = 1000, bool force = false)
    {
        var told = new Told();
        Member.Change(change, force, deadlineTicks, told);
        return told;
    }

    /// <summary>Asks it to write a key.</summary>
    public ToldPut Put(string key, int deadlineTicks = 1000) => Propose(
        CommandCodec.ToBytes(new PutCommand(Encoding.UTF8.GetBytes(key), "value"u8.ToArray())), deadlineTicks);

    /// <summary>Asks it for a command.</summary>
    public ToldPut Propose(byte[] command, int deadlineTicks = 1000)
    {
        var told = new ToldPut();
        Member.Propose(command, deadlineTicks, told);
        return told;
    }

    /// <summary>Whether a key stands in its store.</summary>
    public bool Holds(string key)
    {
        using var view = Member.OpenView();
        return view.TryGet(Encoding.UTF8.GetBytes(key), out _);
    }

    public bool Pump(int max)
    {
        var done = Host.PumpNode(max) + Host.PumpApply(max) + (IsBackgroundPaused ? 0 : Host.PumpBackground(max));
        return RunDisk() || done > 0;
    }

    /// <summary>Does the write that its log waits for; false when there is none.</summary>
    public bool RunDisk() => _disk!.Run();

    /// <summary>Its log's disk says that a sync has failed.</summary>
    public void SyncFails() => _disk!.Fail(new StorageException("wal", "the sync failed", inner: null));

    /// <summary>Options by which a snapshot leaves no entry in the log.</summary>
    public MemberOptions KeepingNoEntries(int snapshotCount, int snapshotsKept = 3) => new()
    {
        Name = Name, DataDirectory = Path, InitialCluster = list, SegmentBytes = 64 * 1024,
        SnapshotCount = snapshotCount,
        KeepEntries = 0,
        SnapshotsKept = snapshotsKept,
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
        Name = Name, DataDirectory = Path, InitialCluster = list, SegmentBytes = 64 * 1024,
        StartsUnconfigured = _startsUnconfigured,
        SnapshotCount = cluster.SnapshotCount,
        KeepEntries = cluster.SnapshotCount,
        AdvertisePeerUrls = advertised,
        QuotaBytes = QuotaBytes,
        UnloadBeforeInstallBytes = UnloadBeforeInstallBytes,
    };

    public override string ToString() =>
        _host is null ? $"{Name} down" : $"{Name} {Member.Status().NodeState} {Member.Raft}";

    /// <summary>A write is done when the node is pumped, not before.</summary>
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

/// <summary>What the waiter of a change was told.</summary>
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

/// <summary>What the waiter of a put was told.</summary>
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

/// <summary>What the waiter of a read was told.</summary>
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

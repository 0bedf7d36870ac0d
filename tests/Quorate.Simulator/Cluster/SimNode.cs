using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>
/// A simulated machine, whose disk and clock survive process restarts. Each process runs the production <c>NodeHost</c>
/// and <c>Member</c>. Their threads are simulated as events, in an order that the seed determines.
/// </summary>
internal sealed partial class SimNode : ISimHost, ISimLogDiskOwner, IDisposable
{
    private const int PumpMax = 4;
    private readonly SimCluster _cluster;
    private readonly SimRandom _random;
    private readonly SimRandom _pumpRandom;
    private readonly SimRandom _storeRandom;
    private readonly SimTime _time;
    private readonly Queue<(SimProcess Life, Action Action)> _whenRunning = new();
    private readonly PumpState[] _pumps = new PumpState[6];
    private NodeHost? _host;
    private Ticker? _ticker;
    private SimLogDisk? _logDisk;
    private SilentStreamChecker? _streams;
    private bool _heardPeer;
    private bool _hasStarted;
    private readonly int[] _ticksSinceHeard;
    private long _backgroundUs;
    private int _ticksLed;
    private ClusterConfig? _configLed;
    private int _lives;
    private long _pausedUs;
    private string? _segmentInUse;

    // The path of the WAL segment that holds the newest durable frame. While the first frame of a new segment is being
    // written, this is still the previous segment.
    private string? _segmentOfNewest;
    private long _failedReadsBefore;

    public SimNode(SimCluster cluster, int number, SimRandom random)
    {
        _cluster = cluster;
        _random = random;
        _pumpRandom = random.Fork("pumps");
        _storeRandom = random.Fork("store");
        Number = number;
        _ticksSinceHeard = new int[cluster.Plan.Machines];
        var plan = cluster.Plan;
        var rate = 1.0;
        if (plan.Has(FaultKind.ClockRate))
        {
            cluster.Table.Count(FaultKind.ClockRate);
            rate = 0.95 + (random.Fork("clock").Fraction() * 0.1);
        }

        _time = new SimTime(cluster.Events, rate);
        DiskFaults = new DiskFaults(random.Fork("disk faults"), cluster.Table)
        {
            MayLose = () => cluster.Atlas.TryHarm(this),
            BeforeStoreCall = BeforeStoreCall,
            UnusedBytes = plan.DiskBytes is { } size ? () => size - Disk!.UsedBytes : null,
        };
        Disk = new SimDisk(random.Fork("disk"), plan.IsDiskStrict, cluster.Table);
        Begins = number < plan.Voters ? Beginning.Listed
            : plan.Has(FaultKind.LoneCluster) && random.Fork("alone").Chance(0.5) ? Beginning.Alone
            : Beginning.Unconfigured;
        Url = UrlOf(number);
        Host = cluster.Network.Join(this, Url);
    }

    public int Number { get; }

    public int Host { get; }

    public SimDisk Disk { get; private set; }

    public DiskFaults DiskFaults { get; }

    public SimProcess? Process { get; private set; }

    public Member? Member => _host?.Member;

    public bool IsPaused { get; private set; }

    public bool IsDark { get; private set; }

    public bool IsUp => Process is { IsAlive: true } && Member is not null;

    public SimTime Time => _time;

    public long Now => _cluster.Events.Now;

    /// <summary>How many times a process was started on this machine.</summary>
    public int Lives => _lives;

    /// <summary>The number of ticks delivered, excluding those missed during a pause.</summary>
    public long Ticks { get; private set; }

    public static string UrlOf(int number) => $"http://n{number + 1}:2380";

    /// <summary>Starts a process from the data on disk. It may crash during startup.</summary>
    public void Start()
    {
        if (Process is { IsAlive: true })
        {
            return;
        }

        _lives++;
        IsDark = false;
        if (IsReplaced)
        {
            // The machine restarts with a different Quorate build. Keep the old process's connections open for a random
            // time, to simulate an idle peer that is slow to notice a dead connection.
            _cluster.Events.After(_random.Below(3_000_000), _cluster.Network.PowerIsBack);
        }
        else
        {
            _cluster.Network.PowerIsBack();
        }

        IsReplaced = false;
        _failedReadsBefore = DiskFaults.FailedReads;
        PrepareStore();
        var life = Process = new SimProcess();
        Array.Clear(_pumps);
        if (_cluster.IsFaulty && _cluster.Plan.Has(FaultKind.CrashInStartup) && _random.Chance(0.3))
        {
            life.Doom(_random.Below(200));
        }

        (_isStarting, _isMigrating) = (true, false);
        Guard(life, () => Begin(life));
        _isStarting = false;
        if (life.IsAlive && life.IsDoomed)
        {
            life.Spare();
        }
        else if (!life.IsAlive && Member is null)
        {
            _cluster.Table.Count(FaultKind.CrashInStartup);
        }

        _cluster.RunsOrNot();
    }

    /// <summary>Kills the process, possibly in the middle of a pending log write.</summary>
    public void Kill(bool withPower)
    {
        if (Process is not { IsAlive: true } life)
        {
            return;
        }

        if (_random.Chance(0.5))
        {
            _logDisk?.CrashDuringWrite();
        }

        life.Kill();
        Ended(life, withPower);
    }

    /// <summary>Schedules a crash at one of the process's next I/O calls.</summary>
    public void DoomSoon() => Process?.Doom(_random.Below(60));

    public void Pause(long forUs)
    {
        if (IsPaused || !IsUp)
        {
            return;
        }

        IsPaused = true;
        _pausedUs = Now;
        _cluster.RunsOrNot();
        _cluster.Events.After(forUs, Resume);
    }

    public void Resume()
    {
        if (!IsPaused)
        {
            return;
        }

        IsPaused = false;
        _cluster.RunsOrNot();

        // Deliver the ticks missed during the pause, up to one election timeout, as the real timer thread does.
        _ticker?.Run();
        var missed = Math.Min((Now - _pausedUs) / _cluster.TickUs, _cluster.Plan.ElectionTicks);
        for (var i = 1; _ticker is null && i < missed; i++)
        {
            _host?.Tick();
        }

        while (_whenRunning.TryDequeue(out var waiting))
        {
            Enter(waiting.Life, waiting.Action);
        }

        _cluster.Network.ResumeAll();
    }

    public void Dispose()
    {
        Process?.Kill();
        _host?.Dispose();
        _host = null;
    }

    /// <summary>
    /// Tells the Raft core that the leader has died, which may be untrue. A false report must never affect safety.
    /// </summary>
    public void SayLeaderGone() => Guard(Process!, () => Member!.Core.LeaderGone(Member.Core.HardState.Term));

    public void JumpWall(TimeSpan by) => _time.JumpWall(by);

    /// <summary>Runs an action in the given process, or defers it while the process is paused.</summary>
    public void Enter(SimProcess life, Action action)
    {
        if (!life.IsAlive)
        {
            return;
        }

        if (IsPaused)
        {
            _whenRunning.Enqueue((life, action));
        }
        else
        {
            Guard(life, action);
        }
    }

    public void Later(long delayUs, Action action)
    {
        var life = Process!;
        _cluster.Events.After(delayUs, () => Enter(life, action));
    }

    public void WriteBegins(DiskWrite write)
    {
        _cluster.Trace(this, write);
        _segmentInUse = write.File.Path;
        _lastWritten[_segmentInUse] =
            LogIndex.Max(LastWrittenTo(_segmentInUse) ?? default, write.Plan!.Parts[0].Last.Index);
        Watched?.WriteBegins(Number, DurableFrame.Read(write, _cluster.Checker.EntrySeen));
    }

    public void WriteIsDurable(DiskWrite write)
    {
        if (_cluster.IsTraced)
        {
            _cluster.Trace(this, $"{write} is durable");
        }

        _segmentOfNewest = write.File.Path;
        Watched?.WriteEnds(Number);
    }

    public void FrameLeaves(ReadOnlySpan<byte> body)
    {
        if (_cluster.IsTraced && PeerCodec.TryDecode(body.ToArray(), out var sent))
        {
            _cluster.Trace(this, $"-> {sent.Message}");
        }

        NoteRefusal(body);
        Watched?.FrameLeaves(Number, body);
    }

    private void Begin(SimProcess life)
    {
        var random = _random.Fork($"life {_lives}");
        var seams = new MemberSeams
        {
            Files = new SimFileSystem(Disk, life, DiskFaults),
            LogDisk = listener => _logDisk = new SimLogDisk(life, DiskFaults, listener, this),
            Transport = new SimTransport(_cluster.Network, Host, life),
            Random = random,
            Loggers = _cluster.IsTraced ? new TraceLogger(line => _cluster.Trace(this, line)) : _cluster.Loggers,
            State = StateOptions,
            Clock = _time,
            MeasureDisk = _cluster.Plan.DiskBytes is { } size ? () => new DiskRoom(DiskFaults.FreeBytes, size)
                : _cluster.Tenants is { } tenants ? () => tenants.DiskOf(Number)
                : null,
            MemoryLimitBytes = _cluster.Tenants?.MemoryLimitOf(Number),
        };
        var options = _cluster.OptionsOf(Number);
        var host = NodeHost.Start(options, seams, _time);
        life.Touch();
        _host = host;
        _streams = new SilentStreamChecker(_cluster, this, host, options);
        MemberStarts(host.Member);
        host.MemberReplaced = MemberIsReplaced;
        _ticker = _cluster.Plan.DelaysIdleTicks
            ? new Ticker(
                options.TickInterval, options.ElectionTicks, _time, () => _host?.Tick(),
                count => _host?.AddIdleTicks(count), wake: () => { })
            : null;
        host.OnSignals(new HostSignals(
            _ => Signal(Pump.Node), () => Signal(Pump.Apply), () => Signal(Pump.Background), () => Signal(Pump.Host),
            () => Signal(Pump.Watch))
        {
            WatchReads = () => Signal(Pump.WatchReads),
            Ticker = _ticker,
        });
        for (var pump = Pump.Node; pump < Pump.Watch; pump++)
        {
            Signal(pump);
        }

        Later(_time.ToVirtual(_random.Below((int)_cluster.TickUs)), () => Tick(life));
    }

    private void MemberStarts(Member member)
    {
        NoteCluster(member);
        var mayLoseLog = (_isDamaged && !_cluster.Plan.Has(FaultKind.SeveralDamaged)) || _hasBegunRepair;
        Watched?.Started(Number, member.Core, isFirst: !_hasStarted, mayLoseLog);
        _cluster.DemandSynced(this);
        _hasStarted |= !IsForeign;
        member.FactHappened = fact => FactHappened(member, fact);
        _cluster.Services?.OnStarted(this, _host!);
        _cluster.Tenants?.OnStarted(this, _host!);
        _cluster.HistoryClients?.OnStarted(this, _host!);
    }

    private void FactHappened(Member member, RaftFact fact)
    {
        _cluster.Trace(this, fact);
        if (Watched is not { } checker)
        {
            return;
        }

        if (fact is RaftFact.LogTruncated cut && checker.HasConfigFrom(Number, cut.From))
        {
            _cluster.Table.Count(FaultKind.ConfigTruncated);
        }

        checker.FactHappened(Number, member.Core, member.Raft, fact);
        if (fact is RaftFact.ConfigInForce && member.Core.Role.Role == RaftRole.Leader)
        {
            _cluster.LeaderChangesMembers(this);
        }
    }

    /// <summary>Records that data has arrived from another machine.</summary>
    public void Hears(int host) => (_ticksSinceHeard[host], _heardPeer) = (0, true);

    private void Tick(SimProcess life)
    {
        if (_ticker?.Run() is null)
        {
            _host!.Tick();
        }

        Ticks++;
        DemandQuorumOfLeader(_host!.Member);
        _streams!.Tick(_heardPeer);
        _heardPeer = false;
        if (_host.Member.Core.Role.Role == RaftRole.Leader)
        {
            Watched?.LeaseTimes.LeaderRuns();
        }

        _cluster.Ticked(this);
        Later(_time.ToVirtual(_cluster.TickUs), () => Tick(life));
    }

    // Thesis 6.2: a leader without a quorum steps down after an election timeout. The check allows three, because ticks
    // may be processed late.
    private void DemandQuorumOfLeader(Member member)
    {
        for (var host = 0; host < _ticksSinceHeard.Length; host++)
        {
            _ticksSinceHeard[host] = host == Host ? 0 : _ticksSinceHeard[host] + 1;
        }

        if (member.Core.Role.Role != RaftRole.Leader || IsForeign || member.Corruption is not null)
        {
            _ticksLed = 0;
            return;
        }

        var patience = 3 * _cluster.Plan.ElectionTicks;
        var config = member.Core.Config.Config;
        _ticksLed = config.Equals(_configLed) ? _ticksLed + 1 : 0;
        _configLed = config;
        if (_ticksLed > patience && !ConfigBook.IsQuorum(config, HeardOf))
        {
            throw new CheckerException("CheckQuorum", $"node {Number} leads and hears no quorum of {config}");
        }

        bool HeardOf(NodeId id) =>
            _cluster.Checker.LastMachineOf(id) is { } machine && _ticksSinceHeard[machine] <= patience;
    }

    private void Signal(Pump pump)
    {
        ref var state = ref _pumps[(int)pump];
        if (state.IsScheduled)
        {
            return;
        }

        state.IsScheduled = true;
        var diskUs = pump == Pump.Background ? _backgroundUs
            : pump == Pump.WatchReads && _cluster.IsFaulty ? DrawWatchReadDelay()
            : 0;
        Later(DrawPumpDelay() + diskUs, () => RunPump(pump));
    }

    // Reads for watchers must not always be slow. Otherwise a watcher would fall further and further behind, until a
    // compaction legitimately cancelled it.
    private int DrawWatchReadDelay()
    {
        var compacts = _cluster.Plan.Has(FaultKind.Compaction) || _cluster.Plan.Has(FaultKind.OwnCompaction);
        return _pumpRandom.Below(!compacts || _pumpRandom.Chance(0.03) ? 20_000 : 100);
    }

    // Simulates scheduling delay, which is occasionally long.
    private long DrawPumpDelay()
    {
        if (_cluster.IsFaulty && _cluster.Plan.Has(FaultKind.PumpWithheld) && _pumpRandom.Chance(0.002))
        {
            _cluster.Table.Count(FaultKind.PumpWithheld);
            return _pumpRandom.Between(1000L, _cluster.Plan.ElectionTimeoutUs);
        }

        return _pumpRandom.Below(40);
    }

    private void RunPump(Pump pump)
    {
        _pumps[(int)pump].IsScheduled = false;
        var host = _host!;
        var max = 1 + _pumpRandom.Below(PumpMax);
        bool hasMore;
        _runningPump = pump;
        switch (pump)
        {
            case Pump.Node:
                var before = RaftInvariants.MarkOf(host.Member.Core);
                _ticker?.CatchUp();
                host.PumpNode(max);
                _ticker?.Plan(host.Member.IdleTicks);
                RaftInvariants.Check(host.Member.Core);
                RaftInvariants.CheckStep(before, RaftInvariants.MarkOf(host.Member.Core));
                Watched?.Pumped(Number, host.Member.Core);
                DemandTrulyRemoved(host.Member);
                _cluster.Corrupter.Pumped(this, host.Member);
                hasMore = host.Member.NodeHasWork;
                break;
            case Pump.Apply:
                // As in production, try a small batch first, and run the full apply loop if work remains.
                if (max == 1 || host.PumpBriefApply())
                {
                    host.PumpApply(max);
                }

                CheckApplied(host.Member);
                hasMore = host.Member.ApplyHasWork;
                break;
            case Pump.Background:
                // Each background step reads or writes files, so add simulated disk latency per step.
                _backgroundUs = host.PumpBackground(max) * _pumpRandom.Below(500);
                hasMore = host.Member.BackgroundHasWork;
                break;
            case Pump.Watch:
                hasMore = host.PumpWatches(max) > 0;
                break;
            case Pump.WatchReads:
                hasMore = host.PumpWatchReads(max) > 0;
                break;
            default:
                TakeStep(host);
                hasMore = host.HostHasWork;
                break;
        }

        _runningPump = null;
        CountStoreStates(pump, host.Member);
        _cluster.Stepped(this, pump, host.Member);
        if (hasMore)
        {
            Signal(pump);
        }
    }

    private void CheckApplied(Member member)
    {
        using var view = member.OpenView();
        Watched?.Applied(Number, view, mayDiffer: _cluster.Corrupter.HasStruck(this));
        _cluster.Services?.Checker.OnApplied(this, view.Applied.Index);
    }

    // Catches everything that stops the process: an injected crash, a disk failure or a bug.
    private void Guard(SimProcess life, Action action)
    {
        try
        {
            action();
        }
        catch (SimulatedCrashException)
        {
            _cluster.Table.Count(FaultKind.CrashAtSeamCall);
            Ended(life, _crashKeepsPower ?? (!_cluster.Plan.Has(FaultKind.PowerFailure) || _random.Chance(0.5)));
        }
        catch (Exception fault) when (fault is NodeFailedException or StorageException or MemberStartException)
        {
            DemandCause(fault);
            life.Kill();
            Ended(life, withPower: true);
        }
        catch (Exception fault) when (IsTooOld(fault))
        {
            StopTooOld(life, fault);
        }
        catch (InvariantViolationException fault)
        {
            throw new CheckerException(
                "Invariant", $"node {Number}: {fault.Message}{Environment.NewLine}{fault.StackTrace}");
        }
    }

    // A node may exit by itself only because of an injected disk fault.
    private void DemandCause(Exception fault)
    {
        _cluster.Trace(this, fault.Message);

        // An injected read error can show up as damage: startup skips a snapshot that it cannot read, and throws
        // DamageException if it needed that snapshot.
        var isPassedOver = fault is DamageException && Member is null && DiskFaults.FailedReads > _failedReadsBefore;
        if (!isPassedOver && !IsForDamage(fault) && !DiskFaults.HasCaused(fault))
        {
            throw new CheckerException(
                "Availability", $"node {Number} stopped, and not for a fault of its disk: {fault}");
        }
    }

    private void Ended(SimProcess life, bool withPower)
    {
        life.Kill();
        if (Member is { } member)
        {
            Watched?.Crashed(Number, member.Core);
            _host!.Dispose();
            _host = null;
        }

        _logDisk = null;
        IsPaused = false;
        _whenRunning.Clear();
        if (!withPower)
        {
            IsDark = true;
            Disk.LosePower();
            _cluster.Table.Count(FaultKind.PowerFailure);
        }

        _cluster.Network.ProcessEnded(life, isTold: withPower);
        _cluster.NodeEnded(this);
    }

    private struct PumpState
    {
        public bool IsScheduled;
    }
}

/// <summary>The work loops of a <c>NodeHost</c>. Each has its own thread in production.</summary>
internal enum Pump
{
    Node,
    Apply,
    Background,
    Host,

    /// <summary>The watch delivery loop. It is idle until the first watcher wakes it.</summary>
    Watch,
    WatchReads,
}

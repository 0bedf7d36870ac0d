using Microsoft.Extensions.Logging;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Owns the running member and performs its identity changes: bootstrap, joining a cluster, starting a single-node
/// cluster, and reset. It has no threads: a <see cref="HostRunner"/> or the simulator runs its loops by calling the
/// <c>Pump…</c> methods.
/// </summary>
/// <remarks>
/// Invariants: one member runs at a time, on one directory; none of the member's loops runs during an identity change;
/// each request for a change completes exactly once; a failed node makes no more changes. A failed change stops the
/// node, and leaves either the old or the new directory intact for the next startup.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class NodeHost : IHostedMember, IDisposable
{
    private readonly MemberOptions _options;
    private readonly MemberSeams _seams;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    // Each loop runs under its own lock, so that loops do not block each other. An identity change takes all locks.
    private readonly Lock _nodePump = new();
    private readonly Lock _applyPump = new();
    private readonly Lock _backgroundPump = new();

    private readonly Lock _gate = new();
    private HostSignals _signals = HostSignals.None;
    private PendingStep? _pending;
    private int _repairs;
    private bool _isStopping;
    private bool _isWithoutMember;
    private volatile bool _isRestarting;
    private volatile bool _hasFailed;
    private volatile Member _member;

    private NodeHost(MemberOptions options, MemberSeams seams, TimeProvider time)
    {
        _options = options;
        _seams = seams;
        _time = time;
        _logger = seams.Loggers.CreateLogger("Quorate.Node");
        _member = StartMember();
        _last = _member.Status();
    }

    private event Action? StatusPublished;

    /// <summary>The current member. Do not cache it, because an identity change replaces it.</summary>
    public Member Member => _member;

    /// <summary>Whether <see cref="PumpHost"/> has work to do.</summary>
    public bool HostHasWork
    {
        get
        {
            lock (_gate)
            {
                return _pending is not null && !_isStopping && !_hasFailed;
            }
        }
    }

    /// <summary>Called after an identity change with the new member, before that member's loops first run.</summary>
    internal Action<Member, IdentityStep> MemberReplaced { get; set; } = static (_, _) => { };

    /// <summary>Recovers the data directory and starts its member. It contacts no peer until its loops run.</summary>
    /// <exception cref="MemberStartException">The settings do not fit the directory.</exception>
    /// <exception cref="StorageException">The directory cannot be used; the message says why.</exception>
    public static NodeHost Start(MemberOptions options, MemberSeams seams, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(seams);
        return new NodeHost(options, seams, time);
    }

    /// <summary>Runs up to <paramref name="max"/> node loop iterations. Returns how many did work.</summary>
    public int PumpNode(int max) => Pump(_nodePump, static (member, turns) => member.PumpNode(turns), max);

    /// <summary>Runs up to <paramref name="max"/> steps of the apply loop. Returns how many did work.</summary>
    public int PumpApply(int max) => Pump(_applyPump, static (member, units) => member.PumpApply(units), max);

    /// <summary>Runs up to <paramref name="max"/> background steps. Returns how many did work.</summary>
    public int PumpBackground(int max) =>
        Pump(_backgroundPump, static (member, steps) => member.PumpBackground(steps), max);

    /// <summary>Runs up to <paramref name="max"/> steps of watch delivery. Returns how many did work.</summary>
    public int PumpWatches(int max) => _hasFailed ? 0 : _member.PumpWatches(max);

    /// <inheritdoc cref="BatchLoader.Pump"/>
    internal int PumpWatchReads(int max) => _hasFailed ? 0 : _member.Watches.Loader.Pump(max);

    /// <summary>Performs the pending identity change, if any, which replaces the member.</summary>
    /// <exception cref="StorageException">The disk failed: the node must stop.</exception>
    public int PumpHost(int max)
    {
        if (max < 1 || TakePending() is not { } step)
        {
            return 0;
        }

        try
        {
            ChangeIdentity(step.Step);
        }
        catch
        {
            _hasFailed = true;
            step.Asker?.Completed(ChangeOutcome.Unknown(NodeId.None));
            throw;
        }

        step.Asker?.Completed(ChangeOutcome.Done(_member.Self));
        return 1;
    }

    /// <summary>Advances the member's time by one tick.</summary>
    public void Tick() => _member.Tick();

    /// <summary>
    /// Turns an empty node into a single-node cluster with this name and these URLs. Succeeds immediately if it already
    /// is one.
    /// </summary>
    public void BecomeClusterOfOne(string name, IReadOnlyList<string> peerUrls, IChangeWaiter waiter)
    {
        ArgumentNullException.ThrowIfNull(waiter);

        // Validate first: the name is stored in the data directory, and an invalid one would prevent every restart.
        var fault = name.Length == 0
            ? "the name must not be empty"
            : MemberRules.FindNameFault(name) ?? MemberRules.FindUrlsFault(peerUrls, isAlone: true);
        if (fault is not null)
        {
            waiter.Completed(ChangeOutcome.NotDone(ChangeRefusal.Invalid, fault));
            return;
        }

        var status = Status;
        RequestIdentityChange(
            new IdentityStep.BeginCluster(name, peerUrls),
            isAlreadyDone: status.NodeState == NodeState.Alone && status.Name == name
                && IsSoleMemberAt(status, peerUrls),
            waiter);
    }

    /// <summary>Resets a node that holds no data, so that it has new ids and belongs to no cluster.</summary>
    public void BecomeUnconfigured(IChangeWaiter waiter) =>
        RequestIdentityChange(new IdentityStep.LeaveAll(), Status.NodeState == NodeState.Unconfigured, waiter);

    /// <summary>Stops accepting requests and completes all waiters. Do not run any loop afterwards.</summary>
    public void Stop()
    {
        PendingStep? untaken;
        lock (_gate)
        {
            _isStopping = true;
            untaken = _pending;
            _pending = null;
        }

        untaken?.Asker?.Completed(StoppingOutcome);
        if (!_isRestarting)
        {
            _member.Stop();
        }
    }

    /// <summary>Closes files and frees memory. Call it after all loops have stopped.</summary>
    public void Dispose()
    {
        if (!_isWithoutMember)
        {
            _member.Dispose();
        }
    }

    /// <summary>
    /// Applies a small batch of entries on this thread, unless the apply loop is busy. Returns true if work remains.
    /// The caller must then wake the apply thread, which may have skipped that work while this method held its lock.
    /// </summary>
    internal bool PumpBriefApply()
    {
        // Do not re-enter apply: this call may come from the apply thread, which can run the node loop inline.
        if (!_applyPump.IsHeldByCurrentThread)
        {
            Pump(_applyPump, static (member, _) => member.PumpBriefApply() ? 1 : 0, max: 1);
        }

        return _member.ApplyHasWork;
    }

    /// <inheritdoc cref="Member.AddIdleTicks"/>
    internal void AddIdleTicks(int count) => _member.AddIdleTicks(count);

    /// <summary>Sets the callbacks that wake idle loops, for the current member and later ones.</summary>
    internal void OnSignals(HostSignals signals)
    {
        _signals = signals;
        _member.OnSignals(_signals);
    }

    /// <summary>Logs a fatal error and prevents further identity changes.</summary>
    internal void Fail(Exception cause)
    {
        _hasFailed = true;
        _logger.Stops(cause.Message, cause);
    }

    private static ChangeOutcome StoppingOutcome =>
        ChangeOutcome.NotDone(ChangeRefusal.ShuttingDown, "this node is stopping");

    private static bool IsSoleMemberAt(MemberStatus status, IReadOnlyList<string> peerUrls) =>
        status.Members is [var self] && self.PeerUrls.Order(StringComparer.Ordinal)
            .SequenceEqual(peerUrls.Order(StringComparer.Ordinal), StringComparer.Ordinal);

    private int Pump(Lock pump, Func<Member, int, int> turns, int max)
    {
        // Do not wait for this loop's lock, because the caller may hold another loop's lock. If an identity change
        // holds the lock, the skipped work is not lost: the change wakes all loops when it is done.
        if (!pump.TryEnter())
        {
            return 0;
        }

        try
        {
            return _isRestarting || _hasFailed ? 0 : turns(_member, max);
        }
        catch
        {
            _hasFailed = true;
            throw;
        }
        finally
        {
            pump.Exit();
        }
    }

    // Schedules an identity change, provided that the node has no data. The waiter gets the outcome.
    private void RequestIdentityChange(IdentityStep step, bool isAlreadyDone, IChangeWaiter waiter)
    {
        ArgumentNullException.ThrowIfNull(waiter);
        var member = _member;
        if (IsFailedOrReplaced(member))
        {
            // An identity change is already in progress, so the member's status cannot be relied on.
            waiter.Completed(ExplainRejection(member));
            return;
        }

        if (isAlreadyDone)
        {
            waiter.Completed(ChangeOutcome.Done(member.Self));
            return;
        }

        // The member stops accepting writes, waits for those in flight, and then reports whether it has data.
        member.Leave(holdsNothing =>
        {
            if (!holdsNothing)
            {
                waiter.Completed(ExplainRejection(member));
            }
            else if (!TrySchedule(new PendingStep(step, waiter)))
            {
                waiter.Completed(ExplainRejection(member));
            }
        });
    }

    // Only queues the identity change. The change stops the member, and this call comes from one of that member's own
    // loops, so PumpHost performs the change later.
    private void OnTakenOver(Invitation invitation) =>
        TrySchedule(new PendingStep(new IdentityStep.Follow(invitation), Asker: null));

    private void OnRepairAllowed(string finding)
    {
        if (_repairs++ < _options.RepairsMax)
        {
            TrySchedule(new PendingStep(new IdentityStep.Repair(finding), Asker: null));
        }
        else
        {
            _logger.RepairedTooOften(_options.RepairsMax);
        }
    }

    private Member StartMember()
    {
        var member = Member.Start(_options, _seams);
        member.TakenOver = OnTakenOver;
        member.RepairAllowed = OnRepairAllowed;
        member.OnStatusPublished(() => StatusPublished?.Invoke());
        return member;
    }

    private bool TrySchedule(PendingStep step)
    {
        lock (_gate)
        {
            // A request to change the identity can coincide with a repair. The first one wins.
            if (_isStopping || _pending is not null)
            {
                return false;
            }

            _pending = step;
        }

        _signals.Host();
        return true;
    }

    private PendingStep? TakePending()
    {
        lock (_gate)
        {
            if (_isStopping || _hasFailed)
            {
                return null;
            }

            var step = _pending;
            _pending = null;
            return step;
        }
    }

    private void ChangeIdentity(IdentityStep step)
    {
        _isRestarting = true;
        lock (_nodePump)
        {
            lock (_applyPump)
            {
                lock (_backgroundPump)
                {
                    Replace(step);
                }
            }
        }

        _isRestarting = false;
        _member.OnSignals(_signals);
        _signals.All();
        NotifyRestarted();
    }

    private void Replace(IdentityStep step)
    {
        _last = _member.Status();
        _member.Stop();
        if (_member.Fault is { } fault)
        {
            throw new NodeFailedException(fault);
        }

        _member.Dispose();
        _isWithoutMember = true;
        StorageFact[] damage;
        using (var directory = DataDirectory.Open(_seams.Files, _options.DataDirectory))
        {
            step.Apply(directory, _seams.Random, _options.Log);
            damage = [.. directory.TakeFacts().OfType<StorageFact.DamageFound>()];
            _logger.GoesOnAs(directory.Identity);
        }

        var next = StartMember();
        next.LogStorageEvents(damage);
        _member = next;
        _isWithoutMember = false;
        MemberReplaced(next, step);
    }

    private bool IsFailedOrReplaced(Member member) => _hasFailed || IsReplaced(member);

    private ChangeOutcome ExplainRejection(Member member)
    {
        lock (_gate)
        {
            if (_isStopping)
            {
                return StoppingOutcome;
            }
        }

        var status = Status;
        return status.NodeState switch
        {
            _ when IsFailedOrReplaced(member) => ChangeOutcome.NotDone(
                ChangeRefusal.Busy, $"\"{status.Name}\" is switching to a new member identity; try again"),
            NodeState.Member => ChangeOutcome.NotDone(
                ChangeRefusal.OtherCluster,
                $"\"{status.Name}\" is already a member of cluster {status.ClusterId:x32}"),
            NodeState.Removed => ChangeOutcome.NotDone(
                ChangeRefusal.Removed,
                $"\"{status.Name}\" was removed from its cluster: stop it and clear its data with `quorate reset "
                + "--data-dir DIR`"),
            NodeState.WentBack => ChangeOutcome.NotDone(
                ChangeRefusal.HasData,
                $"\"{status.Name}\" has lost writes that it had acknowledged: stop it and clear its data with `quorate "
                + "reset --data-dir DIR`"),
            NodeState.AloneWithData => ChangeOutcome.NotDone(
                ChangeRefusal.HasData,
                $"\"{status.Name}\" already has data: {TypedCommand.SetDataAside}"),
            _ => ChangeOutcome.NotDone(
                ChangeRefusal.Busy, $"\"{status.Name}\" is starting or joining a cluster; try again"),
        };
    }

    /// <summary>A pending identity change and the caller that requested it.</summary>
    private sealed record PendingStep(IdentityStep Step, IChangeWaiter? Asker);
}

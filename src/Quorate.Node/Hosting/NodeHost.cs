using Microsoft.Extensions.Logging;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Owns which member runs here, and every step from one identity to the next: the first start, being taken over by a
/// cluster, beginning a cluster of one, belonging to none. Has no thread: a <see cref="HostRunner"/>, or the simulator,
/// calls the pumps.
/// </summary>
/// <remarks>
/// Rules: one member runs at a time, on one directory; a step runs while no pump is inside the member; whoever asks
/// for a step is told exactly once; a node that has failed takes no step. A step that fails ends the node: the
/// directory is the old one or the new one, whole, and the next start reads which.
/// </remarks>
public sealed partial class NodeHost : IHostedMember, IDisposable
{
    private readonly MemberOptions _options;
    private readonly MemberSeams _seams;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    // One for each pump, so that no pump waits for another. A step takes all of them.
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

    /// <summary>The member that runs now. It is another one after a step, so do not keep it.</summary>
    public Member Member => _member;

    /// <summary>Whether <see cref="PumpHost"/> would find anything to do.</summary>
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

    /// <summary>Called with each member that takes the place of another, before it is pumped, and the step.</summary>
    internal Action<Member, IdentityStep> MemberReplaced { get; set; } = static (_, _) => { };

    /// <summary>Recovers the data directory and starts the member on it; it talks to nobody before a pump.</summary>
    /// <exception cref="MemberStartException">The settings do not fit the directory.</exception>
    /// <exception cref="StorageException">The directory cannot be used; the message says why.</exception>
    public static NodeHost Start(MemberOptions options, MemberSeams seams, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(seams);
        return new NodeHost(options, seams, time);
    }

    /// <summary>Turns of the node loop; at most <paramref name="max"/>. Returns how many did something.</summary>
    public int PumpNode(int max) => Pump(_nodePump, static (member, turns) => member.PumpNode(turns), max);

    /// <summary>Units of apply; at most <paramref name="max"/>. Returns how many did something.</summary>
    public int PumpApply(int max) => Pump(_applyPump, static (member, units) => member.PumpApply(units), max);

    /// <summary>Steps of background work; at most <paramref name="max"/>. Returns how many did something.</summary>
    public int PumpBackground(int max) =>
        Pump(_backgroundPump, static (member, steps) => member.PumpBackground(steps), max);

    /// <summary>Tells watchers; at most <paramref name="max"/> pieces. Returns how many did something.</summary>
    public int PumpWatches(int max) => _hasFailed ? 0 : _member.PumpWatches(max);

    /// <inheritdoc cref="BatchLoader.Pump"/>
    internal int PumpWatchReads(int max) => _hasFailed ? 0 : _member.Watches.Loader.Pump(max);

    /// <summary>Takes the step that is waiting, if one is: the member behind it is another one.</summary>
    /// <exception cref="StorageException">The disk failed: the node must stop.</exception>
    public int PumpHost(int max)
    {
        if (max < 1 || TakePending() is not { } step)
        {
            return 0;
        }

        try
        {
            Take(step.Step);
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

    /// <summary>A tick has passed.</summary>
    public void Tick() => _member.Tick();

    /// <summary>
    /// A node that holds nothing goes on as a cluster of one, under this name and reached at these URLs. Done at once
    /// if it already is.
    /// </summary>
    public void BecomeClusterOfOne(string name, IReadOnlyList<string> peerUrls, IChangeWaiter waiter)
    {
        ArgumentNullException.ThrowIfNull(waiter);

        // The step rewrites the directory, and a node could never start again under a name that is invalid.
        var fault = name.Length == 0
            ? "the name must not be empty"
            : MemberRules.FindNameFault(name) ?? MemberRules.FindUrlsFault(peerUrls, isAlone: true);
        if (fault is not null)
        {
            waiter.Completed(ChangeOutcome.NotDone(ChangeRefusal.Invalid, fault));
            return;
        }

        var status = Status;
        Become(
            new IdentityStep.BeginCluster(name, peerUrls),
            status.NodeState == NodeState.Alone && status.Name == name && IsAt(status, peerUrls),
            waiter);
    }

    /// <summary>A node that holds nothing goes on as one that belongs to no cluster, under new ids.</summary>
    public void BecomeUnconfigured(IChangeWaiter waiter) =>
        Become(new IdentityStep.LeaveAll(), Status.NodeState == NodeState.Unconfigured, waiter);

    /// <summary>Takes no more requests and tells every waiter. Not pumped any more.</summary>
    public void Stop()
    {
        PendingStep? untaken;
        lock (_gate)
        {
            _isStopping = true;
            (untaken, _pending) = (_pending, null);
        }

        untaken?.Asker?.Completed(IsStopping);
        if (!_isRestarting)
        {
            _member.Stop();
        }
    }

    /// <summary>Closes files and lets go of memory. Call when nothing pumps any more.</summary>
    public void Dispose()
    {
        if (!_isWithoutMember)
        {
            _member.Dispose();
        }
    }

    /// <summary>
    /// Applies a brief batch on this thread, unless apply is busy. Returns whether work is left for
    /// <see cref="PumpApply"/>, which may have been turned away meanwhile.
    /// </summary>
    internal bool PumpBriefApply()
    {
        // Apply may itself be who runs the node loop.
        if (!_applyPump.IsHeldByCurrentThread)
        {
            Pump(_applyPump, static (member, _) => member.PumpBriefApply() ? 1 : 0, max: 1);
        }

        return _member.ApplyHasWork;
    }

    /// <summary>Who is to be called when work has come to an idle pump, of whichever member runs.</summary>
    internal void OnSignals(HostSignals signals)
    {
        _signals = signals;
        _member.OnSignals(_signals);
    }

    /// <summary>Something that this node needs has failed: it says so, and takes no step any more.</summary>
    internal void Fail(Exception cause)
    {
        _hasFailed = true;
        _logger.Stops(cause.Message, cause);
    }

    private static ChangeOutcome IsStopping =>
        ChangeOutcome.NotDone(ChangeRefusal.ShuttingDown, "this node is stopping");

    private static bool IsAt(MemberStatus status, IReadOnlyList<string> peerUrls) =>
        status.Members is [var self] && self.PeerUrls.Order(StringComparer.Ordinal)
            .SequenceEqual(peerUrls.Order(StringComparer.Ordinal), StringComparer.Ordinal);

    private int Pump(Lock pump, Func<Member, int, int> turns, int max)
    {
        // Held by a step to another identity, which signals all pumps when it is done: who pumps may be inside another
        // one, and must not wait here.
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

    private void Become(IdentityStep step, bool isSo, IChangeWaiter waiter)
    {
        ArgumentNullException.ThrowIfNull(waiter);
        var member = _member;
        if (IsLeaving(member))
        {
            // The status is about to change.
            waiter.Completed(WhyNot(member));
            return;
        }

        if (isSo)
        {
            waiter.Completed(ChangeOutcome.Done(member.Self));
            return;
        }

        // From here on the member takes nothing in. What is on its way is waited for; then it is known whether it holds
        // data.
        member.Leave(holdsNothing =>
        {
            if (!holdsNothing)
            {
                waiter.Completed(WhyNot(member));
            }
            else if (!TryPend(new PendingStep(step, waiter)))
            {
                waiter.Completed(IsStopping);
            }
        });
    }

    // Called from a pump of the member that is to be stopped: the step is taken when the host is pumped.
    private void OnTakenOver(Invitation invitation) =>
        TryPend(new PendingStep(new IdentityStep.Follow(invitation), Asker: null));

    private void OnRepairAllowed(string finding)
    {
        if (_repairs++ < _options.RepairsMax)
        {
            TryPend(new PendingStep(new IdentityStep.Repair(finding), Asker: null));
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
        return member;
    }

    private bool TryPend(PendingStep step)
    {
        lock (_gate)
        {
            if (_isStopping)
            {
                return false;
            }

            Invariant.Holds(_pending is null, "a member lets itself be taken to one next identity only");
            _pending = step;
        }

        _signals.Host();
        return true;
    }

    private PendingStep? TakePending()
    {
        lock (_gate)
        {
            var step = _isStopping || _hasFailed ? null : _pending;
            _pending = step is null ? _pending : null;
            return step;
        }
    }

    private void Take(IdentityStep step)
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
        TellRestarted();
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
        next.Tell(damage);
        _member = next;
        _isWithoutMember = false;
        MemberReplaced(next, step);
    }

    private bool IsLeaving(Member member) => _hasFailed || IsReplaced(member);

    private ChangeOutcome WhyNot(Member member)
    {
        lock (_gate)
        {
            if (_isStopping)
            {
                return IsStopping;
            }
        }

        var status = Status;
        return status.NodeState switch
        {
            _ when IsLeaving(member) => ChangeOutcome.NotDone(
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

    /// <summary>A step that is decided and not yet taken, and who asked for it.</summary>
    private sealed record PendingStep(IdentityStep Step, IChangeWaiter? Asker);
}

using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Simulator;

/// <content>Tracks which cluster a machine belongs to, and simulates resets, disk loss and address changes.</content>
internal sealed partial class SimNode
{
    /// <summary>How a process bootstraps if it has no data directory.</summary>
    public Beginning Begins { get; private set; }

    /// <summary>The peer URL.</summary>
    public string Url { get; private set; }

    /// <summary>Whether the machine's disk holds a data directory.</summary>
    public bool HasDirectory => Disk.Exists("/data/identity");

    /// <summary>Whether the machine belongs to a separate cluster, which the checkers ignore.</summary>
    public bool IsForeign { get; private set; }

    /// <summary>Whether the machine lost its disk and restarted with its original flags.</summary>
    public bool IsWiped { get; private set; }

    /// <summary>Whether the machine runs on an older copy of its disk, and so must not take part in Raft.</summary>
    public bool IsBack => _ownDisk is not null;

    /// <summary>Whether the node is running and belongs to no cluster.</summary>
    public bool IsFree => IsUp && Member!.NodeState == NodeState.Unconfigured;

    // The checker that observes this machine. Null while the machine is exempt from checks, because it is in a separate
    // cluster or runs on an old copy of its disk.
    private ClusterChecker? Watched => IsForeign || IsBack ? null : _cluster.Checker;

    // The machine's original disk, kept while it runs on an older copy.
    private SimDisk? _ownDisk;

    // The member ID that this machine had before its disk was wiped.
    private NodeId _lostSelf;

    private bool _hasBegunRepair;

    // The number of writes that this machine acknowledged while it ran as its own single-node cluster.
    private int _ownWrites;

    /// <summary>Stops the process and resets its data directory, like <c>quorate reset</c>.</summary>
    public void Reset(bool isAlone)
    {
        LoseDirectory(isAlone ? Beginning.Alone : Beginning.Unconfigured);
        IsWiped = false;
        _cluster.Table.Count(FaultKind.DirectoryReset);
    }

    /// <summary>Erases the disk and restarts with the original bootstrap flags.</summary>
    public void Wipe()
    {
        _lostSelf = Member!.Self;
        LoseDirectory(Begins);
        IsWiped = true;
        _cluster.Table.Count(FaultKind.VoterWiped);
    }

    /// <summary>Restarts the process on an older copy of its disk.</summary>
    public void GoBack(SimDisk copy)
    {
        Kill(withPower: true);
        (_ownDisk, Disk) = (Disk, copy);
        _cluster.Table.Count(FaultKind.DirectoryWentBack);
    }

    /// <summary>Restarts the process on its original disk.</summary>
    public void ComeRight()
    {
        Kill(withPower: true);
        (_ownDisk, Disk) = (null, _ownDisk!);
    }

    /// <summary>Restarts the process at another address.</summary>
    public void Move(string url)
    {
        Kill(withPower: true);
        _cluster.Network.Move(Host, Url, url);
        Url = url;
    }

    /// <summary>Makes the node form a single-node cluster, or become unconfigured.</summary>
    public void Become(bool isAlone) => Enter(Process!, () =>
    {
        var waiter = new StepWaiter(this, isAlone);
        if (isAlone)
        {
            _host!.BecomeClusterOfOne($"own{Number}", [Url], waiter);
        }
        else
        {
            _host!.BecomeUnconfigured(waiter);
        }
    });

    /// <summary>
    /// Proposes a put on a node that has formed its own single-node cluster, outside the cluster under test.
    /// </summary>
    public void WriteOwn()
    {
        var command = CommandCodec.ToBytes(new PutCommand("own"u8.ToArray(), "data"u8.ToArray()));
        Enter(Process!, () => Member!.Propose(command, 4 * _cluster.Plan.ElectionTicks, new OwnWrite(this)));
    }

    private void LoseDirectory(Beginning begins)
    {
        Kill(withPower: true);
        Disk = new SimDisk(_random.Fork($"disk {_lives}"), _cluster.Plan.IsDiskStrict, _cluster.Table);
        Begins = begins;
        _hasStarted = false;
        _ownWrites = 0;
        _cluster.Checker.Forget(Number);
    }

    private void NoteCluster(Member member)
    {
        var cluster = member.Status().ClusterId;
        _cluster.Id = Begins == Beginning.Listed && _cluster.Id == UInt128.Zero ? cluster : _cluster.Id;
        IsForeign = cluster != UInt128.Zero && cluster != _cluster.Id;

        // A wiped machine becomes an ordinary member again once it is added under a new ID.
        IsWiped &= cluster == UInt128.Zero || member.Self == _lostSelf;
        if (IsForeign && member.Core.Last.Index == LogIndex.Zero.Next)
        {
            _cluster.Table.Count(FaultKind.LoneCluster);
        }
    }

    // Performs a pending change of the node's identity (its cluster and member IDs). The change is atomic: after a
    // crash, the data directory has either the old identity or the new one.
    private void TakeStep(NodeHost host)
    {
        if (!host.HostHasWork)
        {
            return;
        }

        if (_ownWrites > 0)
        {
            throw new CheckerException(
                "Membership", $"machine {Number} gives up its identity, and had acknowledged {_ownWrites} writes");
        }

        if (host.Member.Corruption is not null)
        {
            _cluster.Corrupter.RepairBegins(this, host.Member);
            _hasBegunRepair = true;
        }

        var life = Process!;
        _cluster.Trace(this, "takes a step to another identity");
        Watched?.Crashed(Number, host.Member.Core);
        var mayEnd = _cluster.IsFaulty && _cluster.Plan.Has(FaultKind.CrashInStartup) && !life.IsDoomed
            && _random.Chance(0.3);
        if (mayEnd)
        {
            life.Doom(_random.Below(120));
        }

        try
        {
            host.PumpHost(1);
            if (mayEnd)
            {
                life.Spare();
            }
        }
        catch (SimulatedCrashException)
        {
            _cluster.Table.Count(FaultKind.CrashInStartup);
            throw;
        }
    }

    private void MemberIsReplaced(Member member, IdentityStep step)
    {
        _cluster.Table.Count(step switch
        {
            IdentityStep.BeginCluster => FaultKind.LoneBegun,
            IdentityStep.Repair => FaultKind.StateRepaired,
            IdentityStep.LeaveAll => FaultKind.LoneDissolved,
            _ => IsForeign ? FaultKind.LoneTakenOver : FaultKind.DirectoryTakenOver,
        });
        _cluster.Watches.MemberEnded(this);
        MemberStarts(member);
        if (step is IdentityStep.Repair)
        {
            MaybeRestartAfterRepair();
        }
    }

    // Fails if a member wrongly reports that its disk was rolled back, or reports a removal that is not committed.
    // Member IDs are never reused, so a committed removal is final.
    private void DemandTrulyRemoved(Member member)
    {
        if (member.NodeState == NodeState.WentBack && !IsBack)
        {
            throw new CheckerException("Membership", $"{member.Self} was told that its disk went back, and it did not");
        }

        if (!IsForeign && member.NodeState == NodeState.Removed && !_cluster.Checker.IsRemoved(member.Self))
        {
            throw new CheckerException(
                "Membership",
                $"{member.Self} calls itself removed; committed is {_cluster.Checker.CommittedConfig}");
        }
    }

    // Receives the outcome of a request to form a single-node cluster or to become unconfigured. Checks that the
    // outcome is reported only once, and that a successful request has taken effect.
    private sealed class StepWaiter(SimNode node, bool isAlone) : IChangeWaiter
    {
        private bool _isTold;

        public void Completed(in ChangeOutcome outcome)
        {
            var isSo = node._host!.Status.ClusterId != UInt128.Zero == isAlone;
            if (_isTold || (outcome.IsDone && !isSo))
            {
                var how = _isTold ? "again" : "untruly";
                throw new CheckerException("Membership", $"machine {node.Number} says of its step {how}: {outcome}");
            }

            _isTold = true;
        }
    }

    private sealed class OwnWrite(SimNode node) : IProposalWaiter
    {
        public void Completed(in ProposeOutcome outcome)
        {
            if (outcome.Kind == OutcomeKind.Done)
            {
                node._ownWrites++;
                node._cluster.Table.Count(FaultKind.LoneWrite);
            }
        }
    }
}

/// <summary>How a process bootstraps if it has no data directory.</summary>
internal enum Beginning
{
    /// <summary>The node starts as a voter in the initial member list.</summary>
    Listed,

    /// <summary>The node starts without belonging to a cluster.</summary>
    Unconfigured,

    /// <summary>The node bootstraps a single-node cluster.</summary>
    Alone,
}

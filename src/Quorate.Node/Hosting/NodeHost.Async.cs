using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <content>
/// The async methods. A pending call can continue after an identity change has replaced the member instance.
/// </content>
public sealed partial class NodeHost
{
    private CancellationTokenSource _replaced = new();

    // The last status of the old member instance. It is reported while an identity change replaces that instance.
    private MemberStatus _last;

    /// <inheritdoc/>
    public MemberStatus Status
    {
        get
        {
            try
            {
                return _member.Status();
            }
            catch (ObjectDisposedException)
            {
                return _last;
            }
        }
    }

    /// <inheritdoc/>
    public RaftStatus Raft => _member.Raft;

    /// <inheritdoc/>
    public NodeMetrics Metrics => _member.Metrics;

    /// <inheritdoc/>
    public MemberFigures? FindFigures()
    {
        try
        {
            return _member.Figures();
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public ValueTask<ProposeOutcome> ProposeAsync(ReadOnlyMemory<byte> encodedCommand, TimeSpan timeout) =>
        _member.ProposeAsync(encodedCommand, timeout);

    /// <inheritdoc/>
    ValueTask<ProposeOutcome> IHostedMember.ProposeDeferredAsync(ReadOnlyMemory<byte> command, TimeSpan timeout) =>
        _member.ProposeAsync(command, timeout, ownsPendingResult: true);

    /// <inheritdoc/>
    public ValueTask<ReadOutcome> ReadIndexAsync(TimeSpan timeout) => _member.ReadIndexAsync(timeout);

    /// <inheritdoc/>
    public Task<CommittedEntry[]?> ReadTailAsync(LogIndex after, LogIndex upTo)
    {
        var tail = new TaskCompletionSource<CommittedEntry[]?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _member.ReadTail(after, upTo, tail.SetResult);
        return tail.Task;
    }

    /// <inheritdoc/>
    public ConflictBook Conflicts => _member.Conflicts;

    /// <inheritdoc/>
    public WatchHub Watches
    {
        get
        {
            try
            {
                return RequireServing(_member).Watches;
            }
            catch (ObjectDisposedException)
            {
                throw new MemberRestartingException();
            }
        }
    }

    /// <inheritdoc/>
    CancellationToken IHostedMember.Ended => _member.Watches.Ended;

    /// <inheritdoc/>
    public long SecondsLeft(in Lease lease)
    {
        try
        {
            return _member.SecondsLeft(lease);
        }
        catch (ObjectDisposedException)
        {
            // The member has stopped, so the remaining time is unknown. Report the lease's full TTL.
            return lease.TimeToLive;
        }
    }

    /// <inheritdoc/>
    public ReadView OpenView()
    {
        var member = _member;
        try
        {
            var view = RequireServing(member).OpenView();
            if (view.Root.IsUnloaded)
            {
                view.Dispose();
                throw new MemberRestartingException(
                    "this member is installing a snapshot from the leader; try again, or use another member")
                {
                    IsStarting = true,
                };
            }

            return view;
        }
        catch (ObjectDisposedException) when (IsReplaced(member))
        {
            throw new MemberRestartingException();
        }
    }

    /// <inheritdoc/>
    CatchUp IHostedMember.CatchUp => _member.CatchUp;

    /// <inheritdoc/>
    bool IHostedMember.HasLeft => _member.HasLeft;

    /// <inheritdoc/>
    IReadOnlyList<string> IHostedMember.PeerRemoteEnds => _member.PeerRemoteEnds;

    /// <inheritdoc/>
    DiskStall IHostedMember.DiskStall => _member.DiskStall;

    /// <inheritdoc/>
    bool IHostedMember.IsCutOff => _member.IsCutOff;

    /// <inheritdoc/>
    bool IHostedMember.HasLostFiles => _member.HasLostFiles;

    /// <inheritdoc/>
    bool IHostedMember.IsApplyBlocked => _member.IsApplyBlocked;

    /// <inheritdoc/>
    int? IHostedMember.ReplayPercent
    {
        get
        {
            try
            {
                return _member.ReplayPercent;
            }
            catch (ObjectDisposedException)
            {
                return null;
            }
        }
    }

    /// <inheritdoc/>
    long IHostedMember.ClusterTimeMs => _member.ClusterClock.NowMs;

    /// <inheritdoc/>
    uint IHostedMember.FeatureLevel => _member.FeatureLevel;

    /// <inheritdoc/>
    bool IHostedMember.IsAboutToStamp => _member.IsAboutToStamp;

    /// <inheritdoc/>
    AuthTable IHostedMember.Auth => Tables.Auth;

    /// <inheritdoc/>
    PolicyTable IHostedMember.Policies => Tables.Policies;

    /// <inheritdoc/>
    SpaceMonitor IHostedMember.Space => _member.Space;

    /// <inheritdoc/>
    Task IHostedMember.AwaitReclaimAsync(Task waiting) => _member.AwaitReclaimAsync(waiting);

    /// <inheritdoc/>
    bool IHostedMember.TryObserveStatus(Action observer)
    {
        StatusPublished += observer;
        return true;
    }

    private ReplicatedTables Tables
    {
        get
        {
            var member = _member;
            try
            {
                return member.Tables;
            }
            catch (ObjectDisposedException) when (IsReplaced(member))
            {
                throw new MemberRestartingException();
            }
        }
    }

    /// <inheritdoc/>
    public Task<bool> WaitForLeaderAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        WaitForAsync(static status => status.Raft.Leader != NodeId.None, timeout, cancellationToken);

    /// <inheritdoc/>
    public async Task<bool> WaitForAsync(
        Func<MemberStatus, bool> holds, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var startedAt = _time.GetTimestamp();
        while (true)
        {
            var (member, replaced) = Current();
            using var either = CancellationTokenSource.CreateLinkedTokenSource(replaced, cancellationToken);
            var left = timeout - _time.GetElapsedTime(startedAt);
            if (left < TimeSpan.Zero)
            {
                left = TimeSpan.Zero;
            }

            try
            {
                return await member.WaitForAsync(holds, left, _time, either.Token);
            }
            catch (OperationCanceledException) when (replaced.IsCancellationRequested)
            {
                // An identity change has replaced the member. Continue with the new one, unless the caller cancelled.
                cancellationToken.ThrowIfCancellationRequested();
            }
            catch (ObjectDisposedException)
            {
                if (!IsReplaced(member))
                {
                    // The node has stopped, so the condition can never become true.
                    return false;
                }

                // A new member instance is replacing this one. Wait for it to start, then check its status instead.
                await Task.Delay(left, _time, either.Token).ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                cancellationToken.ThrowIfCancellationRequested();
                if (!replaced.IsCancellationRequested)
                {
                    throw new MemberRestartingException();
                }
            }
        }
    }

    /// <inheritdoc/>
    public Task<ChangeOutcome> ChangeAsync(MemberChange change, bool force, TimeSpan timeout) =>
        _member.ChangeAsync(change, force, timeout);

    /// <inheritdoc/>
    public Task<TransferRefusal?> TransferLeadershipAsync(NodeId target, TimeSpan timeout) =>
        _member.TransferLeadershipAsync(target, timeout);

    /// <inheritdoc/>
    public Task<TransferRefusal?> ForceElectionAsync(TimeSpan timeout) => _member.ForceElectionAsync(timeout);

    /// <inheritdoc/>
    public Task<ChangeOutcome> BecomeClusterOfOneAsync(string name, IReadOnlyList<string> peerUrls)
    {
        var waiter = new ChangeTask();
        BecomeClusterOfOne(name, peerUrls, waiter);
        return waiter.Task;
    }

    /// <inheritdoc/>
    public Task<ChangeOutcome> BecomeUnconfiguredAsync()
    {
        var waiter = new ChangeTask();
        BecomeUnconfigured(waiter);
        return waiter.Task;
    }

    private static Member RequireServing(Member member)
    {
        if (member.Corruption is not null)
        {
            throw new MemberRestartingException(
                "this node's state is corrupt, and it rejects requests until it is repaired; use another member");
        }

        if (!member.IsRestored)
        {
            throw new MemberRestartingException(
                "this node has just started and is still applying committed entries; try again")
            {
                IsStarting = true,
            };
        }

        return member;
    }

    // Called when the member instance has been replaced. Wakes the callers that are waiting for a status change, so
    // that they check the new instance.
    private void NotifyRestarted()
    {
        CancellationTokenSource ended;
        lock (_gate)
        {
            ended = _replaced;
            _replaced = new CancellationTokenSource();
        }

        // Cancel asynchronously. Otherwise the waiting callers would resume inline on this thread, in the middle of the
        // identity change.
        _ = ended.CancelAsync();
    }

    private bool IsReplaced(Member member) => _isRestarting || !ReferenceEquals(member, _member);

    private (Member Member, CancellationToken Replaced) Current()
    {
        lock (_gate)
        {
            return (_member, _replaced.Token);
        }
    }
}

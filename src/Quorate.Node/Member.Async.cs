using Quorate.Raft;

namespace Quorate.Node;

/// <content>Awaitable forms of the callback-based requests, which use pooled waiters.</content>
public sealed partial class Member
{
    private readonly WaiterPool<ProposeOutcome> _proposalWaiters = new();
    private readonly WaiterPool<ReadOutcome> _readWaiters = new();

    /// <summary>Proposes a validated, encoded command. Do not modify its bytes until the task completes.</summary>
    public ValueTask<ProposeOutcome> ProposeAsync(ReadOnlyMemory<byte> encodedCommand, TimeSpan timeout) =>
        ProposeAsync(encodedCommand, timeout, ownsPendingResult: false);

    /// <summary>
    /// Proposes a command. Its result may contain deferred reads, in <see cref="Mvcc.ApplyResult.Pending"/>. If
    /// <c>ownsPendingResult</c> is true, the caller must complete and dispose them.
    /// </summary>
    internal ValueTask<ProposeOutcome> ProposeAsync(
        ReadOnlyMemory<byte> encodedCommand, TimeSpan timeout, bool ownsPendingResult)
    {
        var waiter = _proposalWaiters.Rent();
        waiter.OwnsPendingResult = ownsPendingResult;
        var task = waiter.Task;
        Propose(encodedCommand, _options.Ticks(timeout), waiter);
        return task;
    }

    /// <summary>The awaitable form of <see cref="ReadIndex"/>.</summary>
    public ValueTask<ReadOutcome> ReadIndexAsync(TimeSpan timeout)
    {
        var waiter = _readWaiters.Rent();
        var task = waiter.Task;
        ReadIndex(_options.Ticks(timeout), waiter);
        return task;
    }

    /// <summary>Waits until a leader is known. Returns false on timeout.</summary>
    public Task<bool> WaitForLeaderAsync(
        TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken) =>
        _group.Status.WaitAsync(() => Raft.Leader != NodeId.None, timeout, time, cancellationToken);

    /// <summary>Waits until the published status satisfies a condition. Returns false on timeout.</summary>
    public Task<bool> WaitForAsync(
        Func<MemberStatus, bool> holds, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(holds);
        return _group.Status.WaitAsync(() => holds(Status()), timeout, time, cancellationToken);
    }
}

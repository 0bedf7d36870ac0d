using Quorate.Raft;

namespace Quorate.Node;

/// <content>Membership changes, leadership transfers and elections.</content>
public sealed partial class Member
{
    /// <summary>
    /// Called when this node has no data and another cluster invites it to join. The host must then stop the node,
    /// write the new identity to the data directory, and restart the node. The node loop calls this once, so set it
    /// before that loop first runs.
    /// </summary>
    public Action<Invitation>? TakenOver
    {
        get => _group.Membership.TakenOver;
        set => _group.Membership.TakenOver = value;
    }

    /// <summary>
    /// Makes an empty node stop accepting writes, so that its host can stop it and change its identity. The callback
    /// gets true on success, and false if the node has data or its cluster has other members.
    /// </summary>
    public void Leave(Action<bool> told)
    {
        ArgumentNullException.ThrowIfNull(told);
        if (!_group.Inbox.TryPost(new NodeInput.LeaveAsked(told)))
        {
            told(false);
        }
    }

    /// <summary>
    /// Requests a membership change. This works on any member, but the leader executes the change. If another change is
    /// running, the request waits for it, up to the deadline.
    /// </summary>
    /// <param name="change">What to change.</param>
    /// <param name="force">Accepts the change even if too few of the remaining voters are connected.</param>
    /// <param name="deadlineTicks">The timeout in ticks. It may be exceeded by one election timeout.</param>
    /// <param name="waiter">Receives the outcome.</param>
    public void Change(MemberChange change, bool force, int deadlineTicks, IChangeWaiter waiter)
    {
        ArgumentNullException.ThrowIfNull(change);
        ArgumentNullException.ThrowIfNull(waiter);
        if (!_group.Inbox.TryPost(new NodeInput.ChangeAsked(change, force, DeadlineIn(deadlineTicks), waiter)))
        {
            waiter.Completed(ChangeOutcome.NotDone(ChangeRefusal.ShuttingDown, "this node is stopping"));
        }
    }

    /// <summary>The awaitable form of <see cref="Change"/>.</summary>
    public Task<ChangeOutcome> ChangeAsync(MemberChange change, bool force, TimeSpan timeout)
    {
        var waiter = new ChangeTask();
        Change(change, force, _options.Ticks(timeout), waiter);
        return waiter.Task;
    }

    /// <summary>
    /// Transfers leadership to a voter, or to the most up-to-date voter if no target is given. The callback gets null
    /// once this member is no longer the leader, and otherwise the reason. A timeout is reported as
    /// <see cref="TransferRefusal.UnderWay"/>.
    /// </summary>
    public void TransferLeadership(NodeId target, Action<TransferRefusal?> told)
    {
        ArgumentNullException.ThrowIfNull(told);
        if (!_group.Inbox.TryPost(new NodeInput.TransferAsked(target, told)))
        {
            told(TransferRefusal.NotLeader);
        }
    }

    /// <summary>Notifies the peers that this member is shutting down, so that they do not make it the leader.</summary>
    internal void AnnounceStop() => _group.Inbox.TryPost(new NodeInput.Stopping());

    /// <summary>The awaitable form of <see cref="TransferLeadership"/>.</summary>
    public Task<TransferRefusal?> TransferLeadershipAsync(NodeId target, TimeSpan timeout) =>
        RespondAsync(callback => TransferLeadership(target, callback), timeout);

    /// <summary>
    /// Starts an election now; see <see cref="RaftCore.ForceElection"/>. The callback gets null on success.
    /// </summary>
    public void ForceElection(Action<TransferRefusal?> told)
    {
        ArgumentNullException.ThrowIfNull(told);
        if (!_group.Inbox.TryPost(new NodeInput.ElectionAsked(told)))
        {
            told(TransferRefusal.NotAVoter);
        }
    }

    /// <summary>The awaitable form of <see cref="ForceElection"/>.</summary>
    public Task<TransferRefusal?> ForceElectionAsync(TimeSpan timeout) => RespondAsync(ForceElection, timeout);

    private static async Task<TransferRefusal?> RespondAsync(Action<Action<TransferRefusal?>> ask, TimeSpan timeout)
    {
        var response = new TaskCompletionSource<TransferRefusal?>(TaskCreationOptions.RunContinuationsAsynchronously);
        ask(rejected => response.TrySetResult(rejected));
        try
        {
            return await response.Task.WaitAsync(timeout);
        }
        catch (TimeoutException)
        {
            return TransferRefusal.UnderWay;
        }
    }
}

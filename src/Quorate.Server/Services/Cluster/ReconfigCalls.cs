using Quorate.Node;
using Quorate.Raft;
using static Quorate.Server.Services.AdminReasons;

namespace Quorate.Server.Services;

/// <summary>
/// Membership and leadership changes with etcd's semantics: members are identified by id, and an address is recorded
/// before its node is running. After a successful call, this member's status shows the change.
/// </summary>
internal sealed class ReconfigCalls(
    IHostedMember member, ClusterCalls cluster, KvCalls kv, ClientLimits limits, TimeProvider time)
{
    /// <summary>
    /// Returns this member's status. Unless a stale read is requested, it first waits as a key read would, so that the
    /// member list has the requested consistency.
    /// </summary>
    public async ValueTask<Outcome<MemberStatus>> ListAsync(CallOptions options)
    {
        if (options.Level != ReadLevel.Stale)
        {
            var opened = await kv.ViewAsync(Privilege.AnyUser, options);
            if (!opened.TryGet(out var view, out var rejected))
            {
                return rejected;
            }

            view.Dispose();
        }

        return member.Status;
    }

    /// <summary>Registers a member that need not be running yet. It joins when it first responds at its URLs.</summary>
    public async ValueTask<Outcome<MemberInfo>> AddAsync(IEnumerable<string> urls, bool isLearner, CallOptions options)
    {
        string[] sorted = [.. urls.Select(static url => url.Trim()).Order(StringComparer.Ordinal)];
        var change = new MemberChange.Announce(sorted, isLearner);
        if (CheckUrls(change, sorted) is { } invalid)
        {
            return invalid;
        }

        // With --strict-reconfig-check, a majority of the voters must still be connected after the change.
        if (limits.StrictReconfigCheck && ReconfigRules.CheckGrowth(member.Status, isLearner) is { } unsafeGrowth)
        {
            return unsafeGrowth;
        }

        // The number of learners is limited. ListAsync catches up first, so that a recently added learner is counted.
        if (isLearner)
        {
            var listed = await ListAsync(options);
            if (!listed.TryGet(out var status, out var listFailure))
            {
                return listFailure;
            }

            if (ReconfigRules.CheckLearner(status, sorted, limits.Learners) is { } learnerRejection)
            {
                return learnerRejection;
            }
        }

        var changed = await cluster.ChangeAsync(change, force: false, options);
        if (!changed.TryGet(out var added, out var rejected))
        {
            return rejected;
        }

        return added is null
            ? new Failure(
                FailureCode.Timeout,
                "the member was added, but this node did not apply the change in time; check the member list")
            : added;
    }

    /// <summary>Removes a member permanently.</summary>
    public async ValueTask<Outcome<MemberStatus>> RemoveAsync(NodeId id, CallOptions options)
    {
        if (await cluster.AuthorizeChangeAsync(Access.Admin, options) is { } denial)
        {
            return denial;
        }

        if (limits.StrictReconfigCheck && ReconfigRules.CheckRemoval(member.Status, id) is { } unsafeRemoval)
        {
            return unsafeRemoval;
        }

        var outcome = await member.ChangeAsync(new MemberChange.Remove(id), force: false, options.Deadline.Left);
        if (Failures.Of(outcome) is { } rejected)
        {
            return rejected;
        }

        // A removed voter stays listed until the joint configuration ends, so wait until it is gone. Do not wait if
        // this member removed itself, because it may never receive the final configuration.
        await member.TryWaitForAsync(status => status.Raft.Self == id || status.Find(id) is null, options);
        // The status still lists the removed member if the wait was skipped or timed out.
        var now = member.Status;
        return now with { Members = [.. now.Members.Where(other => other.Id != id)] };
    }

    /// <summary>Records a member's new peer URLs, before it restarts with them.</summary>
    public async ValueTask<Outcome<MemberStatus>> UpdateAsync(NodeId id, string[] urls, CallOptions options)
    {
        urls = Array.ConvertAll(urls, static url => url.Trim());
        var change = new MemberChange.Update(id, urls);
        var rejected = CheckUrls(change, urls) ?? (await cluster.ChangeAsync(change, force: true, options)).Rejected;
        return rejected is null ? member.Status : rejected;
    }

    /// <summary>Promotes a learner that has caught up.</summary>
    public async ValueTask<Outcome<MemberStatus>> PromoteAsync(NodeId id, CallOptions options)
    {
        // A member that was added as a voter and has not started yet is not a learner in etcd's sense.
        if (member.Status.Find(id) is { IsAnnounced: true, StaysLearner: false } voter)
        {
            return Reject(
                NotALearner,
                $"{voter} was already added as a voter and is promoted automatically once it has caught up");
        }

        // The leader waits for a lagging learner to catch up. Give the leader only half of the remaining time, so that
        // its rejection arrives before the caller's deadline.
        var sooner = options with { Deadline = Deadline.After(time, options.Deadline.Left / 2) };
        var promoted = await cluster.ChangeAsync(new MemberChange.Promote(id), force: false, sooner);
        if (promoted.Rejected is { } rejected)
        {
            return rejected;
        }

        await member.TryWaitForAsync(status => status.Raft.Config.IsVoter(id) && !status.Raft.IsChanging, options);
        return member.Status;
    }

    /// <summary>Transfers leadership to a voter, and waits until it is the leader.</summary>
    public async ValueTask<Outcome<MemberStatus>> MoveLeaderAsync(NodeId target, CallOptions options)
    {
        // As in etcd, only the leader accepts this call.
        if (!cluster.IsLeader)
        {
            return Failures.Of(TransferRefusal.NotLeader);
        }

        if (!member.Raft.Config.IsVoter(target))
        {
            return Reject(
                NotAVoter, $"{target.Value:x} is not a voter of this cluster; only a voter can become leader");
        }

        var outcome = await cluster.TransferAsync(target, options);
        if (outcome.Rejected is not null)
        {
            return outcome;
        }

        var isTargetLeader = await member.TryWaitForAsync(status => status.Raft.Leader == target, options);
        return isTargetLeader ? outcome : Failures.Of(TransferRefusal.UnderWay);
    }

    private static Failure? CheckUrls(MemberChange change, string[] urls)
    {
        if (change.FindFault() is { } fault)
        {
            return Reject(Invalid, fault);
        }

        if (urls.Any(static url => url.EndsWith('/')))
        {
            return Reject(Invalid, "a peer URL must end with a port, without a trailing slash");
        }

        return null;
    }
}

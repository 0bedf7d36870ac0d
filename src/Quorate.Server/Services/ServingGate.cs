using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// The first step of every read, watch and write: may this member serve? See docs/adr/0038-when-a-member-serves.md.
/// </summary>
internal static class ServingGate
{
    /// <summary>
    /// How long a call waits by default for the member to catch up. This is ample for a newly bootstrapped cluster.
    /// </summary>
    public static readonly TimeSpan DefaultWait = TimeSpan.FromSeconds(3);

    /// <summary>The error of a follower that cannot write its log. The request has had no effect.</summary>
    public static readonly Failure DiskStalled = new(
        FailureCode.NoLeader,
        "this member cannot follow the leader because its disk is full or stalled; use another member")
    {
        Reason = "disk_stalled",
    };

    /// <summary>The error of a follower that receives no entries. The request has had no effect.</summary>
    public static readonly Failure LinkStalled = new(
        FailureCode.NoLeader, "this member gets the leader's heartbeats but not its entries; use another member")
    {
        Reason = "link_stalled",
    };

    /// <summary>Returns an error if a write or a linearizable read would wait in vain at this member.</summary>
    public static Failure? CheckStall(this IHostedMember member) =>
        // A member whose data files were deleted accepts no more writes. Outages.Explain adds that cause to NoLeader.
        member.HasLostFiles ? Failures.Of(RefusalReason.NoLeader)
        : member.DiskStall == DiskStall.Lasting ? DiskStalled
        : member.IsCutOff ? LinkStalled
        : null;

    /// <summary>
    /// Returns null if this member has caught up and is still in the cluster, so that clients can rely on its keys,
    /// users and roles. Otherwise returns the error for the client.
    /// </summary>
    public static Failure? CheckServing(this IHostedMember member)
    {
        var catchUp = member.CatchUp;
        var hasLeft = member.HasLeft;
        if (catchUp == CatchUp.Done && !hasLeft)
        {
            return null;
        }

        return member.Status.NodeState switch
        {
            NodeState.Removed => Failures.Of(RefusalReason.Removed),
            NodeState.Unconfigured => Failures.Of(RefusalReason.Unconfigured),
            // It has lost acknowledged writes or has an identity conflict. Outages.Explain adds that cause.
            _ when hasLeft => Failures.Of(RefusalReason.NoLeader),
            _ => CatchUpFailures.Of(catchUp),
        };
    }

    /// <summary>Like <see cref="CheckServing"/>, but gives the member time to catch up.</summary>
    public static ValueTask<Failure?> WaitUntilServingAsync(
        this IHostedMember member, CallOptions options, CancellationToken stopping) =>
        member.CheckServing() is null ? default : WaitAsync(member, options, stopping);

    private static async ValueTask<Failure?> WaitAsync(
        IHostedMember member, CallOptions options, CancellationToken stopping)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(options.CallerGone, stopping);
        try
        {
            var limit = WaitLimitOf(member, options);
            if (limit > TimeSpan.Zero)
            {
                await member.TryWaitForAsync(
                    _ => member.CatchUp == CatchUp.Done || member.HasLeft, limit, either.Token);
            }

            return member.CheckServing();
        }
        catch (OperationCanceledException) when (!options.CallerGone.IsCancellationRequested)
        {
            return Failures.Of(RefusalReason.ShuttingDown);
        }
    }

    private static TimeSpan WaitLimitOf(IHostedMember member, CallOptions options)
    {
        var asked = options.Wait - options.Deadline.Elapsed;

        // With a leader the member can catch up, so wait for that even if the caller did not ask to wait.
        var wait = Math.Max(asked.Ticks, member.Raft.Leader == NodeId.None ? 0 : DefaultWait.Ticks);

        // Cap the wait for a stale read: its caller would rather try another member than wait long for this one.
        if (options.Level == ReadLevel.Stale)
        {
            wait = Math.Min(wait, DefaultWait.Ticks);
        }

        return new TimeSpan(Math.Min(wait, options.Deadline.Left.Ticks));
    }
}

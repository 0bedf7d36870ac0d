using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// Waits for conditions on the member's status. If the member restarts meanwhile, for example with a new identity, the
/// wait returns false as on a timeout. It does not throw <c>MemberRestartingException</c>, which would imply that the
/// caller's request had no effect.
/// </summary>
internal static class MemberWaits
{
    /// <summary>Waits until the status meets a condition. Returns false at the call's deadline.</summary>
    public static Task<bool> TryWaitForAsync(
        this IHostedMember member, Func<MemberStatus, bool> holds, CallOptions options) =>
        member.TryWaitForAsync(holds, options.Deadline.Left, options.CallerGone);

    /// <summary>Waits until the status meets a condition. Returns false on timeout.</summary>
    public static async Task<bool> TryWaitForAsync(
        this IHostedMember member, Func<MemberStatus, bool> holds, TimeSpan timeout, CancellationToken callerGone)
    {
        try
        {
            return await member.WaitForAsync(holds, timeout, callerGone);
        }
        catch (MemberRestartingException)
        {
            return false;
        }
    }

    /// <summary>
    /// Whether a request can proceed without waiting for an election. True if a leader is known, or if this member is
    /// the only voter and its disk is full. Such a member cannot elect itself, but it serves reads and rejects writes
    /// with the disk-full error.
    /// </summary>
    public static bool NeedsNoElection(this IHostedMember member) => member.Raft.Leader != NodeId.None
        || (member.Raft.Config is { IsJoint: false, Voters: [var only] } && only == member.Raft.Self
            && member.Status.NoSpace);

    /// <summary>Waits until a leader is known. Returns false on timeout.</summary>
    public static async Task<bool> TryWaitForLeaderAsync(
        this IHostedMember member, TimeSpan timeout, CancellationToken callerGone)
    {
        try
        {
            return await member.WaitForLeaderAsync(timeout, callerGone);
        }
        catch (MemberRestartingException)
        {
            return false;
        }
    }
}

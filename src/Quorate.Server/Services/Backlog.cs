using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// Backpressure for entries that are committed but not yet applied. As in etcd, writes are rejected immediately while
/// this backlog is too long, before downstream queues fill up. The limit is doubled for lease revocations, and for the
/// commands with which an administrator stops a flood or frees space.
/// </summary>
internal sealed class Backlog(IHostedMember member, int entriesMax)
{
    /// <summary>The failure's reason, which the gRPC API maps to the same status code as etcd.</summary>
    public const string Reason = "apply_backlog";

    /// <summary>The error for a command that is rejected because of the backlog.</summary>
    public static Failure Rejection { get; } = Failures.Of(RefusalReason.Overloaded) with { Reason = Reason };

    /// <summary>Whether the backlog is too long to accept a command.</summary>
    public bool IsTooLongFor(Command command)
    {
        // Do not report "overloaded" if this member's disk is full, however long the backlog grows. The write should
        // fail with the disk-full error instead, because that error causes a retry at the leader.
        var raft = member.Raft;
        if (raft.Commit.Value <= raft.Applied.Value + (ulong)entriesMax || member.Status.NoSpace)
        {
            return false;
        }

        return command switch
        {
            // Never reject a renewal: heavy writes must not make leases expire. In etcd they cannot, because its
            // renewals bypass the log.
            LeaseRenewCommand => false,

            // These commands help to recover from an overload, so they get twice the limit.
            LeaseRevokeCommand or PolicyCommand or CompactCommand or PurgeCommand or AlarmCommand =>
                raft.Commit.Value > raft.Applied.Value + (2 * (ulong)entriesMax),
            _ => true,
        };
    }
}

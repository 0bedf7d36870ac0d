using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// Backpressure for entries that are committed but not yet applied. As in etcd, a long backlog rejects writes
/// immediately, before later queues fill up. Commands that free space are rejected last.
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
        // Skip the backlog limit if this member's disk is full, even though it keeps falling behind. The write then
        // fails with the disk-full error instead, which leads to a retry at the leader.
        var raft = member.Raft;
        if (raft.Commit.Value <= raft.Applied.Value + (ulong)entriesMax || member.Status.NoSpace)
        {
            return false;
        }

        return command switch
        {
            // etcd renews leases outside the log, so heavy writes never make them expire. The same must hold here.
            LeaseRenewCommand => false,
            LeaseRevokeCommand => raft.Commit.Value > raft.Applied.Value + (2 * (ulong)entriesMax),
            _ => true,
        };
    }
}

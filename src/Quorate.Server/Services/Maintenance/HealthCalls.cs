using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>Health checks for load balancers and supervisors.</summary>
internal sealed class HealthCalls(
    IHostedMember member, Outages outages, RestartGate restart, Drain drain, Supervisor supervisor, TimeSpan timeout)
{
    private static readonly Term BootstrapTerm = new(1);

    /// <summary>Whether the cluster has ever elected a leader, as far as this member knows.</summary>
    /// <remarks>The bootstrap entry has term 1, so the first election starts term 2.</remarks>
    public bool HasElected => member.Status.Raft.HardState.Term > BootstrapTerm;

    /// <summary>The progress of the log replay after startup; null once it is complete.</summary>
    public string? Replay => member.ReplayPercent switch
    {
        null => null,
        var percent when member.IsApplyBlocked => $"replaying the log ({percent}%), waiting for a damaged value",
        var percent => $"replaying the log ({percent}%)",
    };

    /// <summary>Returns this member's first health problem, or null if it is healthy.</summary>
    /// <param name="localOnly">Checks only for corruption and lack of space, which needs no quorum.</param>
    /// <param name="isUnhealthyAlarm">Whether a kind of alarm makes the member unhealthy.</param>
    public async ValueTask<HealthProblem?> FindHealthProblemAsync(
        bool localOnly, Func<AlarmKind, bool> isUnhealthyAlarm)
    {
        var status = member.Status;
        if (isUnhealthyAlarm(AlarmKind.Corrupt) && status.IsCorrupt)
        {
            return new HealthProblem(HealthProblemKind.Corrupt, "");
        }

        if (isUnhealthyAlarm(AlarmKind.NoSpace)
            && (status.NoSpace || status.Alarms.Any(static alarm => alarm.Kind == AlarmKind.NoSpace)))
        {
            return new HealthProblem(HealthProblemKind.NoSpace, "");
        }

        if (localOnly)
        {
            return null;
        }

        if (member.Status.Raft.Leader == NodeId.None)
        {
            return new HealthProblem(HealthProblemKind.NoLeader, "");
        }

        if (await FindFailureAsync(HealthCheck.LinearizableRead) is { } failure)
        {
            return new HealthProblem(HealthProblemKind.ReadFails, failure);
        }

        return supervisor.Problem is { } problem ? new HealthProblem(HealthProblemKind.TaskFailed, problem) : null;
    }

    /// <summary>Runs one check. Returns an error message, or null if it passes.</summary>
    public async ValueTask<string?> FindFailureAsync(HealthCheck check)
    {
        switch (check)
        {
            case HealthCheck.SerializableRead or HealthCheck.LinearizableRead when Replay is { } progress:
                return progress;
            case HealthCheck.SerializableRead when member.CheckServing() is { } unavailable:
                return outages.Explain(unavailable).Message;
            case HealthCheck.SerializableRead or HealthCheck.Liveness:
                // A member that is still starting is alive: a failed liveness probe would get it restarted.
                return FindReadFailure(allowsStartup: check == HealthCheck.Liveness);
            case HealthCheck.LinearizableRead when member.CheckStall() is { } stalled:
                return outages.Explain(stalled).Message;

            // An identity conflict: clients would mistake this process for a member that it is not.
            case HealthCheck.LinearizableRead when member.Status.Conflict is { } conflict:
                return conflict.Message;

            // A stalled peer link makes this member's writes fail while those of other members succeed.
            case HealthCheck.LinearizableRead when Outages.FindOwnLinkStall(member.Status) is { } outage:
                return outage.Message;
            case HealthCheck.LinearizableRead:
                var readIndex = await member.ReadIndexAsync(timeout);
                return Failures.Of(readIndex) is { } rejected ? outages.Explain(rejected).Message : null;
            case HealthCheck.Traffic:
                return drain.Describe() ?? await FindFailureAsync(HealthCheck.LinearizableRead) ?? restart.FindWait();
            case HealthCheck.NonLearner:
                return member.Status.Raft.Config.IsLearner(member.Status.Raft.Self) ? "this member is a learner" : null;
            default:
                // The remaining check is DataCorruption.
                return member.Status.IsCorrupt ? "alarm activated: CORRUPT" : null;
        }
    }

    private string? FindReadFailure(bool allowsStartup)
    {
        try
        {
            using var view = member.OpenView();
            return null;
        }
        catch (MemberRestartingException restarting)
        {
            return allowsStartup && restarting.IsStarting ? null : Failures.Of(restarting).Message;
        }
    }
}

/// <summary>The individual checks of the readiness and liveness probes.</summary>
internal enum HealthCheck
{
    /// <summary>Passes if no data corruption has been detected.</summary>
    DataCorruption,

    /// <summary>A local read succeeds.</summary>
    SerializableRead,

    /// <summary>
    /// A local read succeeds, or the node is still starting up. A starting node passes, because a failed liveness probe
    /// would get it restarted, and startup would begin again.
    /// </summary>
    Liveness,

    /// <summary>A linearizable read, which needs a quorum, succeeds, and this member is not stalled.</summary>
    LinearizableRead,

    /// <summary>
    /// As <see cref="LinearizableRead"/>, and the member is neither draining nor behind its <see cref="RestartGate"/>.
    /// </summary>
    Traffic,

    /// <summary>The member is a voter.</summary>
    NonLearner,
}

/// <summary>Why a member is unhealthy.</summary>
/// <param name="Kind">What is wrong.</param>
/// <param name="Details">Further details; may be empty.</param>
internal sealed record HealthProblem(HealthProblemKind Kind, string Details);

/// <summary>What is wrong with a member.</summary>
internal enum HealthProblemKind
{
    /// <summary>The disk is full, or the NOSPACE alarm is raised.</summary>
    NoSpace,

    /// <summary>This member's state is corrupt, or an alarm says that any member's may be.</summary>
    Corrupt,

    /// <summary>No leader is known.</summary>
    NoLeader,

    /// <summary>A read that needs a majority fails.</summary>
    ReadFails,

    /// <summary>Background work has recently thrown an unexpected exception.</summary>
    TaskFailed,
}

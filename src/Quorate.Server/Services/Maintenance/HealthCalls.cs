using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>Whether this member is well, as load balancers and supervisors ask.</summary>
internal sealed class HealthCalls(IHostedMember member, Outages outages, TimeSpan timeout)
{
    private static readonly Term BootstrapTerm = new(1);

    /// <summary>Whether the cluster has ever elected a leader, as far as this member knows.</summary>
    /// <remarks>The entry that every start list begins with has term 1; the first election makes term 2.</remarks>
    public bool HasElected => member.Status.Raft.HardState.Term > BootstrapTerm;

    /// <summary>The progress of the log replay after startup; null once it is complete.</summary>
    public string? Replay => member.ReplayPercent is { } percent ? $"replaying the log ({percent}%)" : null;

    /// <summary>Whether it may serve requests that need a majority; null if it may, else what is wrong.</summary>
    /// <param name="localOnly">Does without a read that needs a majority.</param>
    /// <param name="counts">Whether a kind of alarm counts as an illness.</param>
    public async ValueTask<Illness?> FindIllnessAsync(bool localOnly, Func<AlarmKind, bool> counts)
    {
        var status = member.Status;
        if (counts(AlarmKind.Corrupt) && status.IsCorrupt)
        {
            return new Illness(IllnessKind.Corrupt, "");
        }

        if (counts(AlarmKind.NoSpace)
            && (status.NoSpace || status.Alarms.Any(static alarm => alarm.Kind == AlarmKind.NoSpace)))
        {
            return new Illness(IllnessKind.NoSpace, "");
        }

        if (localOnly)
        {
            return null;
        }

        if (member.Status.Raft.Leader == NodeId.None)
        {
            return new Illness(IllnessKind.NoLeader, "");
        }

        return await FindFailureAsync(HealthCheck.LinearizableRead) is { } failure
            ? new Illness(IllnessKind.ReadFails, failure)
            : null;
    }

    /// <summary>Makes one check; null when it is good, else a sentence.</summary>
    public async ValueTask<string?> FindFailureAsync(HealthCheck check)
    {
        switch (check)
        {
            case HealthCheck.SerializableRead or HealthCheck.LinearizableRead when Replay is { } progress:
                return progress;
            case HealthCheck.SerializableRead when member.CheckServing() is { } unavailable:
                return outages.Explain(unavailable).Message;
            case HealthCheck.SerializableRead or HealthCheck.Liveness:
                return FindReadFailure(allowsStartup: check == HealthCheck.Liveness);
            case HealthCheck.LinearizableRead:
                return Failures.Of(await member.ReadIndexAsync(timeout)) is { } refused
                    ? outages.Explain(refused).Message
                    : null;
            case HealthCheck.NonLearner:
                return member.Status.Raft.Config.IsLearner(member.Status.Raft.Self) ? "this member is a learner" : null;
            default:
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

/// <summary>One thing that is looked at.</summary>
internal enum HealthCheck
{
    /// <summary>The state is whole.</summary>
    DataCorruption,

    /// <summary>A local read is answered.</summary>
    SerializableRead,

    /// <summary>A local read succeeds, or will after startup. A restart would only repeat the startup.</summary>
    Liveness,

    /// <summary>A majority confirms a read.</summary>
    LinearizableRead,

    /// <summary>It is a voter.</summary>
    NonLearner,
}

/// <summary>Why a member may not serve.</summary>
/// <param name="Kind">What is wrong.</param>
/// <param name="Words">More about it, or empty.</param>
internal sealed record Illness(IllnessKind Kind, string Words);

/// <summary>What is wrong with a member.</summary>
internal enum IllnessKind
{
    /// <summary>The disk has no room for more log, or the state is as large as it may be.</summary>
    NoSpace,

    /// <summary>Its state is corrupt, or any member's may be.</summary>
    Corrupt,

    /// <summary>No leader is known.</summary>
    NoLeader,

    /// <summary>A read that needs a majority fails.</summary>
    ReadFails,
}

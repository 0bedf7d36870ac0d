using Quorate.Node;

namespace Quorate.Server;

/// <summary>The errors of a member that has not caught up. Nothing was done, so the request can be retried.</summary>
internal static class CatchUpFailures
{
    /// <summary>
    /// Creates the error that explains why the member has not caught up. Do not pass <see cref="CatchUp.Done"/>.
    /// </summary>
    public static Failure Of(CatchUp state) =>
        new(FailureCode.NoLeader, $"this member {Describe(state)}; retry, or use another member")
        {
            LacksLeaderOrQuorum = state != CatchUp.Replaying,
        };

    private static string Describe(CatchUp state) => state switch
    {
        CatchUp.Replaying => "is still replaying its log after a restart",
        CatchUp.ConfirmingAuth => "restarted during a change of users or roles, and needs a leader to confirm it",
        CatchUp.Restoring => "has lost its data and has not restored it from the leader yet",
        CatchUp.EnablingAuth => "has a root password, and is waiting for its cluster to enable authentication",
        _ => "has not caught up with its cluster yet",
    };
}

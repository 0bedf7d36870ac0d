namespace Quorate.Extensions;

/// <summary>
/// Holds the <c>LeaderContext</c> for dependency injection. Each period of leadership has its own service scope.
/// </summary>
internal sealed class TermScope
{
    /// <summary>The period of leadership that this service scope was created for.</summary>
    public LeaderContext Context
    {
        get => field ?? throw new InvalidOperationException(
            "The leadership can be injected only into a service registered with AddLeaderElectedHostedService or "
            + "AddQuorateScheduledJob, and into its scoped dependencies.");
        set;
    }
}

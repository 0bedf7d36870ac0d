namespace Quorate.Extensions;

/// <summary>Makes a term's context available in the service scope that was created for it.</summary>
internal sealed class TermScope
{
    /// <summary>The term of this scope.</summary>
    public LeaderContext Context
    {
        get => field ?? throw new InvalidOperationException(
            "The leadership can be injected only into a service registered with AddLeaderElectedHostedService, and "
            + "into its scoped dependencies.");
        set;
    }
}

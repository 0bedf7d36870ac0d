namespace Quorate.Server.Services;

/// <summary>The values of <see cref="Failure.Reason"/> that map to specific etcd error messages.</summary>
internal static class AdminReasons
{
    // Each constant in this first block must be the snake_case name of a reason for which a member rejects a change.
    public const string Invalid = "invalid";
    public const string NotALearner = "not_a_learner";
    public const string WouldLoseQuorum = "would_lose_quorum";
    public const string NotAVoter = "not_a_voter";

    public const string TooFewStarted = "too_few_started";
    public const string TooManyLearners = "too_many_learners";
    public const string NotAVersion = "not_a_version";
    public const string WrongDowngradeTarget = "wrong_downgrade_target";
    public const string NoClusterVersion = "no_cluster_version";
    public const string DowngradeEnabled = "downgrade_enabled";
    public const string NoDowngrade = "no_downgrade";
    public const string NotCapable = "not_capable";
    public const string NotApplied = "not_applied";

    /// <summary>Creates a failure whose reason is one of this class's constants.</summary>
    public static Failure Reject(string reason, string message)
    {
        var isWrong = reason is Invalid or NotAVersion or WrongDowngradeTarget;
        return new Failure(isWrong ? FailureCode.InvalidArgument : FailureCode.PreconditionFailed, message)
        {
            Reason = reason,
        };
    }
}

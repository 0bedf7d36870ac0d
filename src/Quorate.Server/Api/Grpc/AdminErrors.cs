using Grpc.Core;
using static Quorate.Server.Services.AdminReasons;

namespace Quorate.Server.Api.Grpc;

/// <summary>etcd's status codes and error messages for the Cluster and Maintenance services.</summary>
internal static class AdminErrors
{
    /// <summary>Returns the code and unprefixed message for a failure reason, or null if etcd has none.</summary>
    public static (StatusCode Code, string Text)? Of(string? reason) => reason switch
    {
        Invalid => (StatusCode.InvalidArgument, "given member URLs are invalid"),
        NoSuchMember => (StatusCode.NotFound, "member not found"),
        UrlTaken => (StatusCode.FailedPrecondition, "Peer URLs already exists"),
        NotALearner => (StatusCode.FailedPrecondition, "can only promote a learner member"),
        NotCaughtUp =>
            (StatusCode.FailedPrecondition, "can only promote a learner member which is in sync with leader"),
        TooManyLearners => (StatusCode.FailedPrecondition, "too many learner members in cluster"),
        WouldLoseQuorum => (StatusCode.Unavailable, "unhealthy cluster"),
        NotLeader => (StatusCode.FailedPrecondition, "not leader"),
        NotAVoter or NoSuchVoter => (StatusCode.FailedPrecondition, "bad leader transferee"),
        NotAVersion => (StatusCode.InvalidArgument, "wrong downgrade target version format"),
        WrongDowngradeTarget => (StatusCode.InvalidArgument, "invalid downgrade target version"),
        NoClusterVersion => (StatusCode.FailedPrecondition, "cluster version not found during downgrade"),
        DowngradeEnabled => (StatusCode.FailedPrecondition, "cluster has a downgrade job in progress"),
        NoDowngrade => (StatusCode.FailedPrecondition, "no inflight downgrade job"),
        NotCapable => (StatusCode.FailedPrecondition, "not capable"),

        // etcd does not map these errors to a status code, so they are UNKNOWN.
        TooFewStarted or LastVoter => (StatusCode.Unknown, "re-configuration failed due to not enough started members"),
        UnderWay => (StatusCode.Unknown, "request timed out, leader transfer took too long"),
        _ => null,
    };
}

using Microsoft.Extensions.Logging;

namespace Quorate.Client;

/// <summary>The client's log messages, with event ids 4000 to 4099. They contain no values or credentials.</summary>
internal static partial class ClientLog
{
    [LoggerMessage(4001, LogLevel.Debug, "{Operation} failed at {Endpoint} ({Reason}); retrying at {NextEndpoint}.")]
    public static partial void Retrying(
        this ILogger logger, string operation, string endpoint, QuorateErrorReason reason, string nextEndpoint);

    [LoggerMessage(
        4002, LogLevel.Warning, "{Endpoint} did not confirm a write ({Reason}). It may or may not have been applied.")]
    public static partial void OutcomeUnknown(this ILogger logger, string endpoint, QuorateErrorReason reason);

    [LoggerMessage(4003, LogLevel.Warning, "{Endpoint} stopped responding; failing over to {NextEndpoint}.")]
    public static partial void EndpointStalled(this ILogger logger, string endpoint, string nextEndpoint);

    [LoggerMessage(4030, LogLevel.Information, "Calls to {Endpoint} keep failing ({Reason}); reconnecting.")]
    public static partial void Reconnecting(this ILogger logger, string endpoint, QuorateErrorReason reason);

    [LoggerMessage(4031, LogLevel.Information, "The connection to {Endpoint} stopped responding; using a new one.")]
    public static partial void ConnectionStalled(this ILogger logger, string endpoint);

    [LoggerMessage(4032, LogLevel.Information,
        "Read the member list; the endpoints are {Endpoints}. Unusable addresses: {Problems}.")]
    public static partial void MembersSynced(this ILogger logger, string endpoints, string problems);

    [LoggerMessage(4033, LogLevel.Warning,
        "Failed to read the member list from {Endpoint}, so the endpoints stay unchanged: {Cause}")]
    public static partial void MemberListRejected(this ILogger logger, string endpoint, string cause);

    // Event id 4041 belongs to PrefixLog.
    [LoggerMessage(4040, LogLevel.Information, "Using the key prefix '{Prefix}', set by {Origin}.")]
    public static partial void PrefixUsed(this ILogger logger, string prefix, string origin);

    [LoggerMessage(4009, LogLevel.Error, "A ConnectionStateChanged handler threw an exception.")]
    public static partial void StateHandlerFailed(this ILogger logger, Exception error);

    [LoggerMessage(4004, LogLevel.Information, "Sending calls to {Endpoint}, the leader in term {Term}.")]
    public static partial void LeaderFound(this ILogger logger, string endpoint, ulong term);

    [LoggerMessage(4005, LogLevel.Debug, "The watch stream to {Endpoint} failed ({Reason}).")]
    public static partial void WatchInterrupted(this ILogger logger, string endpoint, QuorateErrorReason reason);

    [LoggerMessage(4006, LogLevel.Warning, "Lease {Lease} is lost: it was revoked or could not be renewed in time.")]
    public static partial void LeaseLost(this ILogger logger, LeaseId lease);

    [LoggerMessage(4007, LogLevel.Warning, "Failed to release a lock, a leadership or a lease.")]
    public static partial void ReleaseFailed(this ILogger logger, Exception error);

    [LoggerMessage(4008, LogLevel.Warning, "A prefix view cannot be updated and stays at revision {Revision}.")]
    public static partial void ViewFailed(this ILogger logger, long revision, Exception error);

    [LoggerMessage(4010, LogLevel.Error, "The background task '{Task}' failed unexpectedly.")]
    public static partial void BackgroundTaskFailed(this ILogger logger, string task, Exception error);

    [LoggerMessage(4011, LogLevel.Debug, "Failed to renew leases at {Endpoint}: {Cause}")]
    public static partial void RenewalInterrupted(this ILogger logger, string endpoint, string cause);

    [LoggerMessage(4020, LogLevel.Warning,
        "The lock or leadership with fencing token {Fence} is lost: its key was deleted, or its lease was revoked.")]
    public static partial void LockKeyDeleted(this ILogger logger, long fence);

    [LoggerMessage(4021, LogLevel.Warning, "An application callback for a lock, a leadership or a lease failed.")]
    public static partial void CallbackFailed(this ILogger logger, Exception error);

    // Quorate.Extensions has logged this for elections under the same id, which filters and alerts may use.
    [LoggerMessage(107, LogLevel.Warning,
        "The lock or election '{Name}' is blocked by the key '{Key}', which is not one of its callers and may never be "
        + "deleted. Use a name that is not a prefix of other keys.")]
    public static partial void BlockedByForeignKey(this ILogger logger, string name, string key);
}

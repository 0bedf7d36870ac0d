using System.Net;
using Microsoft.Extensions.Logging;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>The log messages of the client APIs. Event ids are 2000 to 2099, and are never reused.</summary>
internal static partial class ServerLog
{
    [LoggerMessage(2000, LogLevel.Information, "Serving clients at {Urls}.")]
    public static partial void ServingClients(this ILogger logger, string urls);

    [LoggerMessage(2080, LogLevel.Information, "Serving metrics and health at {Urls}.")]
    public static partial void ServingMetrics(this ILogger logger, string urls);

    [LoggerMessage(2070, LogLevel.Information,
        "Memory budget for clients: {BudgetMiB} MiB (--memory-budget-bytes); at most {Connections} connections "
        + "(--max-connections).")]
    public static partial void ClientLimitsSet(this ILogger logger, long budgetMiB, int connections);

    [LoggerMessage(2075, LogLevel.Information, "Memory limit: {LimitMiB} MiB (--memory-limit-bytes).")]
    public static partial void MemoryLimitSet(this ILogger logger, long limitMiB);

    [LoggerMessage(2071, LogLevel.Warning,
        "Rejected a request or watcher that does not fit in the memory budget: {UsedMiB} of {BudgetMiB} MiB are in use "
        + "(--memory-budget-bytes). Look for clients that do not read their responses, or give this member more "
        + "memory. Logged at most once a minute.")]
    public static partial void RequestOverBudget(this ILogger logger, long usedMiB, long budgetMiB);

    [LoggerMessage(2072, LogLevel.Warning,
        "Rejected a client connection: the limit of {Connections} is reached (--max-connections). Make clients reuse "
        + "connections, or raise the limit. Logged at most once a minute.")]
    public static partial void TooManyConnections(this ILogger logger, int connections);

    [LoggerMessage(2073, LogLevel.Warning,
        "Rejected a client connection: {Connections} connections hold {UsedMiB} MiB, the most that free memory and a "
        + "memory budget of {BudgetMiB} MiB allow (--memory-budget-bytes). Make clients reuse connections, or give "
        + "this member more memory. Logged at most once a minute.")]
    public static partial void ConnectionOverBudget(this ILogger logger, int connections, long usedMiB, long budgetMiB);

    [LoggerMessage(2074, LogLevel.Warning,
        "Closed a client connection that needed larger buffers: {Connections} connections hold {UsedMiB} MiB, more "
        + "than free memory and a memory budget of {BudgetMiB} MiB allow (--memory-budget-bytes). Look for stalled "
        + "clients, or give this member more memory. Logged at most once a minute.")]
    public static partial void BuffersOverBudget(this ILogger logger, int connections, long usedMiB, long budgetMiB);

    [LoggerMessage(2081, LogLevel.Warning, "Slow request: {Request} took {TookMs} ms: {Waits}. Caller: {Caller}.")]
    public static partial void SlowRequest(
        this ILogger logger, string request, long tookMs, string waits, string caller);

    [LoggerMessage(2082, LogLevel.Information,
        "A client compacted the history up to revision {Revision}. Earlier changes can no longer be undone, unless a "
        + "policy keeps them. Caller: {Caller}.")]
    public static partial void CompactedByClient(this ILogger logger, long revision, string caller);

    [LoggerMessage(2001, LogLevel.Warning,
        "Admin requests are accepted from any host (--insecure-admin): anyone can change the membership or shut the "
        + "cluster down.")]
    public static partial void AdminIsOpen(this ILogger logger);

    [LoggerMessage(2040, LogLevel.Warning,
        "Any host that can reach the client port may add members or shut the cluster down (POST /join, /setup, "
        + "/shutdown), as in raftdb, hraftd and EASC. Use --restrict-admin to allow only loopback and members.")]
    public static partial void SetupIsOpen(this ILogger logger);

    [LoggerMessage(2042, LogLevel.Information, "Still starting: {Progress}.")]
    public static partial void StillStarting(this ILogger logger, string progress);

    // etcd's exact words: test harnesses wait for them.
    [LoggerMessage(2041, LogLevel.Information, "ready to serve client requests")]
    public static partial void Ready(this ILogger logger);

    [LoggerMessage(2002, LogLevel.Error, "{Method} {Path} failed with an internal error; its outcome is unknown.")]
    public static partial void RequestFailed(this ILogger logger, Exception exception, string method, string path);

    [LoggerMessage(2003, LogLevel.Information, "Shutting down (triggered by {Asker}); no longer accepting requests.")]
    public static partial void Stopping(this ILogger logger, string asker);

    [LoggerMessage(2004, LogLevel.Warning, "Aborted the requests that were still running after {DrainMs} ms.")]
    public static partial void DrainCutShort(this ILogger logger, long drainMs);

    [LoggerMessage(2005, LogLevel.Information, "Stopped (triggered by {Asker}).")]
    public static partial void Stopped(this ILogger logger, string asker);

    [LoggerMessage(2008, LogLevel.Warning, "Not a leader: rejected a write and stored nothing. Send it to {Leader}.")]
    public static partial void NotALeader(this ILogger logger, string leader);

    [LoggerMessage(2009, LogLevel.Information, "Joined the cluster as \"{Name}\".")]
    public static partial void Joined(this ILogger logger, string name);

    [LoggerMessage(2010, LogLevel.Warning, "Cannot join the cluster through {Target} yet: {Words}. Retrying.")]
    public static partial void CannotJoin(this ILogger logger, string target, string words);

    [LoggerMessage(2011, LogLevel.Information,
        "No contact with a leader. Sending this member's address to {Targets} in case addresses have changed.")]
    public static partial void AsksToBeFound(this ILogger logger, string targets);

    [LoggerMessage(2012, LogLevel.Warning, "{Target} rejected this member's address: {Words}.")]
    public static partial void CannotBeFound(this ILogger logger, string target, string words);

    [LoggerMessage(
        2013, LogLevel.Warning,
        "Member \"{Name}\" at {Remote} connected to the client port; peers must use {PeerUrls}. Logged at most once a "
        + "minute.")]
    public static partial void MemberAtClientPort(this ILogger logger, string name, string remote, string peerUrls);

    [LoggerMessage(
        2090, LogLevel.Error,
        "A request failed because a stored value could not be read; check the disk. Logged at most every 10 seconds. "
        + "{Cause}")]
    public static partial void ValueNotRead(this ILogger logger, string cause);

    [LoggerMessage(
        2279, LogLevel.Warning,
        "This backup has no history before revision {Revision}, because an overwritten value is damaged.")]
    public static partial void BackupShortened(this ILogger logger, long revision);

    [LoggerMessage(2093, LogLevel.Warning, "Aborted the backup of revision {Revision}: {Reason}.")]
    public static partial void BackupAborted(this ILogger logger, long revision, string reason);

    [LoggerMessage(
        2092, LogLevel.Warning,
        "The memory limit of {LimitMiB} MiB is too small for these settings, so the system may kill this member under "
        + "load. Raise it to at least {NeededMiB} MiB.")]
    public static partial void MemoryLimitTooSmall(this ILogger logger, long limitMiB, long neededMiB);

    [LoggerMessage(
        2091, LogLevel.Warning,
        "The response to {Caller} is too large for the memory budget ({BudgetBytes} bytes) or for one message, and "
        + "was not sent. The client should read in pages. Logged at most every 10 seconds.")]
    public static partial void ResponseTooLarge(this ILogger logger, string caller, long budgetBytes);

    [LoggerMessage(
        2140, LogLevel.Warning,
        "Closing gRPC connections so that clients use other members: this member was removed or is rejected by its "
        + "cluster. Run `quorate status` against it for the next step.")]
    public static partial void GrpcClosed(this ILogger logger);

    [LoggerMessage(
        2050, LogLevel.Error,
        "Background task \"{Name}\" failed unexpectedly; the node keeps running. Logged at most every 30 seconds. "
        + "{Type}: {Cause}")]
    public static partial void BackgroundTaskFailed(
        this ILogger logger, Exception exception, string name, string type, string cause);

    [LoggerMessage(
        2051, LogLevel.Warning,
        "An I/O thread has been blocked for {BlockedMs} ms, which delays clients and peers. Check for CPU starvation "
        + "or swapping; otherwise report this as a bug.")]
    public static partial void IoThreadBlocked(this ILogger logger, long blockedMs);

    [LoggerMessage(2052, LogLevel.Information, "The I/O thread resumed after about {BlockedMs} ms.")]
    public static partial void IoThreadResumed(this ILogger logger, long blockedMs);

    [LoggerMessage(2053, LogLevel.Warning, "Dropped {Count} log messages because the log output blocked or failed.")]
    public static partial void LogMessagesDropped(this ILogger logger, long count);

    [LoggerMessage(2054, LogLevel.Error, "Closed a client connection after an internal error.")]
    public static partial void ConnectionFailed(this ILogger logger, Exception exception);

    [LoggerMessage(2055, LogLevel.Warning, "A task failed with an unobserved exception. {Type}: {Cause}")]
    public static partial void TaskFailed(this ILogger logger, Exception exception, string type, string cause);

    [LoggerMessage(
        2141, LogLevel.Warning,
        "Local disk is stalled; sending clients to other members until the pending WAL write completes.")]
    public static partial void DiskStalled(this ILogger logger);

    [LoggerMessage(
        2296, LogLevel.Warning,
        "The leader's heartbeats arrive, but its entries do not; sending clients to other members. Check the MTU and "
        + "the firewalls between this host and the leader.")]
    public static partial void LinkStalled(this ILogger logger);

    [LoggerMessage(
        2297, LogLevel.Information,
        "Draining because of {Caller}: this member keeps serving, but /readyz fails for {Seconds} s.")]
    public static partial void Draining(this ILogger logger, double seconds, string caller);

    [LoggerMessage(2298, LogLevel.Information, "Stopped draining because of {Caller}.")]
    public static partial void DrainEnded(this ILogger logger, string caller);

    [LoggerMessage(2295, LogLevel.Information, "Enabled authentication with the configured root password.")]
    public static partial void AuthBootstrapped(this ILogger logger);

    [LoggerMessage(2006, LogLevel.Critical, "Fatal error; the node must stop.")]
    public static partial void MustStop(this ILogger logger, Exception exception);

    [LoggerMessage(2030, LogLevel.Error,
        "The embedded Quorate node has stopped, and calls to it will fail. The application keeps running; restart it "
        + "to start the node again.")]
    public static partial void EmbeddedNodeStopped(this ILogger logger, Exception? exception);

    [LoggerMessage(
        2014, LogLevel.Warning,
        "Cannot accept client connections on {EndPoint}: too many open files. Raise the limit (ulimit -n, "
        + "LimitNOFILE).")]
    public static partial void TooManyFiles(this ILogger logger, EndPoint endPoint);

    [LoggerMessage(
        2015, LogLevel.Warning,
        "Port {Port} accepts only IPv4 connections, because it cannot be opened for IPv6: {Why}.")]
    public static partial void ListensOnlyOnIPv4(this ILogger logger, int port, string why);
}

using Microsoft.Extensions.Logging;

namespace Quorate.Orleans;

/// <summary>The log messages of the Orleans providers.</summary>
internal static partial class OrleansLog
{
    [LoggerMessage(301, LogLevel.Warning, "Startup is waiting for the Quorate cluster: {Reason}")]
    public static partial void WaitingForCluster(this ILogger logger, string reason);

    [LoggerMessage(
        302, LogLevel.Warning,
        "Repaired the membership table '{Prefix}', which was deleted, reverted or restored while silos were running. "
        + "It was at version {Found}, and this silo had seen version {Known}.")]
    public static partial void MembershipRepaired(this ILogger logger, string prefix, int found, int known);

    [LoggerMessage(303, LogLevel.Warning, "Failed to watch the membership table. Retrying. {Reason}")]
    public static partial void MembershipWatchFailed(this ILogger logger, string reason);

    [LoggerMessage(304, LogLevel.Information, "Marked the silo {Silo} as dead, because its process has exited.")]
    public static partial void ExitedSiloMarkedDead(this ILogger logger, SiloAddress silo);

    [LoggerMessage(
        305, LogLevel.Warning, "Failed to check for exited silos, so startup may wait for Orleans's probes. {Reason}")]
    public static partial void ExitedSilosNotChecked(this ILogger logger, string reason);
}

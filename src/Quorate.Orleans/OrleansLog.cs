using Microsoft.Extensions.Logging;

namespace Quorate.Orleans;

/// <summary>The log messages of the Orleans providers.</summary>
internal static partial class OrleansLog
{
    public const string Category = "Quorate.Orleans";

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

    [LoggerMessage(
        306, LogLevel.Warning,
        "Orleans does not use the key prefix '{Prefix}', set by {Origin}. Found {Count} keys under '{Keys}' and none "
        + "under the prefix, so it continues with the existing keys. If they belong to another application, stop this "
        + "one now, and append ';Prefix={Prefix}' to {Connection}. If they are its own, stop all its silos and Orleans "
        + "clients, run `{Command}`, and then append the same text.")]
    public static partial void UnprefixedKeysUsed(
        this ILogger logger, long count, string keys, string prefix, string? origin, string command, string connection);

    [LoggerMessage(
        307, LogLevel.Warning,
        "Found {Count} keys under '{Keys}', which are not used, because Orleans has keys under the key prefix "
        + "'{Prefix}'. Silos of Quorate.Orleans 0.2.0 or earlier would use them, and form a second cluster. If there "
        + "are no such silos of this application, add the Prefix to {Connection} to skip this check.")]
    public static partial void UnprefixedKeysIgnored(
        this ILogger logger, long count, string keys, string prefix, string connection);
}

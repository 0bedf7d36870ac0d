using Microsoft.Extensions.Logging;

namespace Quorate.Orleans;

/// <summary>The log messages of the Orleans providers.</summary>
internal static partial class OrleansLog
{
    [LoggerMessage(301, LogLevel.Warning, "Startup is waiting for the Quorate cluster: {Reason}")]
    public static partial void WaitingForCluster(this ILogger logger, string reason);
}

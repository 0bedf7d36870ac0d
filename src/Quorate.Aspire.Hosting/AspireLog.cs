using Microsoft.Extensions.Logging;

namespace Quorate.Aspire.Hosting;

/// <summary>The log messages of Quorate.Aspire.Hosting.</summary>
internal static partial class AspireLog
{
    [LoggerMessage(4100, LogLevel.Error, "The background task '{Task}' failed unexpectedly. Restarting it.")]
    public static partial void BackgroundTaskFailed(this ILogger logger, string task, Exception error);
}

using Microsoft.Extensions.Logging;

namespace Quorate.Cli.Serve;

/// <summary>The log messages of <c>quorate serve</c>. Event ids are 3000 to 3099, and are never reused.</summary>
internal static partial class ServeLog
{
    [LoggerMessage(3000, LogLevel.Information, "{Note}")]
    public static partial void StartLineNote(this ILogger logger, string note);

    [LoggerMessage(3001, LogLevel.Warning, "The client port has changed since the last startup: {Why}.")]
    public static partial void ClientPortMoved(this ILogger logger, string why);

    [LoggerMessage(3002, LogLevel.Information,
        "Client port {Port} on loopback will be reused after restarts. Set --listen-client-urls to change it.")]
    public static partial void ClientPortKept(this ILogger logger, int port);

    [LoggerMessage(3003, LogLevel.Information,
        "Starting {Program} as process {Pid}: data in {Data}, clients at {Clients}, peers at {Members}.")]
    public static partial void Starts(
        this ILogger logger, string program, int pid, string data, string clients, string members);

    [LoggerMessage(3004, LogLevel.Information, "Ignoring settings that have no effect in Quorate: {Settings}.")]
    public static partial void WithoutEffect(this ILogger logger, string settings);

    [LoggerMessage(3005, LogLevel.Information, "Stopped during startup (triggered by {Asker}).")]
    public static partial void StoppedEarly(this ILogger logger, string asker);

    [LoggerMessage(3006, LogLevel.Warning,
        "Failed to export traces to {Collector}; the spans were dropped. Check that a collector accepts OTLP over gRPC "
        + "there (--distributed-tracing-address). This is logged at most once a minute.")]
    public static partial void TraceExportFailed(this ILogger logger, string collector);

    [LoggerMessage(3007, LogLevel.Warning,
        "Failed to notify systemd at {Address} (NOTIFY_SOCKET): {Cause}. A unit with Type=notify will not become "
        + "active.")]
    public static partial void SystemdNotifyFailed(this ILogger logger, string address, string cause);

    [LoggerMessage(3008, LogLevel.Warning, "{Warning}")]
    public static partial void SettingIgnored(this ILogger logger, string warning);
}

using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Quorate.Cli.Serve.Settings;

namespace Quorate.Cli.Serve.Logging;

/// <summary>Sends the log to standard error by default, so that standard output stays free.</summary>
internal static class ConsoleLogging
{
    public static void AddQuorateConsole(this ILoggingBuilder builder, ServeSettings settings, bool withStacks)
    {
        var level = settings.LogLevel;
        builder.ClearProviders();
        builder.SetMinimumLevel(level);

        // The frameworks' info messages are not about the cluster, so hide them by default.
        builder.AddFilter("Microsoft", level < LogLevel.Information ? level : LogLevel.Warning);
        builder.AddFilter("Grpc", level < LogLevel.Information ? level : LogLevel.Warning);
        builder.AddFilter("System", level < LogLevel.Information ? level : LogLevel.Warning);
        builder.Services.AddSingleton(TimeProvider.System);
        builder.AddConsole(console =>
        {
            console.LogToStandardErrorThreshold = settings.LogsToStdout ? LogLevel.Error : LogLevel.Trace;
            console.FormatterName = settings.LogFormat == LogFormat.Json
                ? JsonLineFormatter.FormatterName
                : LineFormatter.FormatterName;
        });

        // Register the formatters directly, because AddConsoleFormatter uses reflection to bind their options.
        builder.Services.AddSingleton<ConsoleFormatter, LineFormatter>();
        builder.Services.AddSingleton<ConsoleFormatter, JsonLineFormatter>();
        builder.Services.Configure<LineFormatterOptions>(options => options.WithStacks = withStacks);
    }
}

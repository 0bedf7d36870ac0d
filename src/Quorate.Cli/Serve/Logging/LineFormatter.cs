using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;
using Quorate.Cli.Text;

namespace Quorate.Cli.Serve.Logging;

/// <summary>Writes one readable line per entry: <c>2026-01-31T12:00:00.123Z info  became leader in term 3</c></summary>
internal sealed class LineFormatter(IOptions<LineFormatterOptions> options, TimeProvider time)
    : ConsoleFormatter(FormatterName)
{
    public const string FormatterName = "quorate-line";

    public override void Write<TState>(
        in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        var message = logEntry.Formatter(logEntry.State, logEntry.Exception);
        if (logEntry.Exception is { } exception && !message.Contains(exception.Message))
        {
            message = $"{message.TrimEnd('.')}: {exception.Message}";
        }

        var now = time.GetUtcNow().ToString(LogText.TimeFormat);
        textWriter.WriteLine($"{now} {LogText.LevelName(logEntry.LogLevel),-5} {LogText.OneLine(message)}");
        if (logEntry.Exception is not { } fault)
        {
            return;
        }

        var isCrash = CrashReport.IsDue(logEntry.LogLevel, fault);
        if (isCrash)
        {
            textWriter.WriteLine($"Crash report for {CrashReport.Build}:");
        }

        if (options.Value.WithStacks)
        {
            textWriter.WriteLine(fault);
        }
        else if (isCrash)
        {
            textWriter.WriteLine(CrashReport.StackOf(fault));
        }
    }
}

using System.Buffers;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;
using Quorate.Cli.Text;

namespace Quorate.Cli.Serve.Logging;

/// <summary>Writes one JSON object per line: <c>ts level logger msg</c>, then the message's named values.</summary>
internal sealed class JsonLineFormatter(IOptions<LineFormatterOptions> options, TimeProvider time)
    : ConsoleFormatter(FormatterName)
{
    public const string FormatterName = "quorate-json";
    private const string Template = "{OriginalFormat}";

    public override void Write<TState>(
        in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("ts", time.GetUtcNow().ToString(LogText.TimeFormat));
            json.WriteString("level", LogText.LevelName(logEntry.LogLevel));
            json.WriteString("logger", logEntry.Category);
            json.WriteString("msg", logEntry.Formatter(logEntry.State, logEntry.Exception));
            WriteValues(json, logEntry.State);
            WriteException(json, logEntry.LogLevel, logEntry.Exception);
            json.WriteEndObject();
        }

        textWriter.WriteLine(Encoding.UTF8.GetString(buffer.WrittenSpan));
    }

    private static void WriteValues<TState>(Utf8JsonWriter json, TState state)
    {
        if (state is not IReadOnlyList<KeyValuePair<string, object?>> values)
        {
            return;
        }

        foreach (var (name, value) in values.Where(pair => pair.Key != Template))
        {
            json.WriteString(JsonNamingPolicy.CamelCase.ConvertName(name), value?.ToString());
        }
    }

    private void WriteException(Utf8JsonWriter json, LogLevel level, Exception? exception)
    {
        if (exception is null)
        {
            return;
        }

        json.WriteString("error", options.Value.WithStacks ? exception.ToString() : exception.Message);
        if (CrashReport.IsDue(level, exception))
        {
            json.WriteString("build", CrashReport.Build);
            json.WriteString("stacktrace", CrashReport.StackOf(exception));
        }
    }
}

using Microsoft.Extensions.Logging;

namespace Quorate.Cli.Text;

/// <summary>Formatting that the text and JSON log formats share.</summary>
internal static class LogText
{
    public const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    /// <summary>A level's name. It has at most five letters, so that messages line up.</summary>
    public static string LevelName(LogLevel level) => level switch
    {
        LogLevel.Trace => "trace",
        LogLevel.Debug => "debug",
        LogLevel.Information => "info",
        LogLevel.Warning => "warn",
        LogLevel.Error => "error",
        _ => "fatal",
    };

    /// <summary>
    /// Replaces control characters, so that text from a client or peer cannot forge a log line or control the terminal.
    /// </summary>
    public static string OneLine(string text) => text.Any(char.IsControl)
        ? string.Concat(text.Select(c => char.IsControl(c) ? ' ' : c))
        : text;
}

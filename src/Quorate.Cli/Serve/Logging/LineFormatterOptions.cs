using Microsoft.Extensions.Logging.Console;

namespace Quorate.Cli.Serve.Logging;

/// <summary>The options of the text and JSON log formats.</summary>
internal sealed class LineFormatterOptions : ConsoleFormatterOptions
{
    /// <summary>Whether exceptions are logged with their stack traces, and not only their messages.</summary>
    public bool WithStacks { get; set; }
}

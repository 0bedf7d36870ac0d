using Quorate.Cli.Parsing;

namespace Quorate.Cli.Shell;

/// <summary>The startup options that control a shell's input and output.</summary>
internal sealed record ReplSettings
{
    /// <summary>
    /// Imitates the key/value mode of Permazen's shell: uses its prompt, and writes bytes in hexadecimal.
    /// </summary>
    public bool IsKvMode { get; init; }

    /// <summary>The notation for keys and values: text or hexadecimal.</summary>
    public ByteNotation Notation => IsKvMode ? ByteNotation.Hexadecimal : ByteNotation.Text;

    /// <summary>Suppresses warnings.</summary>
    public bool IsQuiet { get; init; }

    /// <summary>Rejects commands that change anything.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Prints stack traces with errors.</summary>
    public bool ShowsStacks { get; init; }

    /// <summary>Disables interactive input.</summary>
    public bool IsBatch { get; init; }

    /// <summary>The script files, which run first; <c>-</c> is standard input.</summary>
    public IReadOnlyList<string> Files { get; init; } = [];

    /// <summary>The commands that run after the files.</summary>
    public IReadOnlyList<string> Commands { get; init; } = [];

    /// <summary>The path of the history file; null or empty for none.</summary>
    public string? HistoryFile { get; init; }
}

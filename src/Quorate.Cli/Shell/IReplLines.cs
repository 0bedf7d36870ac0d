namespace Quorate.Cli.Shell;

/// <summary>Where the lines of a shell come from.</summary>
internal interface IReplLines
{
    /// <summary>The position of the last line, for error messages; empty for interactive input.</summary>
    string Place { get; }

    /// <summary>Whether the input is interactive, so that the user sees each result before the next line.</summary>
    bool IsTyped => Place.Length == 0;

    /// <summary>The lines that can be recalled, the oldest first.</summary>
    IReadOnlyList<string> History => [];

    /// <summary>Whether reading stops after a command fails.</summary>
    bool EndAtFailure { get; }

    /// <summary>The next line; null at the end of the input.</summary>
    Task<string?> ReadAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Reads a line as input to the running command. The line may be empty; null means the end of the input.
    /// </summary>
    Task<string?> ReadMoreAsync(string prompt, CancellationToken cancellationToken) => ReadAsync(cancellationToken);

    /// <summary>Returns a token for one line's commands, which is cancelled if the user interrupts them.</summary>
    CancellationToken BeginCommands(CancellationToken cancellationToken);
}

using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;

namespace Quorate.Cli.Shell;

/// <summary>The lines of a script: a file, <c>-c</c>, or standard input.</summary>
/// <param name="reader">The text.</param>
/// <param name="name">Its name in errors; empty for standard input without <c>-f</c>.</param>
internal sealed class ScriptLines(LineReader reader, string name) : IReplLines
{
    private bool _isUnreadable;

    /// <inheritdoc/>
    public string Place => $"{name} line {reader.LineNumber}".TrimStart();

    /// <inheritdoc/>
    public bool EndAtFailure { get; init; }

    /// <inheritdoc/>
    public async Task<string?> ReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            return _isUnreadable ? null : await reader.ReadLineAsync(cancellationToken);
        }
        catch (CommandException e)
        {
            // The reader dropped the invalid line and the lines buffered with it. End the script here, so that it does
            // not continue with commands missing.
            _isUnreadable = true;
            throw new CommandException(name.Length > 0 ? $"{name}: {e.Message}" : e.Message);
        }
    }

    /// <inheritdoc/>
    public CancellationToken BeginCommands(CancellationToken cancellationToken) => cancellationToken;
}

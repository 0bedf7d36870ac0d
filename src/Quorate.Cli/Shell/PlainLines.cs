using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;

namespace Quorate.Cli.Shell;

/// <summary>Interactive input for terminals without escape sequences. Line editing is left to the terminal.</summary>
internal sealed class PlainLines(LineReader reader, TextWriter output, ReplPrompt usual) : IReplLines
{
    /// <inheritdoc/>
    public string Place => "";

    /// <inheritdoc/>
    public bool EndAtFailure => false;

    /// <inheritdoc/>
    public async Task<string?> ReadAsync(CancellationToken cancellationToken)
    {
        await usual.UpdateAsync(cancellationToken);
        try
        {
            return await usual.FollowWhileAsync(ReadMoreAsync(usual.Text, cancellationToken), changed: null);
        }
        catch (CommandException)
        {
            output.WriteLine("error: the line is not valid UTF-8; set the terminal to UTF-8");
            return "";
        }
    }

    /// <inheritdoc/>
    public async Task<string?> ReadMoreAsync(string prompt, CancellationToken cancellationToken)
    {
        output.Write(prompt);
        output.Flush();
        return await reader.ReadLineAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public CancellationToken BeginCommands(CancellationToken cancellationToken) => cancellationToken;
}

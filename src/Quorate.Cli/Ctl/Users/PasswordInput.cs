using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Ctl.Users;

/// <summary>
/// Reads a new password from the terminal or standard input. The interactive shell overrides the methods to read from
/// its own input.
/// </summary>
internal class PasswordInput(CliContext context)
{
    /// <summary>Whether to ask at the terminal, given the value of <c>--interactive</c>.</summary>
    public virtual bool Prompts(bool isInteractive)
    {
        using var terminal = isInteractive ? context.CaptureKeys() : null;
        return isInteractive && (terminal is not null || context.IsInteractive);
    }

    /// <summary>Asks without showing what is typed. Returns null if the user cancels.</summary>
    public virtual Task<string?> PromptAsync(string prompt, CancellationToken cancellationToken) =>
        Task.FromResult(PasswordPrompt.Read(context, prompt));

    /// <summary>Reads one line, or returns null at the end of the input.</summary>
    public virtual Task<string?> ReadLineAsync(bool isInteractive, CancellationToken cancellationToken) =>
        new LineReader(context.RawIn).ReadLineAsync(cancellationToken);
}

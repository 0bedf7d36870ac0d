using Quorate.Cli.Ctl.Users;
using Quorate.Cli.Errors;

namespace Quorate.Cli.Shell;

/// <summary>Reads a new password through the shell, which owns the keyboard and standard input.</summary>
internal sealed class ShellPasswordInput(ReplSession session) : PasswordInput(session.Call.Context)
{
    /// <inheritdoc/>
    public override bool Prompts(bool isInteractive) =>
        session.Lines.IsTyped || (isInteractive && session.Call.Context.IsInteractive);

    /// <inheritdoc/>
    public override Task<string?> PromptAsync(string prompt, CancellationToken cancellationToken) =>
        session.Lines is PromptLines typed
            ? typed.ReadHiddenAsync(prompt, cancellationToken)
            : base.PromptAsync(prompt, cancellationToken);

    /// <inheritdoc/>
    public override Task<string?> ReadLineAsync(bool isInteractive, CancellationToken cancellationToken) =>
        isInteractive
            ? throw CommandException.Usage(
                $"a script cannot ask for a password; use {NewPassword.Flag}, or add --interactive=false and put the "
                + "password on the next line")
            : session.Lines.ReadMoreAsync("", cancellationToken);
}

using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Ctl.History;

/// <summary>Asks the user to confirm a change.</summary>
/// <param name="isInteractive">Whether a person is at the terminal.</param>
/// <param name="ask">Shows a prompt and reads a line, or returns null at the end of the input.</param>
internal sealed class ConfirmationPrompt(Func<bool> isInteractive, Func<string, CancellationToken, Task<string?>> ask)
{
    /// <summary>How long <see cref="WarnAsync"/> waits. Some scripts have a terminal that nobody watches.</summary>
    public TimeSpan WarningTimeout { get; init; } = TimeSpan.FromMinutes(1);

    public static Option<bool> Yes() => new("--yes") { Description = "Do not ask for confirmation." };

    /// <summary>A prompt that reads standard input.</summary>
    public static ConfirmationPrompt At(CliContext context) => new(() => context.IsInteractive, (prompt, token) =>
    {
        context.Out.Write(prompt);
        context.Out.Flush();
        return new LineReader(context.RawIn).ReadLineAsync(token);
    });

    /// <summary>Whether a question would reach a person.</summary>
    public bool CanAsk(ClientCall call) => !call.WantsJson && isInteractive();

    /// <summary>Prints warnings about a change. If there are any, a terminal asks, and a script continues.</summary>
    /// <exception cref="CommandException">The user did not confirm.</exception>
    public async Task WarnAsync(
        ClientCall call, IReadOnlyList<string> warnings, bool isConfirmed, CancellationToken cancellationToken)
    {
        foreach (var warning in warnings)
        {
            call.Context.Warn(warning);
        }

        if (warnings.Count > 0 && !isConfirmed)
        {
            await AskToContinueAsync(call, cancellationToken);
        }
    }

    /// <summary>Asks after a warning, but only on a terminal.</summary>
    /// <exception cref="CommandException">The user did not confirm.</exception>
    public async Task AskToContinueAsync(ClientCall call, CancellationToken cancellationToken)
    {
        if (!CanAsk(call))
        {
            return;
        }

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(WarningTimeout);
        try
        {
            await RequireAsync(call, "Continue?", timeout.Token);
        }
        catch (OperationCanceledException) when (
            timeout.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            call.Context.Out.WriteLine();
            throw new CommandException("nothing was changed: the question timed out; check the arguments");
        }
    }

    /// <exception cref="CommandException">The user did not confirm, or cannot be asked.</exception>
    public async Task RequireAsync(ClientCall call, string question, CancellationToken cancellationToken)
    {
        if (!CanAsk(call))
        {
            var where = call.WantsJson ? "; with JSON output" : " at a terminal; in a script";
            throw new CommandException($"nothing was changed: this command needs confirmation{where}, add --yes")
            {
                Code = "invalid_argument",
            };
        }

        if ((await ask($"{question} [y/N] ", cancellationToken))?.Trim().ToLowerInvariant() is not ("y" or "yes"))
        {
            throw new CommandException("nothing was changed: not confirmed");
        }
    }
}

using System.CommandLine;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Errors;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>history</c> lists the typed lines, and <c>history KEY</c> the changes of a key.</summary>
internal sealed class HistoryCommand : SharedKeyCommand
{
    public HistoryCommand(ReplSession session)
        : base(
            session, KeyHistoryCommand.Create(session.Call.Context), "history\nhistory \"app/\" --prefix --since 2h",
            writes: false)
    {
        Syntax.Description = "Show a key's changes, or the command history.";
        Syntax.Arguments[0].Arity = ArgumentArity.ZeroOrOne;
    }

    /// <inheritdoc/>
    public override string Details =>
        """
        With KEY, it is the same as `quorate history`. Without arguments, it lists the
        lines that the arrow keys recall. Scripts have no command history, and lines
        that may contain a password are not kept.
        """;

    /// <inheritdoc/>
    public override Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        if (parsed.Tokens.Count > 0)
        {
            return parsed.GetResult(Syntax.Arguments[0]) is { Tokens.Count: > 0 }
                ? base.RunAsync(parsed, session, cancellationToken)
                : throw CommandException.Usage("KEY is missing; use --prefix \"\" to select all keys");
        }

        foreach (var (i, line) in session.Lines.History.Index())
        {
            session.Out.WriteLine($"{i + 1,5}  {line}");
        }

        return Task.CompletedTask;
    }
}

using System.CommandLine;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>quit</c>, or <c>exit</c> as in later versions of Permazen.</summary>
internal sealed class QuitCommand : ReplCommand
{
    public QuitCommand() => Syntax.Aliases.Add("exit");

    /// <inheritdoc/>
    public override Command Syntax { get; } = new("quit", "Exit the shell.");

    /// <inheritdoc/>
    public override string Details => "Rolls back an open transaction, and shuts down an embedded node.";

    /// <inheritdoc/>
    public override Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        session.IsOver = true;
        session.Out.WriteLine("Bye");
        return Task.CompletedTask;
    }
}

using System.CommandLine;
using Quorate.Cli.Errors;

namespace Quorate.Cli.Shell.Commands;

/// <summary>The shell's <c>check</c> command, which checks the open transaction for conflicts.</summary>
internal sealed class CheckCommand : ReplCommand
{
    /// <inheritdoc/>
    public override Command Syntax { get; } = new("check", "Check the open transaction for conflicts.");

    /// <inheritdoc/>
    public override string Details =>
        """
        Fails if a key that the transaction read has changed. The transaction stays
        open, and a detached one renews its protection from compaction.
        """;

    /// <inheritdoc/>
    public override string Examples => "begin --detached; range \"plan/\"; check";

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var transaction = session.Transactions.FindOpen() ?? session.Transactions.Require();
        if (await session.Call.AskAsync(_ => transaction.CheckAsync(cancellationToken), cancellationToken) is { } lost)
        {
            throw new CommandException($"conflict: {lost}; `retry` or `rollback`");
        }

        session.Out.WriteLine($"Nothing that was read has changed since revision {transaction.Basis?.Revision}");
    }
}

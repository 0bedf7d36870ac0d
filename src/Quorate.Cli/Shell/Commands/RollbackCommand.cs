using System.CommandLine;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary>The shell's <c>rollback</c> command, which discards the open transaction.</summary>
internal sealed class RollbackCommand : ReplCommand
{
    /// <inheritdoc/>
    public override Command Syntax { get; } = new("rollback", "Discard the transaction's writes.");

    /// <inheritdoc/>
    public override string Details => "Exiting the shell also rolls back.";

    /// <inheritdoc/>
    public override string Examples => "begin; del -range \"tmp/\"; range; rollback";

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var transaction = session.Transactions.Require();
        await session.Transactions.EndAsync();
        session.Out.WriteLine(transaction.State == TransactionState.InDoubt
            ? "Stopped retrying; the commit was sent and may have been applied"
            : $"Rolled back {Plural.Of(transaction.WriteCount, "write")}");
    }
}

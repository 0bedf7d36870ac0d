using System.CommandLine;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;

namespace Quorate.Cli.Shell.Commands;

/// <summary>The shell's <c>commit</c> command, which commits the open transaction.</summary>
internal sealed class CommitCommand : ReplCommand
{
    /// <inheritdoc/>
    public override Command Syntax { get; } = new("commit", "Apply the transaction's writes atomically.");

    /// <inheritdoc/>
    public override string Details =>
        """
        Fails with a conflict if a key that the transaction read has changed. After a
        timeout it is safe to run again: a transaction is never applied twice.
        """;

    /// <inheritdoc/>
    public override string Examples => "begin; incr \"ada\" -10; incr \"bob\" 10; commit";

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var writes = session.Transactions.Require().WriteCount;
        var response = await session.Transactions.CommitAsync(cancellationToken);
        session.PrintLine($"Committed {Plural.Of(writes, "write")} at revision {response.Revision}", LineStyle.Good);
    }
}

using System.CommandLine;
using Quorate.Cli.Terminal;

namespace Quorate.Cli.Shell.Commands;

/// <summary>The shell's <c>retry</c> command, which runs a transaction's commands again.</summary>
internal sealed class RetryCommand : ReplCommand
{
    private readonly Option<bool> _priority = BeginCommand.Priority();

    /// <inheritdoc/>
    public override Command Syntax => field ??= new("retry", "Run a transaction's commands again.") { _priority };

    /// <inheritdoc/>
    public override string Details =>
        """
        Reruns the open transaction, or the one that just failed, at the latest
        revision. It does not commit: review the new reads first, then `commit`.
        """;

    /// <inheritdoc/>
    public override string Examples => "retry\nretry --priority; commit";

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var (options, steps) = session.Transactions.FindRepeatable();
        if (parsed.GetValue(_priority))
        {
            session.RequireWritable("--priority");
            options = options with { HasPriority = true };
        }

        await BeginCommand.OpenAsync(options, session, cancellationToken);
        try
        {
            foreach (var step in steps)
            {
                session.PrintLine($"> {TablePrinter.Printable(step.Typed)}", LineStyle.Dim);
                await step.RunAsync(cancellationToken);
                session.Transactions.Record(step);
            }
        }
        catch
        {
            session.Transactions.Spoil();
            throw;
        }
    }
}

using System.CommandLine;
using System.Text;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>txn</c>, which reads a transaction from the following lines, and <c>txn conflicts</c>.</summary>
internal sealed class TxnCommand : ReplCommand
{
    public TxnCommand(CliContext context)
    {
        Syntax = new Command("txn", "Run an etcd-style transaction, or list conflicts.")
        {
            SharedCommand.WithoutConnection(TxnConflictsCommand.Create(context), context),
        };

        // Set a dummy action, or the parser would reject a plain `txn` for lacking a subcommand.
        Syntax.SetAction(static _ => ExitCodes.Ok);
    }

    /// <inheritdoc/>
    public override Command Syntax { get; }

    /// <inheritdoc/>
    public override string Details =>
        """
        Like etcdctl txn, reads three parts, each ended by a blank line: comparisons
        such as mod("key") > "0", the requests (get, put, del) to run if all are true,
        and the requests to run otherwise. Keys and values are always text here.
        """;

    /// <inheritdoc/>
    public override string Examples => "txn\ntxn conflicts";

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        if (parsed.CommandResult.Command != Syntax)
        {
            await SharedCommand.RunActionAsync(parsed, session, cancellationToken);
            return;
        }

        // Read all lines of the transaction before parsing any. Otherwise a parse error would leave lines unread, and
        // the shell would run them as separate commands.
        var text = LineReader.Of(await ReadPartsAsync(session, cancellationToken));
        var txn = await new TxnReader(text, session.Call.Context with { IsInteractive = false }, asks: false)
            .ReadAsync(cancellationToken);
        if (session.Transactions.Current is not null)
        {
            throw new CommandException("txn cannot be nested; `commit` or `rollback` the open transaction first");
        }

        if (txn.Then.Concat(txn.Else).Any(op => op is not Op.Get))
        {
            session.RequireWritable("a txn that writes");
        }

        await SharedKeyCommand.PromptOf(session).ConfirmDeletesAsync(session.Call, txn, cancellationToken);
        session.Call.NewPrinter().Print(
            await session.Call.AskAsync(client => client.Kv.TxnAsync(txn, cancellationToken), cancellationToken));
    }

    /// <summary>Reads a transaction's comparisons, success requests and failure requests from the next lines.</summary>
    public static async Task<string> ReadPartsAsync(ReplSession session, CancellationToken cancellationToken)
    {
        var text = new StringBuilder();
        foreach (var prompt in (string[])["if> ", "then> ", "else> "])
        {
            string? line;
            do
            {
                line = await session.Lines.ReadMoreAsync(prompt, cancellationToken);
                if (line is null && (session.Lines.IsTyped || text.Length == 0))
                {
                    throw new CommandException("txn ended before its three parts were complete; nothing was run");
                }

                text.AppendLine(line);
            }
            while (!string.IsNullOrWhiteSpace(line));
        }

        return $"{text}";
    }
}

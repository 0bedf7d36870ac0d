using System.CommandLine;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Ctl.Keys;

/// <summary><c>quorate txn</c>: runs an atomic transaction that is read from standard input.</summary>
internal static class TxnCommand
{
    public static Command Create(CliContext context)
    {
        var asks = new Option<bool>("--interactive", "-i")
        {
            Description = "Prompt for each part of the transaction. This is the default on a terminal.",
        };
        var options = new ClientOptions(context);
        var command = new Command(
            "txn", "Run an atomic if/then/else transaction. It is read from standard input, as in etcdctl.")
        {
            asks, TxnConflictsCommand.Create(context),
        };
        options.AddTo(command, printsKeys: true);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var input = new LineReader(context.RawIn);
            var reader = new TxnReader(input, context, parsed.GetValue(asks) || context.IsInteractive);
            var txn = await reader.ReadAsync(cancellationToken);
            await ConfirmationPrompt.At(context).ConfirmDeletesAsync(call, txn, cancellationToken);
            call.NewPrinter().Print(await call.AskAsync(
                client => client.Kv.TxnAsync(txn, cancellationToken), cancellationToken));
            return ExitCodes.Ok;
        });
        return command;
    }
}

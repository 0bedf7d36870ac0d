using System.CommandLine;
using System.Text;
using Quorate.Cli.Commands;

namespace Quorate.Cli.Keys;

/// <summary><c>quorate txn</c>: several operations in one step, read from standard input.</summary>
internal static class TxnCommand
{
    public static Command Create(Surroundings surroundings)
    {
        var asks = new Option<bool>("--interactive", "-i") { Description = "Ask for each part; usual at a terminal." };
        var options = new ClientOptions(surroundings);
        var command = new Command("txn", "Do several things in one step, or others when a condition does not hold.")
        {
            asks, TxnConflictsCommand.Create(surroundings),
        };
        options.AddTo(command, printsKeys: true);
        ClientCommand.SetBody(command, options, surroundings, async (parsed, call, cancellationToken) =>
        {
            using var input = new StreamReader(surroundings.RawIn, Encoding.UTF8, leaveOpen: true);
            var reader = new TxnReader(input, surroundings, parsed.GetValue(asks) || surroundings.IsInteractive);
            var txn = await reader.ReadAsync(cancellationToken);
            call.NewPrinter().Print(await call.AskAsync(
                client => client.Kv.TxnAsync(txn, cancellationToken), cancellationToken));
            return ExitCodes.Ok;
        });
        return command;
    }
}

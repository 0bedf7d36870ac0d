using System.CommandLine;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary><c>quorate del KEY [RANGE_END]</c></summary>
internal static class DelCommand
{
    public const string Name = "del";

    public static Command Create(CliContext context)
    {
        var (deletes, options) = (new DeletionOptions(), new ClientOptions(context));
        var command = new Command(Name, "Delete a key or a range of keys, and print the number deleted.");
        var yes = ConfirmationPrompt.Yes();
        deletes.AddTo(command);
        command.Options.Add(yes);
        options.AddTo(command, printsKeys: true);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var delete = deletes.Read(parsed);
            await ConfirmationPrompt.At(context)
                .ConfirmRangeAsync(call, delete.Keys, parsed.GetValue(yes), cancellationToken);
            call.NewPrinter().Print(await (delete.Keys.IsOneKey
                ? call.AskAsync(DeleteAsync, cancellationToken)
                : call.AskSlowAsync("deleting", DeleteAsync, cancellationToken)));
            return ExitCodes.Ok;

            Task<DeleteAnswer> DeleteAsync(IQuorateClient client) =>
                client.Kv.DeleteAsync(delete.Keys, delete.Options, cancellationToken);
        });
        return command;
    }
}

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
        var keys = KeyOptions.ToDelete();
        var (deletes, options) = (new DeletionOptions(keys), new ClientOptions(context));
        var command = new Command(Name, "Delete a key or a range of keys, and print the number deleted.");
        var yes = ConfirmationPrompt.Yes();
        deletes.AddTo(command);
        command.Options.Add(yes);
        options.AddTo(command, printsKeys: true);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var delete = deletes.Read(parsed);
            var warnings = await PrefixCheck.OfRangeAsync(call, delete.Keys, cancellationToken);
            if (keys.HasEndArgument(parsed))
            {
                warnings.AddRange(await SlipCheck.OfDeleteAsync(call, delete.Keys, cancellationToken));
            }

            await ConfirmationPrompt.At(context).WarnAsync(call, warnings, parsed.GetValue(yes), cancellationToken);
            call.NewPrinter().Print(await RunAsync(call, delete, cancellationToken));
            return ExitCodes.Ok;
        });
        return command;
    }

    /// <summary>Deletes keys, on the command line and in the shell.</summary>
    public static async Task<DeleteAnswer> RunAsync(
        ClientCall call, Op.Delete delete, CancellationToken cancellationToken)
    {
        var response = await (delete.Keys.IsOneKey
            ? call.AskAsync(DeleteAsync, cancellationToken)
            : call.AskSlowAsync("deleting", DeleteAsync, cancellationToken));
        if (response.Deleted == 0 && delete.Keys.Key.Span is [.., (byte)'*'])
        {
            call.Context.Warn("nothing was deleted: * is no wildcard here; for a folder, use --prefix and omit the *");
        }

        return response;

        Task<DeleteAnswer> DeleteAsync(IQuorateClient client) =>
            client.Kv.DeleteAsync(delete.Keys, delete.Options, cancellationToken);
    }
}

using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Cli.Offline;

/// <summary><c>quorate reset</c>: turns a data directory into that of a new, unconfigured node.</summary>
internal static class ResetCommand
{
    public static Command Create(CliContext context)
    {
        var path = OfflineCommand.DataDirectory();
        var (yes, json) = (OfflineCommand.Yes(), OfflineCommand.Json());
        var command = new Command("reset", "Erase a stopped node's data, so that it can join again.")
        {
            path, yes, json,
        };
        OfflineCommand.RequireYes(command, yes, json);
        OfflineCommand.SetBody(command, context, parsed =>
        {
            var files = OfflineCommand.Files;
            using var directory = OfflineCommand.Open(
                files, OfflineCommand.FullPath(parsed.GetRequiredValue(path), context));
            var before = directory.Identity;
            if (!parsed.GetValue(json))
            {
                ResetReport.Print(context.Out, directory);
                Confirmation.Require(context, before.Name, isGiven: parsed.GetValue(yes));
            }

            directory.Reset(new CryptoRandom(), new WalOptions());
            context.Out.WriteLine(parsed.GetValue(json)
                ? OfflineJson.OfReset(directory.Path, before, directory.Identity)
                : $"done: {TablePrinter.Printable($"{directory.Identity}")}. Start the node with its usual flags; "
                    + "it waits until it is added to a cluster.");
            return ExitCodes.Ok;
        });
        return command;
    }
}

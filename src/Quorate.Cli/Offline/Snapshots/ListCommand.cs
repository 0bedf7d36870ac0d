using System.CommandLine;
using Quorate.Cli.Ctl;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Server;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary><c>quorate snapshot list DIR</c>: the backups in a directory or under an S3 prefix.</summary>
internal static class ListCommand
{
    public static Command Create(CliContext context)
    {
        var folder = new Argument<string>("DIR") { Description = "A directory, or s3://BUCKET/PREFIX." };
        CommandParser.RejectEmpty(folder);
        var command = new Command("list", "List the backups in a directory or in S3, oldest first.") { folder };
        var options = new ClientOptions(context) { HasFields = true };
        options.AddFormsTo(command);
        OfflineCommand.SetBody(command, context, parsed =>
        {
            var location = HomePath.Expand(parsed.GetRequiredValue(folder), context.Environment);
            var (backups, form) = (Find(location, context), options.FormOf(parsed.CommandResult));
            if (backups.Length == 0 && form != OutputFormat.Json)
            {
                context.Error.WriteLine(TerminalText.Escape($"{location} contains no *.db, *.db.gz or *.gpg files"));
                return ExitCodes.Ok;
            }

            // Use the wide format, because a truncated path could not be passed to `snapshot restore`.
            var isTable = form == OutputFormat.Usual && context.OutputIsTerminal;
            Listing().Print(context, isTable ? OutputFormat.Wide : form, backups);
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Backup[] Find(string location, CliContext context)
    {
        using var destination = BackupSources.Open(location, context);
        try
        {
            return
            [
                .. from file in destination.List(CancellationToken.None)
                   where BackupName.HasSuffix(file.Name)
                   let name = BackupName.Parse(file.Name)
                   let time = (name?.TakenAt ?? file.ModifiedAt).UtcDateTime
                   orderby time, name?.Revision, file.Name
                   select new Backup(destination.PathOf(file.Name), $"{time:s}Z", name?.Revision, file.Bytes),
            ];
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(fault.Message);
        }
    }

    private static Listing<Backup> Listing() => new(
        [new("path"), new("time"), new("revision") { IsNumber = true }, new("size") { IsNumber = true }],
        static backup => [backup.Path, backup.Time, $"{backup.Revision}", GoUnits.Size(backup.Bytes)],
        static (fields, backup) =>
        {
            fields.Print("Path", backup.Path);
            fields.Print("Time", backup.Time);
            fields.Print("Revision", backup.Revision ?? 0);
            fields.Print("Size", backup.Bytes);
        },
        static (json, backup) =>
        {
            json.WriteString("path", backup.Path);
            json.WriteString("takenAt", backup.Time);
            if (backup.Revision is { } revision)
            {
                json.WriteNumber("revision", revision);
            }

            json.WriteNumber("bytes", backup.Bytes);
        });

    // Revision comes from the file name. Only scheduled backups have it in their name, so it is null for others.
    private sealed record Backup(string Path, string Time, long? Revision, long Bytes);
}

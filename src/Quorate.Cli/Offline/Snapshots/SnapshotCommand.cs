using System.CommandLine;
using Quorate.Cli.Ctl;
using Quorate.Cli.Ctl.Maintenance;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Encryption;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Server;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary><c>quorate snapshot</c>: the commands for backups, which have the file format of etcd.</summary>
internal static class SnapshotCommand
{
    public static Command Create(CliContext context) =>
        new("snapshot", "Save, inspect and restore backups in etcd's snapshot format.")
        {
            SaveCommand.Create(context), ListCommand.Create(context), CreateStatus(context),
            MembersCommand.Create(context), VerifyCommand.Create(context), MergeCommand.Create(context),
            RestoreCommand.Create(context),
        };

    private static Command CreateStatus(CliContext context)
    {
        var (file, options) = (SaveCommand.FileArgument(), new ClientOptions(context) { HasFields = true });
        var key = BackupKeyOption.ForReading();
        var command = new Command("status", "Verify a snapshot and show its hash, revision, keys and size.")
        {
            file, key,
        };
        options.AddFormsTo(command);
        const BackupChecks Checks = BackupChecks.Digest | BackupChecks.KeyCount;
        OfflineCommand.SetBody(command, context, parsed => InputOf(parsed).Use(Checks, backup =>
        {
            var keys = VerifyAndCountKeys(backup);
            StatusListing(keys).Print(context, options.FormOf(parsed.CommandResult), [backup]);
            return ExitCodes.Ok;
        }));
        return command;

        SnapshotInput InputOf(ParseResult parsed) => new(
            context, HomePath.Expand(parsed.GetRequiredValue(file), context.Environment), key.Load(parsed, context));
    }

    private static int VerifyAndCountKeys(BackupFile backup)
    {
        if (backup.HasDigest)
        {
            backup.VerifyDigest();
        }

        return backup.CountKeys();
    }

    private static Listing<BackupFile> StatusListing(int keys) => new(
        [new("hash"), new("revision"), new("total-keys"), new("total-size"), new("version", 1)],
        file => [$"{file.Hash:x}", $"{file.Revision}", $"{keys}", GoUnits.Size(file.Bytes), file.StorageVersion],
        (fields, file) =>
        {
            fields.Print("Hash", file.Hash);
            fields.Print("Revision", file.Revision);
            fields.Print("Keys", keys);
            fields.Print("Size", file.Bytes);
            fields.Print("Version", file.StorageVersion);
        },
        (json, file) =>
        {
            json.WriteNumber("hash", file.Hash);
            json.WriteNumber("revision", file.Revision.Value);
            json.WriteNumber("totalKey", keys);
            json.WriteNumber("totalSize", file.Bytes);
            json.WriteString("version", file.StorageVersion);
        })
    {
        IsSingle = true,
    };
}

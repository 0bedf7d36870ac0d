using Quorate.Cli.Encryption;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Mvcc;
using Quorate.Server;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>The files of a <c>snapshot merge</c>.</summary>
/// <param name="Source">A backup, or a file in its changes folder.</param>
/// <param name="Output">The backup to write.</param>
/// <param name="Cipher">Decrypts the input and encrypts the output; null without a key.</param>
/// <param name="KeyFile">The value of the key's option, for suggested commands; null if it was not given.</param>
internal sealed record MergeRequest(string Source, string Output, IBackupCipher? Cipher, string? KeyFile)
{
    /// <summary>A name for the output in a suggested command.</summary>
    public static string DefaultOutput(bool isEncrypted) => isEncrypted ? "merged.db.gpg" : "merged.db";

    /// <summary>Returns the command that does this merge from another source.</summary>
    public string Suggest(string source, CliContext context)
    {
        string[] key = KeyFile is null ? [] : [$"--{BackupKeyFile.Flag}", KeyFile];
        return ShellLine.Of(context.Called, ["snapshot", "merge", source, Output, .. key]);
    }

    /// <exception cref="CommandException">The merge cannot read its source, or would replace its input.</exception>
    public void Validate()
    {
        if (Source == "-")
        {
            throw CommandException.Usage("BACKUP cannot be a pipe, because its changes are in a folder beside it");
        }

        if (Source.TrimEnd('/', '\\').EndsWith(ChangesName.FolderSuffix, StringComparison.Ordinal))
        {
            throw CommandException.Usage($"{Source} is a changes folder: name the backup beside it, or a file in it");
        }

        var name = Path.GetFileName(Output);
        var isSource = SnapshotInput.IsPath(Source) && SnapshotInput.IsPath(Output)
            ? Path.GetFullPath(Source) == Path.GetFullPath(Output)
            : Source == Output;
        if (isSource || BackupName.Parse(name) is not null || ChangesName.Parse(name) is not null)
        {
            throw CommandException.Usage(
                $"OUTPUT would replace a backup that its changes need: instead of {name}, use merged.db");
        }
    }

    /// <summary>Reads a file through a temporary copy that is on the disk of the output, if that is local.</summary>
    public SnapshotInput InputOf(string path, Func<string>? ifDamaged, CliContext context) =>
        new(context, path, Cipher, SnapshotInput.IsPath(Output) && !Path.Exists(Output) ? Output : null)
        {
            IfDamaged = ifDamaged,
        };

    /// <summary>Turns a failure to build or write the output into an error for the user.</summary>
    public T Guard<T>(Func<T> write)
    {
        try
        {
            return write();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException
            or StateFormatException or OperationCanceledException)
        {
            var why = fault is OperationCanceledException ? "interrupted" : fault.Message;
            throw new CommandException($"{(Output == "-" ? "the snapshot" : Output)} was not written: {why}");
        }
    }
}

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
    /// <summary>Returns the command that merges up to a file, for a user who gave this key.</summary>
    public static string Suggest(string source, string output, string? keyFile, CliContext context)
    {
        string[] key = keyFile is null ? [] : [$"--{BackupKeyFile.Flag}", keyFile];
        return ShellLine.Of(context.Called, ["snapshot", "merge", source, output, .. key]);
    }

    /// <exception cref="CommandException">The merge cannot read its source, or would replace its input.</exception>
    public void Validate()
    {
        if (Source == "-")
        {
            throw CommandException.Usage("BACKUP cannot be a pipe, because its changes are in a folder beside it");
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

    /// <summary>Turns a failure to write the output into an error for the user.</summary>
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

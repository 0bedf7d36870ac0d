using Quorate.Cli.Encryption;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Mvcc;
using Quorate.Server;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>The options of a <c>snapshot merge</c>, or of a <c>snapshot verify</c>, which writes nothing.</summary>
/// <param name="Output">The backup to write; null to verify.</param>
/// <param name="Cipher">Decrypts the input and encrypts the output; null without a key.</param>
/// <param name="KeyFile">The value of the key's option, for suggested commands; null if it was not given.</param>
internal sealed record MergeRequest(string? Output, IBackupCipher? Cipher, string? KeyFile)
{
    /// <summary>A name for the output in a suggested command.</summary>
    public static string DefaultOutput(bool isEncrypted) => isEncrypted ? "merged.db.gpg" : "merged.db";

    /// <summary>Returns the command that does the same with another source.</summary>
    public string Suggest(string source, CliContext context, BackupPoint? point = null)
    {
        string[] command = Output is null ? ["verify", source] : ["merge", source, Output];
        string[] at = point is null ? [] : [OpenChain.AtOption, point.Text];
        string[] key = KeyFile is null ? [] : [$"--{BackupKeyFile.Flag}", KeyFile];
        return ShellLine.Of(context.Called, ["snapshot", .. command, .. at, .. key]);
    }

    /// <summary>Reads a file through a temporary copy that is on the disk of the output, if that is local.</summary>
    public SnapshotInput InputOf(string path, Func<string>? ifDamaged, CliContext context) =>
        new(context, path, Cipher, Output is { } near && SnapshotInput.IsPath(near) && !Path.Exists(near) ? near : null)
        {
            IfDamaged = ifDamaged,
        };

    /// <summary>Returns a finder that reads files with this request's key. An unreadable one proves nothing.</summary>
    public ChainFinder CreateFinder(IReadOnlyList<BackupChain> chains, CliContext context)
    {
        return new ChainFinder(chains, context.Time.GetUtcNow(), (later, earlier) =>
        {
            try
            {
                return Read(earlier, LastWrite.Of) is { } write ? Read(later, write.IsContinuedBy) : null;
            }
            catch (CommandException)
            {
                return null;
            }
        });

        T Read<T>(ChainFile file, Func<BackupState, T> read)
        {
            var input = InputOf(file.Path, ifDamaged: null, context);
            using var content = input.Open();
            return input.Check(() => read(BackupFile.ReadAlone(content)));
        }
    }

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
            throw new CommandException(
                Output is null ? why : $"{(Output == "-" ? "the snapshot" : Output)} was not written: {why}");
        }
    }
}

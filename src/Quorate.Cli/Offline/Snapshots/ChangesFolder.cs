using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.S3;
using Quorate.Cli.Text;
using Quorate.Server;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>The changes folder that belongs to a backup, or that holds a file, in a directory or in S3.</summary>
internal sealed class ChangesFolder : IDisposable
{
    private readonly IBackupDestination _parent;
    private readonly IBackupDestination _folder;

    /// <param name="source">The path or URL of a backup, or of a base or an increment in its folder.</param>
    /// <param name="context">The process.</param>
    public ChangesFolder(string source, CliContext context)
    {
        var url = BackupUrl.IsUrl(source) ? S3Url.Parse(source) : null;
        var name = url?.Name ?? Path.GetFileName(source);
        Named = ChangesName.Parse(name);
        if (url is not null)
        {
            // The folder's key ends with a slash.
            var folder = url.Parent with { Key = url.Parent.Key.TrimEnd('/') };
            var bucket = new S3Destination(
                Named is null ? url.Parent : folder.Parent, S3Settings.Read(context.Environment));
            (_parent, _folder) = (bucket, Named is null ? bucket.ChangesOf(name) : bucket.Child(folder.Name));
            return;
        }

        var directory = Path.GetDirectoryName(Path.GetFullPath(source)) ?? source;
        var beside = new BackupDirectory(directory, BackupContent.Unencrypted);
        var above = new BackupDirectory(Path.GetDirectoryName(directory) ?? directory, BackupContent.Unencrypted);
        _parent = Named is null ? beside : above;
        _folder = Named is null ? beside.ChangesOf(name) : beside;
    }

    /// <summary>The base or increment that the source names; null if the source is a backup.</summary>
    public ChangesName? Named { get; }

    public string Location => _folder.PathOf("");

    /// <summary>Tells the user of a restore about later changes. A folder that cannot be listed is no error.</summary>
    public static void NoteUnmerged(string source, IBackupCipher? cipher, string? keyFile, CliContext context)
    {
        var name = Path.GetFileName(source);
        if (BackupName.Parse(name) is null && ChangesName.Parse(name) is null && !SnapshotInput.IsPath(source))
        {
            return;
        }

        try
        {
            using var folder = new ChangesFolder(source, context);
            if (ChangesName.Of(folder.List()) is [.., var newest] && newest != folder.Named)
            {
                // The key may have been rotated since the backup.
                var merge = new MergeRequest(
                    MergeRequest.DefaultOutput(cipher is not null || newest.KeyId is not null), cipher,
                    newest.KeyId is null || newest.KeyId == cipher?.KeyId ? keyFile : $"FILE-OF-KEY-{newest.KeyId}");
                var from = folder.Named is null ? source : folder.PathOf(newest);
                context.Error.WriteLine(TerminalText.Escape(
                    $"note: this restore omits later changes, up to revision {newest.Revision} of "
                    + $"{newest.TakenAt.UtcDateTime:s}Z; to keep them, run "
                    + $"`{merge.Suggest(from, context)}` and restore that file instead"));
            }
        }
        catch (CommandException)
        {
            // The credentials may allow reading only the backup itself.
        }
    }

    /// <summary>Turns a destination's failure into an error for the user.</summary>
    public static T Ask<T>(Func<T> list)
    {
        try
        {
            return list();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(fault.Message);
        }
    }

    public string PathOf(ChangesName name) => _folder.PathOf(name.ToString());

    /// <summary>The path of a backup that is beside the folder.</summary>
    public string PathOf(BackupName name) => _parent.PathOf(name.ToString());

    /// <exception cref="CommandException">The folder cannot be listed.</exception>
    public IReadOnlyList<StoredFile> List() => Ask(() => _folder.List(CancellationToken.None));

    /// <summary>Lists the chains in the place of the backup.</summary>
    public List<BackupChain> ListChains() => Ask(() => BackupChain.List(_parent, CancellationToken.None).Chains);

    public Stream Open(ChangesName name) => _folder is S3Destination bucket
        ? bucket.Open(name.ToString(), CancellationToken.None)
        : new FileStream(PathOf(name), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

    public void Dispose() => _parent.Dispose();
}

using Quorate.Cli.Errors;
using Quorate.Server;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>Finds the saved writes that a merge has left out, so that the user can choose otherwise.</summary>
/// <param name="folder">The changes folder.</param>
/// <param name="files">Its listing.</param>
/// <param name="suggest">Returns the command that merges a backup or a file.</param>
internal sealed class MergeNotes(ChangesFolder folder, IReadOnlyList<StoredFile> files, Func<string, string> suggest)
{
    /// <summary>Returns the position of the first file after the last rollback; 0 if there was none.</summary>
    public static int FindLastBranch(List<ChangesName> names) =>
        Enumerable.Range(0, names.Count).LastOrDefault(at => at > 0 && names[at].Revision < names[at - 1].Revision);

    public IEnumerable<string> OfFolder()
    {
        if (files.FirstOrDefault(static file => !file.Name.StartsWith('.') && ChangesName.Parse(file.Name) is null)
            is { } unknown)
        {
            yield return $"{unknown.Name} in {folder.Location} was ignored, because Quorate did not name it";
        }

        var names = ChangesName.Of(files);
        if (names.Count == 0)
        {
            yield return $"{folder.Location} has no changes; they are saved only with --backup-changes-interval";
        }

        if (folder.Named is null && names.Take(FindLastBranch(names)).MaxBy(static name => name.Revision) is { } top)
        {
            yield return $"the revision fell from {top.Revision} after {top.TakenAt.UtcDateTime:s}Z, as when disks are "
                + $"rolled back; for the writes that were lost then, run `{suggest(folder.PathOf(top))}`";
        }
    }

    /// <summary>
    /// Names a backup in the same place that reaches further. In a directory each member has its own changes, and the
    /// newest backup may be that of the member that failed first.
    /// </summary>
    public IEnumerable<string> OfOtherBackups(long revision, DateTimeOffset takenAt)
    {
        try
        {
            var further =
                from file in folder.ListBeside()
                let name = BackupName.Parse(file.Name)
                where name is not null
                group name by (name.Member, name.Directory) into own
                let backup = own.MaxBy(static name => name.TakenAt)!
                let last = ChangesName.Of(folder.ListChangesOf(backup)).LastOrDefault()
                let end = (Revision: last?.Revision ?? backup.Revision, TakenAt: last?.TakenAt ?? backup.TakenAt)
                where end.Revision > revision && end.TakenAt >= takenAt
                orderby end.Revision descending
                select $"another backup has later writes, up to revision {end.Revision} of "
                    + $"{end.TakenAt.UtcDateTime:s}Z; to keep them, run `{suggest(folder.PathOf(backup))}`";
            return [.. further.Take(1)];
        }
        catch (CommandException fault)
        {
            return [$"other backups may have later writes, but they could not be listed: {fault.Message}"];
        }
    }
}

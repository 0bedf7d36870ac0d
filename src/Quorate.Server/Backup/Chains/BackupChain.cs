using Quorate.Raft;

namespace Quorate.Server;

/// <summary>A backup, a base or an increment, as its name describes it.</summary>
internal sealed record ChainFile(string Path, long Revision, DateTimeOffset TakenAt)
{
    /// <summary>For example, <c>revision 7 of 2027-01-02T15:04:05Z</c>.</summary>
    public string State => $"revision {Revision} of {TakenAt.UtcDateTime:s}Z";
}

/// <summary>A scheduled backup and its changes. If the disks were rolled back, each branch is a chain.</summary>
/// <param name="Writer">The member and the data directory that wrote the backup.</param>
/// <param name="Files">Oldest first; never empty. Their revisions do not decrease.</param>
/// <param name="Source">The file to name in a merge of the whole chain.</param>
internal sealed record BackupChain(
    (NodeId Member, uint? Directory) Writer, IReadOnlyList<ChainFile> Files, string Source)
{
    public ChainFile Start => Files[0];

    public ChainFile End => Files[^1];

    /// <summary>Lists the chains in a destination, and the other files there that seem to be backups.</summary>
    /// <exception cref="IOException">A listing failed.</exception>
    public static (List<BackupChain> Chains, List<StoredFile> Unscheduled) List(
        IBackupDestination destination, CancellationToken cancellationToken)
    {
        var files = destination.List(cancellationToken);
        var backups = files.Select(static file => BackupName.Parse(file.Name)).OfType<BackupName>().ToList();
        var folders = destination.ListFolders(cancellationToken).ToHashSet();

        // A folder without its backup may have the latest changes, and a base in it still merges.
        var orphans = folders.Except(backups.Select(static backup => ChangesName.FolderOf(backup.ToString())))
            .Select(ChangesName.BackupOf).OfType<BackupName>();
        return (
            [.. backups.Concat(orphans).SelectMany(backup => ChainsOf(backup, hasBackup: backups.Contains(backup)))],
            [.. files.Where(static file => BackupName.HasSuffix(file.Name) && BackupName.Parse(file.Name) is null)]);

        IEnumerable<BackupChain> ChainsOf(BackupName backup, bool hasBackup)
        {
            var folder = destination.ChangesOf(backup.ToString());
            var first = new ChainFile(destination.PathOf(backup.ToString()), backup.Revision, backup.TakenAt);
            var hasFolder = folders.Contains(ChangesName.FolderOf(backup.ToString()));
            var changes = ChangesName.Of(hasFolder ? folder.List(cancellationToken) : [])
                .Select(name => new ChainFile(folder.PathOf(name.ToString()), name.Revision, name.TakenAt));
            var branches = SplitAtRollbacks(hasBackup ? changes.Prepend(first) : changes);
            return branches.Select(branch => new BackupChain(
                (backup.Member, backup.Directory), branch,
                hasBackup && branch == branches[^1] ? first.Path : branch[^1].Path));
        }
    }

    /// <summary>The first file that has a revision; null if the chain ends before it.</summary>
    public ChainFile? FindFirstWith(long revision) => Files.FirstOrDefault(file => file.Revision >= revision);

    private static List<List<ChainFile>> SplitAtRollbacks(IEnumerable<ChainFile> files)
    {
        List<List<ChainFile>> branches = [];
        foreach (var file in files)
        {
            if (branches is [] || file.Revision < branches[^1][^1].Revision)
            {
                branches.Add([]);
            }

            branches[^1].Add(file);
        }

        return branches;
    }
}

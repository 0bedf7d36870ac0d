namespace Quorate.Server;

/// <summary>A scheduled backup and its stored size.</summary>
internal sealed record SavedBackup(BackupName Name, long Bytes);

/// <summary>The backups of one cluster since it was created or restored, and which of them may be deleted.</summary>
internal sealed class BackupHistory(IEnumerable<SavedBackup> backups)
{
    private readonly SavedBackup[] _all =
        [.. backups.OrderBy(static backup => (backup.Name.TakenAt, backup.Name.Revision))];

    public SavedBackup? Latest => _all.LastOrDefault();

    /// <summary>
    /// The backups that a later one makes redundant, oldest first. If a backup has a lower revision than its
    /// predecessor, the cluster's disks were rolled back. That backup is never redundant, because it is the evidence of
    /// the rollback. Neither are the backups before it, because they may hold the lost writes.
    /// </summary>
    public IEnumerable<SavedBackup> Superseded => _all
        .Skip(Enumerable.Range(0, _all.Length).LastOrDefault(IsRollback, -1) + 1)
        .SkipLast(1);

    /// <summary>
    /// Returns the backups that may be deleted: those in <c>Superseded</c> that are not among the newest <paramref
    /// name="keep"/> backups.
    /// </summary>
    public IEnumerable<SavedBackup> Beyond(int keep) => Superseded.SkipLast(keep - 1);

    public BackupHistory With(SavedBackup backup) => new([.. _all, backup]);

    public BackupHistory Without(SavedBackup backup) => new(_all.Where(other => other != backup));

    private bool IsRollback(int at) => at > 0 && _all[at].Name.Revision < _all[at - 1].Name.Revision;
}

namespace Quorate.Server;

/// <summary>A scheduled backup and its stored size.</summary>
internal sealed record SavedBackup(BackupName Name, long Bytes);

/// <summary>The backups of one cluster since it was created or restored, and which of them may be deleted.</summary>
internal sealed class BackupHistory(IEnumerable<SavedBackup> backups)
{
    // A backup that is listed twice must not supersede itself.
    private readonly SavedBackup[] _all =
    [
        .. backups.DistinctBy(static backup => backup.Name.ToString())
            .OrderBy(static backup => (backup.Name.TakenAt, backup.Name.Revision)),
    ];

    public SavedBackup? Latest => _all.LastOrDefault();

    /// <summary>
    /// The backups that a later one makes redundant, oldest first. If a backup has a lower revision than its
    /// predecessor, the cluster's disks were rolled back. That backup is never redundant, because it is the evidence of
    /// the rollback. Neither are the backups before it, because they may hold the lost writes.
    /// </summary>
    public IEnumerable<SavedBackup> Superseded => _all
        .Skip(Enumerable.Range(0, _all.Length).LastOrDefault(IsRollback, -1) + 1)
        .SkipLast(1);

    /// <summary>Returns the backups in <see cref="Superseded"/> that no retention rule keeps.</summary>
    public IEnumerable<SavedBackup> Beyond(int keep, int daily, int weekly) => Superseded.SkipLast(keep - 1)
        .Except(LastOfEachPeriod(days: 1).TakeLast(daily))
        .Except(LastOfEachPeriod(days: 7).TakeLast(weekly));

    /// <summary>Whether another backup has the same changes folder, as the result of <c>gunzip -k</c> has.</summary>
    public bool SharesChanges(SavedBackup backup) =>
        _all.Any(other => other != backup && other.Name with { IsGzip = backup.Name.IsGzip } == backup.Name);

    public BackupHistory With(SavedBackup backup) => new([backup, .. _all]);

    public BackupHistory Without(SavedBackup backup) => new(_all.Where(other => other != backup));

    // Ticks count from a Monday, so periods of seven days are ISO weeks.
    private IEnumerable<SavedBackup> LastOfEachPeriod(int days) => _all
        .GroupBy(backup => backup.Name.TakenAt.UtcTicks / (days * TimeSpan.TicksPerDay))
        .Select(static period => period.Last());

    private bool IsRollback(int at) => at > 0 && _all[at].Name.Revision < _all[at - 1].Name.Revision;
}

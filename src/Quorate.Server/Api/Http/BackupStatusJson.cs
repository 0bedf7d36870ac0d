namespace Quorate.Server.Api.Http;

/// <summary>Scheduled backups in <c>GET /status</c>.</summary>
internal sealed record BackupStatusJson(
    string Destination, bool Standby, SavedBackupJson? Latest, long Failures, string? Error, bool Overdue,
    string? KeyId, BackupChangesJson? Changes, bool KeyExposed)
{
    public static BackupStatusJson Of(BackupScheduler backups) => new(
        backups.Destination.PathOf(""), backups.IsStandby,
        backups.Latest is not { } latest ? null : new(
            backups.Destination.PathOf(latest.Name.ToString()), $"{latest.Name.TakenAt.UtcDateTime:s}Z",
            (long)backups.AgeOf(latest).TotalSeconds, latest.Name.Revision, latest.Bytes),
        backups.Failures, backups.Error, backups.IsOverdue || backups.Changes?.IsOverdue == true, backups.KeyId,
        backups.Changes is { } changes ? BackupChangesJson.Of(changes) : null, backups.KeyExposure is not null);

    /// <summary>Null unless backups need attention.</summary>
    public static string? WarningOf(BackupScheduler? backups)
    {
        var problem = backups switch
        {
            { Error: { } error } => $"failing: {error}",
            { IsOverdue: true, IsStandby: true } =>
                "overdue: only the leader uploads them, so check its log and that it has the same --backup-dir",
            { IsOverdue: true } => "overdue: check whether the destination is slow or unresponsive",
            { Changes.IsOverdue: true } =>
                "not keeping up with --backup-changes-interval: check whether the destination is slow or unresponsive",
            { KeyId: null, Latest.Name.KeyId: { } keyId } =>
                $"not encrypted on this member, although the last one has the key {keyId}: set --backup-key-file",
            _ => null,
        };
        return problem is null ? null : $"Scheduled backups are {problem}. " + (backups!.Latest is { } latest
            ? $"The last good backup is from {latest.Name.TakenAt.UtcDateTime:s}Z."
            : "No good backup is known.");
    }
}

internal sealed record SavedBackupJson(string Path, string TakenAt, long AgeSeconds, long Revision, long Bytes);

/// <summary>The continuous backup. A standby member knows neither its revision nor its age.</summary>
internal sealed record BackupChangesJson(
    long IntervalSeconds, long? Revision, string? CurrentAt, long? AgeSeconds, long Bases)
{
    public static BackupChangesJson Of(ChangesWriter changes)
    {
        var intervalSeconds = (long)changes.Interval.TotalSeconds;
        return changes.Saved is { } saved
            ? new(
                intervalSeconds, saved.Revision, $"{saved.CurrentAt.UtcDateTime:s}Z",
                (long)changes.AgeOf(saved).TotalSeconds, changes.Bases)
            : new(intervalSeconds, Revision: null, CurrentAt: null, AgeSeconds: null, changes.Bases);
    }
}

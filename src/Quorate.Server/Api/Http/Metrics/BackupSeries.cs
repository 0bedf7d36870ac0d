namespace Quorate.Server.Api.Http.Metrics;

/// <summary>The metrics of scheduled backups.</summary>
internal static class BackupSeries
{
    public static void Write(MetricsPage page, BackupScheduler backups)
    {
        page.Gauge("quorate_backup_age_seconds", "Age of the last good backup; +Inf if none.", backups.AgeSeconds);
        page.Gauge("quorate_backup_size_bytes", "Size of the last good backup.", backups.Latest?.Bytes ?? 0);
        page.Gauge("quorate_backup_interval_seconds", "Time between backups.", backups.Interval.TotalSeconds);
        page.Gauge("quorate_backup_failing", "1 if the last backup attempt failed.", backups.Error is null ? 0 : 1);
        page.Counter("quorate_backup_failures_total", "Number of failed scheduled backups.", backups.Failures);
        if (backups.Changes is { } changes)
        {
            Write(page, changes);
        }
    }

    private static void Write(MetricsPage page, ChangesWriter changes)
    {
        page.Gauge(
            "quorate_backup_changes_interval_seconds", "Time between saves of the changes since the last backup.",
            changes.Interval.TotalSeconds);
        page.Counter(
            "quorate_backup_changes_bases_total", "Number of complete copies that were saved instead of increments.",
            changes.Bases);
        if (changes.Saved is { } saved)
        {
            page.Gauge("quorate_backup_changes_revision", "Revision that a merge would restore.", saved.Revision);
            page.Gauge(
                "quorate_backup_changes_age_seconds", "Seconds of writes that a merge and restore could lose now.",
                changes.AgeOf(saved).TotalSeconds);
        }
    }
}

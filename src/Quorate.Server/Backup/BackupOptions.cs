namespace Quorate.Server;

/// <summary>Configures the backups that a node writes on a schedule.</summary>
public sealed record BackupOptions
{
    /// <summary>Gets the directory for the backups, or <see langword="null"/> for no scheduled backups.</summary>
    public string? Directory { get; init; }

    /// <summary>Gets the time between two backups. The default is one hour.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromHours(1);

    /// <summary>
    /// Gets how often the node saves the changes since its last backup, for <c>quorate snapshot merge</c>. The default
    /// is zero, which saves none.
    /// </summary>
    public TimeSpan ChangesInterval { get; init; }

    /// <summary>Gets how many of its backups the node keeps. The default is 24.</summary>
    public int Keep { get; init; } = 24;

    /// <summary>
    /// Gets for how many days (UTC) the node also keeps the day's last backup. Days without a backup do not count.
    /// </summary>
    public int KeepDaily { get; init; }

    /// <summary>
    /// Gets for how many weeks, Monday to Sunday in UTC, the node also keeps the week's last backup. Weeks without a
    /// backup do not count.
    /// </summary>
    public int KeepWeekly { get; init; }

    /// <summary>Gets whether backups are compressed with gzip.</summary>
    public bool Gzip { get; init; }

    /// <summary>
    /// Opens <see cref="Directory"/> if it is a URL. The executable supplies this function, because this library does
    /// not reference the AWS SDK.
    /// </summary>
    internal Func<IBackupDestination>? OpenRemote { get; init; }

    /// <summary>
    /// Encodes and verifies the backups. Only the executable gives it a key, because this library does not reference
    /// an implementation of OpenPGP.
    /// </summary>
    internal BackupContent Content { get; init; } = BackupContent.Unencrypted;

    internal IEnumerable<string> Faults()
    {
        if (Directory is not null && string.IsNullOrWhiteSpace(Directory))
        {
            yield return "--backup-dir must not be empty";
        }

        if (BackupUrl.IsUrl(Directory) && OpenRemote is null)
        {
            yield return "--backup-dir must be a local directory in an embedded node; to back it up to S3, run "
                + "`quorate snapshot save s3://BUCKET/NAME.db`";
        }

        if (!IsValidInterval(Interval))
        {
            yield return "--backup-interval must be from 1s to 31d";
        }

        if (ChangesInterval != TimeSpan.Zero && !IsValidInterval(ChangesInterval))
        {
            yield return "--backup-changes-interval must be from 1s to 31d, or 0 to save no changes";
        }

        if (ChangesInterval != TimeSpan.Zero && Directory is null)
        {
            yield return "--backup-changes-interval needs --backup-dir";
        }

        if (Keep < 1)
        {
            yield return "--backup-keep must be at least 1";
        }

        if (KeepDaily < 0 || KeepWeekly < 0)
        {
            yield return $"--backup-keep-{(KeepDaily < 0 ? "daily" : "weekly")} must not be negative";
        }
    }

    private static bool IsValidInterval(TimeSpan interval) =>
        interval >= TimeSpan.FromSeconds(1) && interval <= TimeSpan.FromDays(31);
}

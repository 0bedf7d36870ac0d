using Microsoft.Extensions.Logging;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// Writes a backup whenever the newest stored backup is older than the backup interval. The schedule is based on the
/// stored backups, so restarts and elections do not reset it. If the members share a destination, only the leader
/// writes to it. A failed backup is retried, and never stops the node.
/// </summary>
internal sealed partial class BackupScheduler(
    BackupCatalog catalog, BackupOptions options, IHostedMember member, IBackupViews views, TimeProvider time,
    ILogger logger) : IDisposable
{
    // How many unverified files may pile up before failed backups are no longer retried early. A failed backup leaves
    // such a file if it cannot read it back, so frequent retries could fill the destination.
    private const int UnverifiedMax = 2;

    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ResponseTimeMax = TimeSpan.FromSeconds(5);
    private readonly long _started = time.GetTimestamp();
    private readonly ForeignBackups _foreign = new(catalog.Destination, time, logger);
    private volatile string? _error;

    // When a call to the destination began that should take only a moment; 0 if none is in progress.
    private long _calledAt;
    private long _failures;

    public IBackupDestination Destination => catalog.Destination;

    public TimeSpan Interval => options.Interval;

    /// <summary>Saves the changes between the backups; null if that is off.</summary>
    public ChangesWriter? Changes { get; } =
        options.ChangesInterval > TimeSpan.Zero ? new(catalog, options, member, views, time, logger) : null;

    /// <summary>The id of the key that this member encrypts backups with; null if it has none.</summary>
    public string? KeyId => options.Content.KeyId;

    /// <inheritdoc cref="BackupContent.KeyExposure"/>
    public string? KeyExposure => options.Content.KeyExposure;

    /// <inheritdoc cref="ForeignBackups.Warning"/>
    public string? OtherCluster => _foreign.Warning;

    /// <summary>Whether this member leaves the backups to the leader.</summary>
    public bool IsStandby => Destination.IsLeftToLeaderBy(member);

    /// <summary>The last good backup, which may be from before a restart; null if there is none.</summary>
    public SavedBackup? Latest => catalog.Latest;

    /// <summary>The age of <see cref="Latest"/>; infinite if there is none.</summary>
    public double AgeSeconds => Latest is { } latest ? AgeOf(latest).TotalSeconds : double.PositiveInfinity;

    /// <summary>How many attempts have failed since startup.</summary>
    public long Failures => Interlocked.Read(ref _failures) + (Changes?.Failures ?? 0);

    /// <summary>Why the last attempt failed, or that the destination hangs; null if neither is the case.</summary>
    public string? Error
    {
        get
        {
            var calledAt = Volatile.Read(ref _calledAt);
            var isCallRunning = calledAt != 0;
            var waited = isCallRunning ? time.GetElapsedTime(calledAt) : TimeSpan.Zero;
            return waited > ResponseTimeMax
                ? $"{Destination.PathOf("")} has not responded for {waited.TotalSeconds:F0} s"
                : _error ?? Changes?.Error;
        }
    }

    /// <summary>
    /// Whether two scheduled backups in a row were missed. There is a grace period, because a follower sees the
    /// leader's new backup only when it next lists the shared destination.
    /// </summary>
    public bool IsOverdue => (Latest is { } latest ? AgeOf(latest) : Uptime) > (2 * Interval) + PauseMax;

    private TimeSpan Uptime => time.GetElapsedTime(_started);

    private TimeSpan CheckInterval => Interval < PauseMax ? Interval : PauseMax;

    private TimeSpan UntilDue => Latest is { } latest ? Interval - AgeOf(latest) : TimeSpan.Zero;

    public TimeSpan AgeOf(SavedBackup backup) =>
        TimeSpan.FromTicks(Math.Max(0, (time.GetUtcNow() - backup.Name.TakenAt).Ticks));

    /// <summary>Runs on its own thread until it is cancelled.</summary>
    public Task RunAsync(CancellationToken stopping) => BackupThread.Start("quorate-backup", () => Run(stopping));

    public void Dispose()
    {
        Changes?.Dispose();
        Destination.Dispose();
    }

    // The backup thread. A standby leaves a shared destination to the leader, so a change of that role triggers an
    // attempt at once. Each attempt returns the time to wait until the next one.
    private void Run(CancellationToken stopping)
    {
        ReportKey();
        var next = TimeSpan.Zero;
        var wasStandby = IsStandby;
        while (!stopping.IsCancellationRequested)
        {
            var isStandby = IsStandby;
            var isAttemptDue = Uptime >= next || isStandby != wasStandby;
            try
            {
                _foreign.Observe(member.Status);
                if (isAttemptDue)
                {
                    next = Attempt(stopping) + Uptime;
                }

                catalog.DeleteExpired();

                // Delete old backups if the data directory needs their disk space.
                CallWithHangDetection(() => catalog.YieldSpace(stopping));
            }
            catch (Exception error) when (InvariantFaults.Find(error) is not null)
            {
                // The supervisor stops the node.
                throw;
            }
            catch (Exception error)
            {
                // Report the error only if it came from a backup attempt. The rest of this loop runs on every tick, so
                // its errors would flood the log. They are left for the next backup attempt to report.
                if (isAttemptDue && !stopping.IsCancellationRequested)
                {
                    next = OnFailed(error) + Uptime;
                }
            }

            wasStandby = isStandby;
            BackupThread.WaitForTick(time, stopping);
        }
    }

    private void ReportKey()
    {
        if (KeyExposure is { } exposure)
        {
            LogKeyExposed(logger, exposure);
        }
        else if (options.Content.HasIgnoredKeyLines)
        {
            LogKeyLinesIgnored(logger);
        }
    }

    private void CallWithHangDetection(Action call)
    {
        Volatile.Write(ref _calledAt, time.GetTimestamp());
        try
        {
            call();
        }
        finally
        {
            Volatile.Write(ref _calledAt, 0);
        }
    }

    // Returns how long to wait until the next attempt.
    private TimeSpan Attempt(CancellationToken stopping)
    {
        using var noBase = Changes?.HoldBackBases();
        CallWithHangDetection(
            () => _foreign.Check(catalog.Refresh(member.Status, time.GetUtcNow(), stopping), member.Status));
        CallWithHangDetection(Destination.CheckWritable);
        if (!IsStandby && IsDue(member.Status.Revision.Value))
        {
            try
            {
                Save(stopping);
            }
            catch (Exception error) when (error is IOException or OperationCanceledException && IsStandby)
            {
                // This member lost leadership during the save, which is not a failed backup.
                LogLeftToLeader(logger);
            }
        }

        _error = null;
        return IsStandby || UntilDue > CheckInterval ? CheckInterval : UntilDue;
    }

    // A backup is due when the interval has passed, or when the store was rolled back to before the latest backup. The
    // cleanup of old backups detects a rollback by finding a newer backup with a lower revision. So back up at once,
    // before new writes raise the revision again.
    private bool IsDue(long revision) => UntilDue <= TimeSpan.Zero || revision < Latest?.Name.Revision;

    private void Save(CancellationToken stopping)
    {
        var openedAt = time.GetUtcNow();
        using var backup = views.OpenCurrent(stopping);
        var term = member.Raft.HardState.Term;

        // Check again: leadership and the revision may have changed while the view was being opened.
        if (!IsStandby && IsDue(backup.Revision.Value))
        {
            var pieces = Destination.WhileWritableBy(member, backup.Read(stopping));
            catalog.Save(
                member.Status, time.GetUtcNow(), backup.Revision.Value, pieces,
                saved => Changes?.StartChain(saved, backup, openedAt, term, stopping), stopping);
        }
    }

    private TimeSpan OnFailed(Exception error)
    {
        var reason = error.Message.TrimEnd('.');
        var pause = catalog.Unverified > UnverifiedMax ? Interval : CheckInterval;
        _error = reason;
        Interlocked.Increment(ref _failures);
        LogFailed(logger, BackupThread.IsExpected(error) ? null : error, reason, (long)pause.TotalSeconds);
        return pause;
    }

    [LoggerMessage(2271, LogLevel.Error, "The scheduled backup failed: {Reason}. Retrying in {Seconds} s.")]
    private static partial void LogFailed(ILogger logger, Exception? exception, string reason, long seconds);

    [LoggerMessage(2263, LogLevel.Warning, "{Warning}")]
    private static partial void LogKeyExposed(ILogger logger, string warning);

    [LoggerMessage(2264, LogLevel.Warning, "Only the first line of --backup-key-file is the key. The rest is ignored.")]
    private static partial void LogKeyLinesIgnored(ILogger logger);

    [LoggerMessage(2274, LogLevel.Information, "Stopped the backup after losing leadership; the leader repeats it.")]
    private static partial void LogLeftToLeader(ILogger logger);
}

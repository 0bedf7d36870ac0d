using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Server.Services;

/// <summary>
/// Writes a backup whenever the newest stored backup is older than the backup interval. The schedule is based on the
/// stored backups, so restarts and elections do not reset it. If the members share a destination, only the leader
/// writes to it. A failed backup is retried, and never stops the node.
/// </summary>
internal sealed partial class BackupScheduler(
    BackupCatalog catalog, BackupOptions options, IHostedMember member, KvCalls kv, ClusterCalls cluster,
    TimeProvider time, ILogger logger)
{
    // How many unverified files may pile up before failed backups are no longer retried early. A failed backup leaves
    // such a file if it cannot read it back, so frequent retries could fill the destination.
    private const int UnverifiedMax = 2;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ResponseTimeMax = TimeSpan.FromSeconds(5);
    private readonly long _started = time.GetTimestamp();
    private volatile string? _error;

    // When a call to the destination began that should take only a moment; 0 if none is in progress.
    private long _calledAt;
    private long _failures;

    public IBackupDestination Destination => catalog.Destination;

    public TimeSpan Interval => options.Interval;

    /// <summary>Saves the changes between the backups; null if that is off.</summary>
    public ChangesWriter? Changes { get; } =
        options.ChangesInterval > TimeSpan.Zero ? new(catalog, options, member, time, logger) : null;

    /// <summary>The id of the key that this member encrypts backups with; null if it has none.</summary>
    public string? KeyId => options.Content.KeyId;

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

    /// <summary>Whether a backup can fail like this without a bug, so that the log needs no stack trace.</summary>
    public static bool IsExpected(Exception error) => error is IOException or UnauthorizedAccessException
        or StorageException or InvalidDataException or OperationCanceledException;

    /// <summary>Runs on its own thread until it is cancelled, and then disposes the destination.</summary>
    public Task RunAsync(CancellationToken stopping) => Task.Factory.StartNew(
        () => Run(stopping), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    // The backup thread. A standby leaves a shared destination to the leader, so a change of that role triggers an
    // attempt at once. Each attempt returns the time to wait until the next one.
    private void Run(CancellationToken stopping)
    {
        Thread.CurrentThread.Name = "quorate-backup";
        SegmentFile.WaitForRepairsOnThisThread();
        var next = TimeSpan.Zero;
        var wasStandby = IsStandby;
        while (!stopping.IsCancellationRequested)
        {
            var isStandby = IsStandby;
            var isAttemptDue = Uptime >= next || isStandby != wasStandby;
            try
            {
                Changes?.FollowLeadership();
                if (isAttemptDue)
                {
                    next = Attempt(stopping) + Uptime;
                }

                Changes?.SaveIfDue(() => Open(stopping), stopping);
                catalog.DeleteExpired();

                // Delete old backups if the data directory needs their disk space.
                CallWithHangDetection(() => catalog.YieldSpace(stopping));
            }
            catch (Exception error) when (InvariantFaults.Find(error) is not null)
            {
                // The supervisor stops the node.
                Destination.Dispose();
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
            Task.Delay(Tick, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing)
                .GetAwaiter().GetResult();
        }

        Destination.Dispose();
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
        CallWithHangDetection(() => catalog.Refresh(member.Status, time.GetUtcNow(), stopping));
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
        using var backup = Open(stopping);

        // An election that ended while the destination was being listed must not discard the chain that begins here.
        Changes?.FollowLeadership();

        // Check again: leadership and the revision may have changed while the view was being opened.
        if (!IsStandby && IsDue(backup.Revision.Value))
        {
            var pieces = Destination.WhileWritableBy(member, backup.Read(stopping));
            var saved = catalog.Save(member.Status, time.GetUtcNow(), backup.Revision.Value, pieces, stopping);
            Changes?.OnBackupSaved(saved.Name, backup, openedAt);
        }
    }

    // The read is linearizable, so that a partitioned member does not replace good backups with stale ones.
    private OpenBackup Open(CancellationToken stopping)
    {
        var call = new CallOptions(Deadline.After(time, PauseMax), Caller.Node)
        {
            Wait = PauseMax,
            CallerGone = stopping,
        };
        var opened = kv.ViewAsync(Privilege.Root, call).AsTask().GetAwaiter().GetResult();
        return opened.TryGet(out var view, out var failure)
            ? new OpenBackup(view, member, kv.Values)
            : throw new IOException(cluster.Explain(failure).Message);
    }

    private TimeSpan OnFailed(Exception error)
    {
        var reason = error.Message.TrimEnd('.');
        var pause = catalog.Unverified > UnverifiedMax ? Interval : CheckInterval;
        _error = reason;
        Interlocked.Increment(ref _failures);
        LogFailed(logger, IsExpected(error) ? null : error, reason, (long)pause.TotalSeconds);
        return pause;
    }

    [LoggerMessage(2271, LogLevel.Error, "The scheduled backup failed: {Reason}. Retrying in {Seconds} s.")]
    private static partial void LogFailed(ILogger logger, Exception? exception, string reason, long seconds);

    [LoggerMessage(2274, LogLevel.Information, "Stopped the backup after losing leadership; the leader repeats it.")]
    private static partial void LogLeftToLeader(ILogger logger);
}

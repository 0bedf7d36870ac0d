using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Server.Services;

/// <summary>Writes a backup at every interval. A failure is logged and retried, and never stops the node.</summary>
internal sealed partial class BackupScheduler(
    BackupDirectory directory, BackupOptions options, IHostedMember member, KvCalls kv, ClusterCalls cluster,
    TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(1);
    private volatile SavedBackup? _latest;
    private long _failures;

    /// <summary>The last good backup, which may be from before a restart; null if there is none.</summary>
    public SavedBackup? Latest => _latest;

    /// <summary>The age of <see cref="Latest"/>; infinite if there is none.</summary>
    public double AgeSeconds =>
        _latest is { } latest ? (time.GetUtcNow() - latest.TakenAt).TotalSeconds : double.PositiveInfinity;

    /// <summary>How many attempts have failed since startup.</summary>
    public long Failures => Interlocked.Read(ref _failures);

    /// <summary>Runs until it is cancelled. The schedule continues from the newest backup in the directory.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            var pause = await TryRunAsync(stopping);
            await Task.Delay(pause, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Returns how long to wait until the next attempt.
    private async Task<TimeSpan> TryRunAsync(CancellationToken stopping)
    {
        try
        {
            if (_latest is null && await OnOwnThread(FindLatest) is { } found)
            {
                _latest = found;
                return TimeUntilDue(found);
            }

            var saved = _latest = await SaveAsync(stopping);
            LogSaved(logger, saved.Path, saved.Revision, saved.Bytes);
            if (await OnOwnThread(() => TryPrune(saved)) is { } reason)
            {
                LogNotPruned(logger, reason);
            }

            return TimeUntilDue(saved);
        }
        catch (Exception error)
        {
            var pause = options.Interval < RetryAfter ? options.Interval : RetryAfter;
            if (!stopping.IsCancellationRequested)
            {
                Interlocked.Increment(ref _failures);
                var unexpected = error is IOException or UnauthorizedAccessException or StorageException ? null : error;
                LogFailed(logger, unexpected, error.Message.TrimEnd('.'), (long)pause.TotalSeconds);
            }

            return pause;
        }
    }

    // The read is linearizable, so that a partitioned member does not replace good backups with stale ones.
    private async Task<SavedBackup> SaveAsync(CancellationToken stopping)
    {
        var call = new CallOptions(Deadline.After(time, RetryAfter), Caller.Node)
        {
            Wait = RetryAfter,
            CallerGone = stopping,
        };
        if (!(await kv.ViewAsync(Privilege.Root, call)).TryGet(out var view, out var failure))
        {
            throw new IOException(cluster.Explain(failure).Message);
        }

        using (var backup = new OpenBackup(view, member, kv.Values))
        {
            var (self, now) = (member.Raft.Self, time.GetUtcNow());
            return await OnOwnThread(() =>
            {
                SegmentFile.WaitForRepairsOnThisThread();
                return directory.Save(self, now, view.Revision.Value, backup.Read(stopping), stopping);
            });
        }
    }

    // A time in the future means that the clock was wrong then, or is now. It must not postpone backups.
    private SavedBackup? FindLatest() => directory.List(member.Raft.Self)
        .Where(backup => backup.TakenAt <= time.GetUtcNow()).MaxBy(static backup => backup.TakenAt);

    private string? TryPrune(SavedBackup latest)
    {
        try
        {
            directory.Prune(member.Raft.Self, latest, options.Keep);
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return error.Message.TrimEnd('.');
        }
    }

    private TimeSpan TimeUntilDue(SavedBackup latest) => TimeSpan.FromTicks(
        Math.Clamp((latest.TakenAt + options.Interval - time.GetUtcNow()).Ticks, 0, options.Interval.Ticks));

    // The directory may be on a slow network file system.
    private static Task<T> OnOwnThread<T>(Func<T> work) => Task.Factory.StartNew(
        work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    [LoggerMessage(2270, LogLevel.Information, "Saved the backup {Path} (revision {Revision}, {Bytes} bytes).")]
    private static partial void LogSaved(ILogger logger, string path, long revision, long bytes);

    [LoggerMessage(2271, LogLevel.Error, "The scheduled backup failed: {Reason}. Retrying in {Seconds} s.")]
    private static partial void LogFailed(ILogger logger, Exception? exception, string reason, long seconds);

    [LoggerMessage(2272, LogLevel.Warning, "Failed to delete old backups: {Reason}.")]
    private static partial void LogNotPruned(ILogger logger, string reason);
}

using Quorate.Client;

namespace Quorate.Extensions;

/// <summary>Claims and runs the occurrences of one job, for one term of leadership.</summary>
/// <remarks>
/// A run starts only when the store shows a claim with this term's fencing token. Each claim is for a later occurrence
/// or attempt than the stored one that it replaces, so none is made twice, whatever the clocks say. A claim whose
/// response was lost needs no special handling: the next read shows whether it was applied.
/// </remarks>
internal sealed class JobScheduler(ScheduledJob job, LeaderContext leader) : LeaderElectedBackgroundService
{
    /// <summary>Limits the reruns of an occurrence, because the job itself may be what crashes its process.</summary>
    public const int AttemptsMax = 3;

    // A timer does not follow changes to the time of day, or to the keys, so a long wait is divided.
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);

    private (DateTimeOffset Occurrence, int Attempt) _lastRun;
    private DateTimeOffset _loggedNext;
    private bool _hasClockProblem;

    /// <summary>Runs until the token is canceled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            JobState? state = null;
            while (!stopping.IsCancellationRequested)
            {
                state = await TryStepAsync(state, stopping).ConfigureAwait(false);
            }
        }
        finally
        {
            job.Failure = null;
        }
    }

    protected override Task ExecuteAsLeaderAsync(LeaderContext context, CancellationToken cancellationToken) =>
        RunAsync(cancellationToken);

    private async Task<JobState?> TryStepAsync(JobState? state, CancellationToken stopping)
    {
        try
        {
            state ??= await job.Store.ReadAsync(stopping).ConfigureAwait(false);
            return await StepAsync(state, stopping).ConfigureAwait(false);
        }
        catch (Exception error) when (error is QuorateException or FormatException)
        {
            job.ReportFailure(error);
            await job.WaitToRetryAsync(stopping).ConfigureAwait(false);
            return null;
        }
    }

    // Does the next thing that the state calls for. Returns the new state, or null if it must be read.
    private async Task<JobState?> StepAsync(JobState state, CancellationToken stopping)
    {
        var now = job.Time.GetUtcNow();
        if (!state.Follows(job.Schedule))
        {
            // A new job also runs what came due while it waited for the cluster. A changed one does not look back.
            var isNew = state is { Schedule: null, Start: null, Outcome: null };
            return await WriteScheduleAsync(state, isNew ? job.WaitingSince ?? now : now, stopping)
                .ConfigureAwait(false);
        }

        job.WaitingSince = null;
        if (state.Unfinished is { } unfinished)
        {
            return await FinishAsync(state, unfinished, stopping).ConfigureAwait(false);
        }

        if (job.Options.RerunInterrupted && state is { Start: { Attempt: < AttemptsMax } last }
            && state.Outcome?.Result == JobResult.Interrupted && !IsTooLate(last.Occurrence, now))
        {
            return await ClaimAsync(state, last.Occurrence, last.Attempt + 1, stopping).ConfigureAwait(false);
        }

        var next = job.Schedule.Next(state.HandledUntil);
        if (next > now)
        {
            await WaitAsync(state, next, stopping).ConfigureAwait(false);
            return null;
        }

        return await ClaimOrSkipAsync(state, next, now, stopping).ConfigureAwait(false);
    }

    private bool IsTooLate(DateTimeOffset occurrence, DateTimeOffset now) => now - occurrence > job.Options.MaxDelay;

    private async Task<JobState?> ClaimOrSkipAsync(
        JobState state, DateTimeOffset first, DateTimeOffset now, CancellationToken stopping)
    {
        var latest = job.Schedule.Latest(first, now);
        if (IsTooLate(latest, now))
        {
            var skipped = await WriteScheduleAsync(state, latest, stopping).ConfigureAwait(false);
            if (skipped is not null)
            {
                job.Logger.JobSkipped(job.Name, latest);
                job.Metrics.OnSkipped();
            }

            return skipped;
        }

        var claimed = await ClaimAsync(state, latest, attempt: 1, stopping).ConfigureAwait(false);
        if (claimed is not null && latest > first)
        {
            job.Logger.JobMissed(job.Name, first, latest);
        }

        return claimed;
    }

    // Runs a claim of this term. Any other start without an outcome was interrupted.
    private async Task<JobState?> FinishAsync(JobState state, JobStart start, CancellationToken stopping)
    {
        var run = (start.Occurrence, start.Attempt);
        if (start.FencingToken == leader.FencingToken && run.CompareTo(_lastRun) > 0)
        {
            _lastRun = run;
            job.Failure = null;
            await new JobRun(job, leader, start, state).RunAsync(stopping).ConfigureAwait(false);
            return null;
        }

        var outcome = new JobOutcome(
            start.Occurrence, start.Attempt, JobResult.Interrupted, job.Time.GetUtcNow(), start.Instance);
        var finished = await WriteAsync(state, job.Store.Put(outcome), stopping).ConfigureAwait(false);
        if (finished is not null)
        {
            job.Logger.JobInterrupted(job.Name, start.Occurrence, start.Instance);
            job.Metrics.OnEnded(JobResult.Interrupted, duration: null);
        }

        return finished;
    }

    private Task<JobState?> ClaimAsync(
        JobState state, DateTimeOffset occurrence, int attempt, CancellationToken stopping)
    {
        var start = new JobStart(occurrence, attempt, job.Time.GetUtcNow(), job.Options.Identity, leader.FencingToken);
        return WriteAsync(state, job.Store.Put(start), stopping);
    }

    private Task<JobState?> WriteScheduleAsync(JobState state, DateTimeOffset since, CancellationToken stopping) =>
        WriteAsync(state, job.Store.Put(new StoredSchedule(job.Schedule.Cron, job.Schedule.Zone.Id, since)), stopping);

    private async Task<JobState?> WriteAsync(JobState state, Op put, CancellationToken stopping)
    {
        var written = await job.Store.TryWriteAsync(put, state, leader.IsHeld, stopping).ConfigureAwait(false);
        if (written is null)
        {
            // Most likely the leadership is lost, and the token is about to be canceled.
            await job.WaitToRetryAsync(stopping).ConfigureAwait(false);
        }

        return written;
    }

    private async Task WaitAsync(JobState state, DateTimeOffset next, CancellationToken stopping)
    {
        job.Failure = null;
        var problem = job.FindClockProblem(state);
        if (problem is not null && !_hasClockProblem)
        {
            job.Logger.JobBlocked(job.Name, problem);
        }

        _hasClockProblem = problem is not null;
        if (next != _loggedNext)
        {
            _loggedNext = next;
            job.Logger.JobScheduled(job.Name, next);
        }

        // Timers have whole milliseconds, and rounding down would wake the scheduler too early.
        var remaining = (next - job.Time.GetUtcNow()).TotalMilliseconds;
        var wait = TimeSpan.FromMilliseconds(Math.Clamp(Math.Ceiling(remaining), 0, WaitMax.TotalMilliseconds));
        var timer = Task.Delay(wait, job.Time, stopping);

        // A test's clock may have jumped just before the timer was set.
        if (job.Time.GetUtcNow() < next)
        {
            await timer.ConfigureAwait(false);
        }
    }
}

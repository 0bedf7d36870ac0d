using Quorate.Client;

namespace Quorate.Extensions;

/// <summary>Runs the application's job for a claim, and records the outcome.</summary>
/// <param name="job">The job.</param>
/// <param name="leader">The leadership that made the claim.</param>
/// <param name="start">The claim.</param>
/// <param name="started">The state that has the claim.</param>
internal sealed class JobRun(ScheduledJob job, LeaderContext leader, JobStart start, JobState started)
{
    private const int ErrorLengthMax = 1000;

    // How long recording the outcome may delay a shutdown or the next campaign.
    private static readonly TimeSpan OutcomeGrace = TimeSpan.FromSeconds(2);

    public async Task RunAsync(CancellationToken stopping)
    {
        var startedAt = job.Time.GetTimestamp();
        var error = await InvokeAsync(stopping).ConfigureAwait(false);
        var duration = job.Time.GetElapsedTime(startedAt);
        var result = error is null ? JobResult.Succeeded
            : stopping.IsCancellationRequested || leader.Lost.IsCancellationRequested ? JobResult.Interrupted
            : JobResult.Failed;
        Report(result, duration, error);

        var cause = result == JobResult.Failed ? $"{error!.GetType().Name}: {error.Message}" : null;
        var outcome = new JobOutcome(
            start.Occurrence, start.Attempt, result, job.Time.GetUtcNow(), start.Instance,
            cause?[..Math.Min(cause.Length, ErrorLengthMax)]);
        await RecordAsync(outcome, stopping).ConfigureAwait(false);
    }

    // Returns what the job has thrown.
    private async Task<Exception?> InvokeAsync(CancellationToken stopping)
    {
        try
        {
            // The process may have been paused since the claim. This token then knows first that the lease is over.
            leader.Lost.ThrowIfCancellationRequested();
            job.Logger.JobStarting(job.Name, start.Occurrence, start.Attempt);
            job.Metrics.OnStarted(job.Time.GetUtcNow() - start.Occurrence);
            var occurrence = TimeZoneInfo.ConvertTime(start.Occurrence, job.Schedule.Zone);
            await job.RunAsync(new(job.Name, occurrence, start.Attempt, leader), stopping).ConfigureAwait(false);
            return null;
        }
        catch (Exception error)
        {
            return error;
        }
    }

    private void Report(JobResult result, TimeSpan duration, Exception? error)
    {
        job.Metrics.OnEnded(result, duration);
        switch (result)
        {
            case JobResult.Succeeded:
                job.Logger.JobSucceeded(job.Name, start.Occurrence, duration.TotalSeconds);
                break;
            case JobResult.Failed:
                job.Logger.JobFailed(error!, job.Name, start.Occurrence);
                break;
            default:
                job.Logger.JobInterrupted(job.Name, start.Occurrence, start.Instance);
                break;
        }
    }

    // Retries for as long as the term lasts, so that a finished run is not taken for an interrupted one.
    private async Task RecordAsync(JobOutcome outcome, CancellationToken stopping)
    {
        using var deadline = new CancellationTokenSource();
        using var grace = stopping.Register(() => deadline.CancelAfter(OutcomeGrace));
        while (true)
        {
            try
            {
                await job.Store.WriteOutcomeAsync(outcome, started, deadline.Token).ConfigureAwait(false);
                return;
            }
            catch (Exception error) when (stopping.IsCancellationRequested)
            {
                job.Logger.JobOutcomeLost(job.Name, start.Occurrence, error.Message);
                return;
            }
            catch (QuorateException error)
            {
                job.ReportFailure(error);
            }

            await job.WaitToRetryAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}

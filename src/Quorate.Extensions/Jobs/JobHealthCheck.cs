using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quorate.Client;

namespace Quorate.Extensions;

/// <summary>Reports a job's health from its keys, so that every instance shows how it runs on the leader.</summary>
/// <remarks>
/// A problem with the job is only degraded: all instances see it at once, and none could serve if all were unhealthy.
/// </remarks>
internal sealed class JobHealthCheck(ScheduledJob job) : IHealthCheck
{
    // The check is added without being asked for, so an outage must not make a probe time out. Those default to 1 s.
    private static readonly TimeSpan ReadWait = TimeSpan.FromMilliseconds(500);

    // How late a run may be, beyond the time that another instance needs to take over.
    private static readonly TimeSpan DelayTolerance = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private Task<HealthCheckResult>? _reading;
    private HealthCheckResult _previous = HealthCheckResult.Healthy();

    private string Work => $"read or write the keys under '{job.Store.Prefix}'";

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (job.Failure is QuorateException failure)
        {
            return LoopHealth.Of(failure, Work);
        }

        try
        {
            return await StartReading().WaitAsync(ReadWait, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            lock (_gate)
            {
                return _previous;
            }
        }
    }

    private Task<HealthCheckResult> StartReading()
    {
        lock (_gate)
        {
            if (_reading is { IsCompletedSuccessfully: true })
            {
                _previous = _reading.Result;
            }

            if (_reading is null or { IsCompleted: true })
            {
                _reading = ReadAsync();
            }

            return _reading;
        }
    }

    private async Task<HealthCheckResult> ReadAsync()
    {
        try
        {
            var state = await job.Store.ReadAsync(CancellationToken.None).ConfigureAwait(false);
            var problem = job.FindClockProblem(state) ?? FindDelay(state) ?? FindFailure(state.Outcome);
            return problem is null ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(problem);
        }
        catch (QuorateException error)
        {
            return LoopHealth.Of(error, Work);
        }
        catch (FormatException error)
        {
            return HealthCheckResult.Degraded(error.Message);
        }
    }

    private string? FindDelay(JobState state)
    {
        if (state.Schedule is not { } stored)
        {
            return null;
        }

        var next = job.Schedule.Next(state.HandledUntil);
        if (job.Time.GetUtcNow() - next <= job.Options.LeaseDuration + DelayTolerance)
        {
            return null;
        }

        if (!state.Follows(job.Schedule))
        {
            return $"The run for {next:u} is overdue: the job's leader has another schedule, '{stored.Cron}' in "
                + $"{stored.TimeZone}. It may be an old instance, or another job with the same name.";
        }

        return state.Unfinished is { } running
            ? $"The run for {next:u} is overdue: the run for {running.Occurrence:u} on {running.Instance} has not "
                + "ended."
            : $"The run for {next:u} is overdue.";
    }

    private static string? FindFailure(JobOutcome? outcome) => outcome?.Result switch
    {
        JobResult.Failed => $"The run for {outcome.Occurrence:u} failed on {outcome.Instance}: {outcome.Error}",
        JobResult.Interrupted => $"The run for {outcome.Occurrence:u} on {outcome.Instance} was interrupted.",
        _ => null,
    };
}

using Microsoft.Extensions.Logging;

namespace Quorate.Extensions;

/// <summary>A registered job, with what its terms of leadership and its health check share on one instance.</summary>
internal sealed class ScheduledJob(
    string name, JobSchedule schedule, ScheduledJobOptions options, JobStore store, TimeProvider time)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    // A stored time that is further ahead than this cannot be explained by ordinary clock skew.
    private static readonly TimeSpan SkewMax = TimeSpan.FromMinutes(1);

    public string Name => name;

    public JobSchedule Schedule => schedule;

    public ScheduledJobOptions Options => options;

    public JobStore Store => store;

    public TimeProvider Time => time;

    public required Func<ScheduledJobContext, CancellationToken, Task> RunAsync { get; init; }

    public required ILogger Logger { get; init; }

    public required JobMetrics Metrics { get; init; }

    /// <summary>When this instance started, or null once it has seen the job's keys.</summary>
    public DateTimeOffset? WaitingSince { get; set; } = time.GetUtcNow();

    /// <summary>Why this instance, as the leader, cannot read or write the job's keys; otherwise null.</summary>
    public Exception? Failure { get; set; }

    /// <summary>Sets <see cref="Failure"/>, and logs it unless it is the same as the previous one.</summary>
    public void ReportFailure(Exception error)
    {
        if (error.Message != Failure?.Message)
        {
            Logger.JobBlocked(name, $"Failed to read or write its keys: {error.Message}");
        }

        Failure = error;
    }

    public Task WaitToRetryAsync(CancellationToken cancellationToken) =>
        Task.Delay(RetryDelay, time, cancellationToken);

    /// <summary>Explains why the job cannot run if its keys are ahead of the clock; otherwise returns null.</summary>
    public string? FindClockProblem(JobState state) => state.HandledUntil - time.GetUtcNow() > SkewMax
        ? $"Its keys have the future time {state.HandledUntil:u}, so a clock is or was wrong. Correct the clocks. To "
            + $"resume before that time, delete the key '{store.Prefix}schedule', and then '{store.Prefix}start'."
        : null;
}

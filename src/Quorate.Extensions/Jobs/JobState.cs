using System.Text.Json.Serialization;

namespace Quorate.Extensions;

/// <summary>The keys of a job at one revision. See docs/format/jobs.md.</summary>
/// <param name="Schedule">The schedule, or null before the job's first leader has stored it.</param>
/// <param name="Start">The last start.</param>
/// <param name="Outcome">The last outcome. While the job runs, it is that of the previous start.</param>
/// <param name="Revisions">The modification revision of each key, or 0 if it does not exist.</param>
internal sealed record JobState(
    StoredSchedule? Schedule, JobStart? Start, JobOutcome? Outcome, IReadOnlyList<long> Revisions)
{
    /// <summary>The time up to which all occurrences are claimed or skipped.</summary>
    public DateTimeOffset HandledUntil =>
        Start is null || Schedule?.Since > Start.Occurrence ? Schedule?.Since ?? default : Start.Occurrence;

    /// <summary>The last start, if it has no outcome.</summary>
    public JobStart? Unfinished =>
        Start is not null && (Start.Occurrence, Start.Attempt) != (Outcome?.Occurrence, Outcome?.Attempt)
            ? Start
            : null;

    public bool Follows(JobSchedule schedule) =>
        Schedule?.Cron == schedule.Cron && Schedule.TimeZone == schedule.Zone.Id;
}

/// <summary>A schedule, of which only the occurrences after <paramref name="Since"/> can be due.</summary>
internal sealed record StoredSchedule(string Cron, string TimeZone, DateTimeOffset Since);

/// <summary>The claim of an occurrence.</summary>
internal sealed record JobStart(
    DateTimeOffset Occurrence, int Attempt, DateTimeOffset StartedAt, string Instance, long FencingToken);

/// <summary>How a run has ended.</summary>
internal sealed record JobOutcome(
    DateTimeOffset Occurrence, int Attempt, JobResult Result, DateTimeOffset EndedAt, string Instance,
    string? Error = null);

internal enum JobResult
{
    [JsonStringEnumMemberName("succeeded")]
    Succeeded,

    [JsonStringEnumMemberName("failed")]
    Failed,

    [JsonStringEnumMemberName("interrupted")]
    Interrupted,
}
